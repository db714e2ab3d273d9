ansible_python_interpreter: /usr/bin/python3
kolla_base_distro: debian
kolla_container_engine: podman
docker_registry: localhost
docker_namespace: kolla
docker_registry_password:
openstack_tag: a
network_interface: ring0
kolla_internal_vip_address: 10.10.0.100
enable_openstack_core: false
enable_rabbitmq: false
enable_memcached: false
enable_fluentd: false
enable_container_healthchecks: false
# Only its health check tells kolla-ansible to replace the bootstrap container.
mariadb_enable_healthchecks: true
mariadb_healthcheck_test: [CMD-SHELL, "true"]
mariadb_healthcheck_interval: 3600
# Debian has no ProxySQL.
enable_proxysql: false
enable_external_mariadb_load_balancer: true
# The hosts share one kernel, so they load no module.
modules: []
set_sysctl: false
haproxy_max_connections: 200
mariadb_innodb_log_file_size_mb: 16
mariadb_wsrep_extra_provider_options: [gcache.size=16M]
