"""The same controllers and generated files without Rota: Keepalived moves the VIPs, and systemd runs the services."""

from hosts import address, in_parallel, log, wait_until
from site_files import INTERNAL, PUBLIC
from whole_cloud import WholeCloud
from whole_files import CONTROLLERS

INFRASTRUCTURE = "haproxy keepalived memcached rabbitmq-server etcd"
SERVICES = "keystone cinder-api cinder-volume cinder-scheduler"
#: The sections of haproxy.cfg whose servers run.
SECTIONS = {"galera", "keystone", "cinder-api", "etcd"}

KEEPALIVED = f"""vrrp_script haproxy {{
    script "/usr/bin/pgrep -x haproxy"
}}
vrrp_instance cloud {{
    state BACKUP
    nopreempt
    interface ring0
    virtual_router_id 51
    virtual_ipaddress {{
        {INTERNAL}/24
        {PUBLIC}/24
    }}
    track_script {{
        haproxy
    }}
}}
"""


def health_unit(host: str) -> str:
    """The generated haproxy.cfg checks Galera through this responder, which works without a cluster."""
    return f"""[Service]
Type=forking
Environment=OCF_RESOURCE_INSTANCE=galera-health OCF_RESKEY_listen={address(host)}:9200
Environment=OCF_RESKEY_available_when_donor=true
ExecStart=/usr/lib/ocf/resource.d/rota/galera-health start
Restart=always
"""


def start_services(cloud: WholeCloud, hosts: list[str]) -> None:
    for host in hosts:
        cloud.hosts.run(host, "systemctl start mariadb galera-health")
    for units in INFRASTRUCTURE, SERVICES:
        in_parallel(lambda host, units=units: cloud.hosts.run(host, f"systemctl start {units}"), hosts)
    await_services(cloud)


def await_services(cloud: WholeCloud) -> None:
    wait_until("all servers are up", lambda: all(state == "UP" for name, state in cloud.servers() if name in SECTIONS))
    wait_until("the schedulers listen", cloud.has_consumers)


def gather_on_writer(cloud: WholeCloud) -> str:
    """Moves the VIPs to the database writer, and returns that host."""
    writer = cloud.writer()
    others = [host for host in CONTROLLERS if host != writer]
    in_parallel(lambda host: cloud.hosts.run(host, "systemctl stop keepalived"), others)
    wait_until(f"{writer} has the VIPs", lambda: f" {INTERNAL}/" in cloud.hosts.run(writer, "ip -o address"), 60, 1)
    in_parallel(lambda host: cloud.hosts.run(host, "systemctl start keepalived"), others)
    return writer


def replace_rota(cloud: WholeCloud) -> None:
    """Restarts an active/active Cinder without Rota. No generated file changes."""
    log("replacing Rota with Keepalived and systemd")
    hosts, first = cloud.hosts, cloud.writer()
    in_parallel(lambda host: cloud.rota("cluster disable", host), CONTROLLERS)
    cloud.rota("cluster stop --all")

    def configure(host: str) -> None:
        hosts.write(host, "/etc/keepalived/keepalived.conf", KEEPALIVED)
        hosts.write(host, "/etc/systemd/system/galera-health.service", health_unit(host))
        hosts.run(host, "systemctl unmask haproxy mariadb rabbitmq-server && systemctl daemon-reload")

    in_parallel(configure, CONTROLLERS)
    # Nothing has written since OpenStack stopped, so each server has all data.
    hosts.run(first, "sed -i 's/^safe_to_bootstrap.*/safe_to_bootstrap: 1/' /var/lib/mysql/grastate.dat")
    hosts.run(first, "galera_new_cluster")
    start_services(cloud, CONTROLLERS)
