"""Two ways to keep the same generated configuration running: Rota, and Keepalived beside the hosts' own init."""

import os

from cloud.clients import VIP, Address, Database
from kinds import galera
from kinds.cinder import CinderVolume
from kinds.guide import run_step
from kinds.plain import Memcached
from kinds.rabbitmq import RabbitMq, RabbitMqOwn
from harness.lab import NODES
from harness.polling import wait_until
from harness.stacks import BOOT_S, Rota

SPEC = f"{os.path.dirname(os.path.realpath(__file__))}/spec.toml"
GENERATE = f"rota topology generate collapsed --spec {SPEC}"
#: What systemd does at each boot of a real host.
EARLY = "sysctl -qp /etc/sysctl.d/60-rota.conf; mkdir -p /run/haproxy; install -d -o mysql /run/mysqld"


def install(stack, rabbitmq):
    """Puts the generated files on the hosts, and more for `rabbitmq`; the services that both have."""
    lab = stack.lab
    for node in NODES:
        lab.run(node, f"{stack.programs}/{GENERATE} --output /tmp/cloud && cp -r /tmp/cloud/{node}/etc / && {EARLY}")
        lab.run(node, galera.FILL)
        lab.write(node, "/etc/rabbitmq/conf.d/lab.conf", rabbitmq)
    services = [kind(lab, stack) for kind in (Address, Database, RabbitMqOwn, Memcached)]
    for agent in ("vip", "haproxy", "galera", "galera-health", "rabbitmq"):
        services[0].own_agent(agent)
    return services


class ByRota(Rota):
    def set_up(self):
        services = [*install(self, RabbitMqOwn.configuration), CinderVolume(self.lab, self)]
        services[-1].prepare()
        for node in NODES:
            self.lab.run(node, f"sed -i '2i sleep {BOOT_S}; {EARLY}' /etc/rota-lab/boot")
        # The hosts have no systemd: memcached is run by its package's script, and Cinder's API not at all.
        self.command("rota property set maintenance-mode=true")
        self.command(f"{GENERATE} --apply --force")
        once = self.command("rota cluster cib --config")
        self.command(f"{GENERATE} --apply --force")
        assert self.command("rota cluster cib --config") == once, "applied again, it has changed something"
        self.command("rota resource delete memcached cinder-api cinder-scheduler --force")
        self.command("rota resource create cache lsb:memcached op monitor interval=10s clone")
        # A host of the lab that is on again at once would refuse its old connections, and so tell everybody.
        self.command("rota property set stonith-action=off")
        self.command("rota property unset maintenance-mode")
        self.settle(300)
        return services


class ByKeepalived:
    """Each host starts all services at its boot. Nothing could see to it that there is one cinder-volume."""

    in_lab = []

    def __init__(self, lab, programs):
        self.lab, self.programs = lab, programs

    def set_up(self):
        services = install(self, RabbitMq.configuration)
        for number, node in enumerate(NODES):
            run_step(self.lab, node, RabbitMq.page, "peers")
            self.lab.write(node, "/etc/keepalived/keepalived.conf", KEEPALIVED.format(vip=VIP, priority=200 - number))
            self.lab.write(node, "/etc/rota-lab/boot", BOOT)
            founds = "" if number else "--wsrep-new-cluster"
            self.lab.run(node, f"chmod 755 /etc/rota-lab/boot; setsid /etc/rota-lab/boot {founds} >/dev/null 2>&1 &")
            wait_until(f"Galera serves on {node}", 120, lambda: self.lab.run(node, "mariadb -e 'SELECT 1'"), 1)
        return services

    def settle(self, limit_s):
        """Nobody plans anything."""


BOOT = f"""#!/bin/sh
exec >>/var/log/boot.log 2>&1
sleep {BOOT_S}; {EARLY}
mariadbd-safe "$@" &
OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=health /usr/lib/ocf/resource.d/rota/galera-health start
/etc/init.d/memcached start
/etc/init.d/rabbitmq-server start &
keepalived --dont-fork --log-console --vrrp &
# As its unit has it: Restart=always.
while :; do haproxy -W -db -f /etc/haproxy/haproxy.cfg; sleep 0.1; done
"""

KEEPALIVED = """vrrp_script haproxy {{
    script "/usr/bin/pgrep -x haproxy"
    interval 2
}}
vrrp_instance cloud {{
    state BACKUP
    nopreempt
    interface ring0
    virtual_router_id 51
    priority {priority}
    advert_int 1
    virtual_ipaddress {{
        {vip}/24
    }}
    track_script {{
        haproxy
    }}
}}
"""
