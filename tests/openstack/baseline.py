"""The same controllers without Rota: Keepalived moves the VIPs, and systemd starts services with default timeouts."""

from hosts import address, in_parallel, log, wait_until
from site_files import INTERNAL, PUBLIC
from whole_cloud import WholeCloud
from whole_files import CONTROLLERS

INFRASTRUCTURE = "haproxy keepalived memcached rabbitmq-server etcd"
SERVICES = "keystone cinder-api cinder-volume cinder-scheduler"
#: The generated options that change a timeout or a retry. Addresses, the queue type and Cinder's cluster remain.
TUNING = "heartbeat_timeout|kombu_|rabbit_interval|memcache_.*(timeout|retry)|max_retries|retry_interval|connection_rec"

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


def haproxy_config(writer: str) -> str:
    """Debian's timeouts and HAProxy's default checks. Idle database sessions get an hour, as with Rota."""
    text = "global\n stats socket /run/haproxy/admin.sock\n"
    text += "defaults\n mode http\n option redispatch\n timeout connect 5s\n timeout client 50s\n timeout server 50s\n"
    text += f"listen galera\n bind {INTERNAL}:3306\n mode tcp\n option mysql-check user haproxy\n"
    text += " timeout client 1h\n timeout server 1h\n"
    for host in CONTROLLERS:
        text += f" server {host} {address(host)}:3306 check on-marked-down shutdown-sessions"
        text += "\n" if host == writer else " backup\n"
    for name, port in ("keystone", 5000), ("cinder-api", 8776), ("etcd", 2379):
        text += f"listen {name}\n bind {INTERNAL}:{port}\n bind {PUBLIC}:{port} ssl crt /etc/haproxy/public.pem\n"
        text += f" option httpchk GET {'/health' if name == 'etcd' else '/healthcheck'}\n"
        text += "".join(f" server {host} {address(host)}:{port} check\n" for host in CONTROLLERS)
    return text


def replace_rota(cloud: WholeCloud, first: str) -> None:
    """Restarts an active/active Cinder without Rota, with the VIPs and the database writer on `first`."""
    log("replacing Rota with Keepalived and systemd")
    hosts, others = cloud.hosts, [host for host in CONTROLLERS if host != first]
    cloud.sql(first, "CREATE USER IF NOT EXISTS haproxy")
    cloud.rota("cluster stop --all")

    def configure(host: str) -> None:
        hosts.write(host, "/etc/keepalived/keepalived.conf", KEEPALIVED)
        hosts.write(host, "/etc/haproxy/haproxy.cfg", haproxy_config(first))
        hosts.run(
            host,
            f"""sed -Ei '/^({TUNING})/d' /etc/cinder/cinder.conf.d/60-rota.conf /etc/keystone/*.conf.d/60-rota.conf
            sysctl net.ipv4.tcp_keepalive_time=7200 net.ipv4.tcp_keepalive_intvl=75 net.ipv4.tcp_keepalive_probes=9""",
        )

    in_parallel(configure, CONTROLLERS)
    # Nothing has written since OpenStack stopped, so each server has all data.
    hosts.run(first, "sed -i 's/^safe_to_bootstrap.*/safe_to_bootstrap: 1/' /var/lib/mysql/grastate.dat")
    hosts.run(first, "galera_new_cluster; systemctl start haproxy keepalived")
    wait_until("Keepalived has the VIPs", lambda: f" {INTERNAL}/" in hosts.run(first, "ip -o address"), 60, 1)
    for host in others:
        hosts.run(host, "systemctl start mariadb")
    for units in INFRASTRUCTURE, SERVICES:
        in_parallel(lambda host, units=units: hosts.run(host, f"systemctl start {units}"), CONTROLLERS)
    wait_until("all servers are up", lambda: all(status == "UP" for _, status in cloud.servers()))
