- name: Check the hosts and the settings
  ansible.builtin.import_tasks: check.yml

- name: Set up the members
  ansible.builtin.include_role:
    name: rota
  vars:
    rota_group: rota_kolla_cluster
    rota_cluster_name: kolla
    rota_node_name: "{{ rota_kolla_host.name }}"
    rota_links: "{{ rota_kolla_host.links }}"
  when: rota_kolla_present and inventory_hostname in rota_kolla_members

- name: Prepare the hosts
  ansible.builtin.include_tasks: prepare.yml
  when: rota_kolla_present and inventory_hostname in rota_kolla_nodes

- name: Read the cluster's status
  ansible.builtin.import_tasks: status.yml

- name: Set up fencing
  ansible.builtin.include_tasks: fence_devices.yml
  when: rota_kolla_present and rota_kolla_status.rc == 0

- name: Leave the addresses to Keepalived, because enable_keepalived is true
  ansible.builtin.include_tasks: start_keepalived.yml
  when: enable_keepalived | bool and inventory_hostname in groups['loadbalancer']

- name: Stop Kolla's host monitor and hacluster
  ansible.builtin.include_tasks: stop_hacluster.yml
  when: rota_kolla_masakari

- name: Configure the cluster
  ansible.builtin.include_tasks: configure.yml
  when: rota_kolla_status.rc == 0

- name: Take the addresses over from Keepalived
  ansible.builtin.include_tasks: stop_keepalived.yml
  when: rota_kolla_addresses and inventory_hostname in groups['loadbalancer']

- name: Stop what Rota no longer needs
  ansible.builtin.include_tasks: stop_rota.yml

- name: Hand the compute hosts back to hacluster
  ansible.builtin.include_tasks: start_hacluster.yml
  when: enable_masakari_hostmonitor | bool
