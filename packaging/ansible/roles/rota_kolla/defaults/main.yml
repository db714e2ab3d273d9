# docs/openstack/kolla.md describes these variables.
rota_kolla_state: present
rota_kolla_bmc: {}
rota_kolla_link_interfaces: ["{{ api_interface }}"]
rota_kolla_move_on_suspicion: false
rota_kolla_galera_recovery: "{{ enable_mariadb | bool and groups['mariadb'] | length > 1 }}"
rota_kolla_connection_guard: "{{ api_address_family == 'ipv4' }}"
rota_kolla_remote_package: ""

# The values that kolla-ansible uses if neither globals.yml nor the inventory sets them.
kolla_container_engine: docker
network_interface: eth0
network_address_family: ipv4
api_interface: "{{ network_interface }}"
api_address_family: "{{ network_address_family }}"
kolla_external_vip_address: "{{ kolla_internal_vip_address }}"
kolla_external_vip_interface: "{{ network_interface }}"
kolla_internal_fqdn: "{{ kolla_internal_vip_address }}"
kolla_enable_tls_internal: false
enable_haproxy: true
enable_keepalived: "{{ enable_haproxy }}"
enable_mariadb: true
enable_proxysql: "{{ enable_mariadb }}"
enable_masakari: false
enable_masakari_hostmonitor: "{{ enable_masakari }}"
enable_hacluster: "{{ enable_masakari_hostmonitor }}"
haproxy_monitor_port: 61313
proxysql_admin_port: 6032
database_port: 3306
mariadb_port: "{{ database_port }}"
rabbitmq_enable_tls: false
rabbitmq_port: "{{ 5671 if rabbitmq_enable_tls | bool else 5672 }}"
memcached_port: 11211
ovn_nb_db_port: 6641
ovn_sb_db_port: 6642
keystone_internal_fqdn: "{{ kolla_internal_fqdn }}"
keystone_internal_port: 5000
keystone_internal_url: >-
  {{ 'https' if kolla_enable_tls_internal | bool else 'http' }}://{{
     '[' ~ keystone_internal_fqdn ~ ']' if ':' in keystone_internal_fqdn else keystone_internal_fqdn }}:{{
     keystone_internal_port }}
openstack_region_name: RegionOne
openstack_cacert: ""
default_user_domain_id: default
default_project_domain_id: default
masakari_keystone_user: masakari
