rota_kolla_present: "{{ rota_kolla_state == 'present' }}"
# Rota takes over what globals.yml has disabled, so that the next run of kolla-ansible does not start it again.
rota_kolla_addresses: "{{ rota_kolla_present and enable_haproxy | bool and not enable_keepalived | bool }}"
rota_kolla_masakari: "{{ rota_kolla_present and enable_masakari | bool and not enable_masakari_hostmonitor | bool }}"

rota_kolla_members: "{{ (groups['loadbalancer'] + groups['mariadb'] + groups['hacluster']) | unique }}"
rota_kolla_computes: "{{ groups['hacluster-remote'] | reject('in', rota_kolla_members) | list }}"
rota_kolla_nodes: "{{ rota_kolla_members + (rota_kolla_computes if rota_kolla_masakari else []) }}"

rota_kolla_vips: >-
  {{ [{'id': 'kolla-internal-vip', 'address': kolla_internal_vip_address, 'interface': 'api'}]
     + ([{'id': 'kolla-external-vip', 'address': kolla_external_vip_address, 'interface': 'external'}]
        if kolla_external_vip_address != kolla_internal_vip_address else []) }}

# Every resource that the role can create. Those that its configuration lacks are deleted, in this order.
rota_kolla_resource_ids:
  - kolla-external-vip
  - kolla-internal-vip
  - kolla-haproxy
  - kolla-proxysql
  - kolla-galera-recovery
  - kolla-masakari-notifier
  - kolla-connection-guard
