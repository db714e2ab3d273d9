# docs/ansible.md describes these variables.
rota_group: rota
rota_cluster_name: "{{ rota_group }}"
rota_package: ""
rota_node_name: "{{ inventory_hostname_short }}"
rota_links: ["{{ ansible_facts.default_ipv4.address }}"]
rota_witness: false
rota_local_settings: {}
rota_properties: {}
rota_fence_devices: []
rota_resources: []
rota_config: ""
rota_prune: false
rota_force: false
