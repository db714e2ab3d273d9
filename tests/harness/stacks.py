"""The two cluster managers. Both are given the same commands: Rota's grammar is that of pcs."""

import secrets
from xml.etree import ElementTree

from .lab import ADDRESSES, NODES
from .polling import wait_until

#: From power to the cluster's daemon, in seconds. A host that is back at once would be found alive
#: before anybody has taken over, which no real one is.
BOOT_S = 5
BMC = "username=admin password=password cipher=3"


class Stack:
    #: The shell command that stands for a host's boot.
    boot_delay = f"sleep {BOOT_S}"

    def __init__(self, lab, programs):
        self.lab = lab
        #: The directory of Rota's programs.
        self.programs = programs

    def command(self, line):
        """Carries out a command of a recipe, `rota ...`, on the host that has been on for longest."""
        return self.lab.run(self.lab.by_age[0], self.words(line)).decode()

    def _shown(self, path):
        shown = ElementTree.fromstring(self.command(f"{self.tools}crm_mon -1 -A --output-as=xml"))
        return shown.iterfind(path)

    def attributes(self, name):
        """The values of an attribute that the nodes have, as text."""
        return [one.get("value") for one in self._shown(f"node_attributes/node/attribute[@name='{name}']")]

    def members(self):
        """The nodes that are online."""
        return [node.get("name") for node in self._shown("nodes/node[@online='true']")]

    def is_fenced(self, node):
        """Whether it is known to be off."""
        return bool(list(self._shown(f"nodes/node[@name='{node}'][@online='false'][@unclean='false']")))

    def make_ready(self):
        """What both need before a service: fencing, and hosts that take their time to boot."""
        wait_until("all nodes are online", 120, lambda: len(self.members()) == len(NODES))
        for node in NODES:
            self.lab.run(node, f"sed -i '2i {self.boot_delay}' /etc/rota-lab/boot")
        self._fence()

    def _fence(self):
        """Fencing by the hosts' BMCs, each device away from its own host."""
        self.command("rota property set stonith-enabled=true")
        self.command("rota resource defaults update resource-stickiness=1")
        for number, node in enumerate(NODES, 1):
            self.command(
                f"rota stonith create fence-{node} {self.fence_agent} ip=10.10.9.{10 + number} {BMC} "
                f"pcmk_host_list={node} op monitor interval=60s"
            )
            self.command(f"rota constraint location fence-{node} avoids {node}")


class Rota(Stack):
    """Formed by the lab itself (`rota-lab-tool up COUNT rota`)."""

    name = "rota"
    in_lab = ["rota"]
    tools = "tools/"
    fence_agent = "fence_rota_ipmi"

    def words(self, line):
        return f"{self.programs}/{line}"

    def form(self):
        self.make_ready()

    def settle(self, limit_s):
        """Waits until the manager has nothing left to do."""
        self.command(f"rota wait --timeout {limit_s}")

    def slow_tool(self, name, condition, seconds):
        """Makes a tool of the agents slower when its arguments are like `condition`."""
        for node in NODES:
            self.lab.run(node, f"{self.programs}/rota compat install /var/lib/tools; rm /var/lib/tools/{name}")
            self.lab.write(node, f"/var/lib/tools/{name}", slow(f"{self.programs}/tools/{name}", condition, seconds))
            self.lab.run(node, f"""chmod 755 /var/lib/tools/{name}
                sed -i 's|^tools_dir.*|tools_dir = "/var/lib/tools"|' /etc/rota/rotad.toml
                kill -9 $(cat /run/rotad-supervised.pid)""")
            wait_until("the restarted daemon answers", 30, lambda: self.lab.run(node, self.words("rota wait")) == b"")


class Pacemaker(Stack):
    """Corosync and Pacemaker of the distribution, configured with pcs."""

    name = "pacemaker"
    in_lab = []
    tools = ""
    fence_agent = "fence_ipmilan lanplus=1"
    #: Additional lines for the totem section of corosync.conf.
    totem = ""

    def words(self, line):
        return line.replace("rota ", "pcs ", 1)

    def form(self):
        key = secrets.token_hex(64)
        for node in NODES:
            self.lab.write(node, "/etc/corosync/authkey", key)
            self.lab.write(node, "/etc/corosync/corosync.conf", COROSYNC.replace("}", self.totem + "}", 1))
            self.lab.write(node, "/etc/rota-lab/boot", BOOT)
            self.lab.run(node, "chmod 755 /etc/rota-lab/boot; setsid /etc/rota-lab/boot </dev/null >/dev/null 2>&1 &")
        self.make_ready()

    def settle(self, limit_s):
        """Waits until the manager has nothing left to do."""
        self.command(f"crm_resource --wait --timeout={limit_s}s")

    def slow_tool(self, name, condition, seconds):
        """Makes a tool of the agents slower when its arguments are like `condition`."""
        for node in NODES:
            self.lab.write(node, f"/var/lib/tools/{name}", slow(f"/var/lib/tools/real-{name}", condition, seconds))
            self.lab.write(node, "/etc/rota-lab/early", f"mount --bind /var/lib/tools/{name} /usr/sbin/{name}")
            self.lab.run(node, f"""cp /usr/sbin/{name} /var/lib/tools/real-{name}; chmod 755 /var/lib/tools/{name}
                sh /etc/rota-lab/early""")


def slow(real, condition, seconds):
    return f'#!/bin/bash\ncase "$*" in {condition}) sleep {seconds};; esac\nexec {real} "$@"\n'


COROSYNC = (
    "totem {\n version: 2\n cluster_name: lab\n transport: knet\n crypto_cipher: aes256\n crypto_hash: sha256\n}\n"
    "nodelist {\n"
    + "".join(
        f" node {{\n  name: {node}\n  nodeid: {number}\n  ring0_addr: {ADDRESSES[node]}\n"
        f"  ring1_addr: 10.10.1.{10 + number}\n }}\n"
        for number, node in enumerate(NODES, 1)
    )
    + "}\nquorum {\n provider: corosync_votequorum\n}\n"
    "logging {\n to_logfile: yes\n logfile: /var/log/corosync/corosync.log\n to_syslog: no\n}\n"
)

# Pacemaker does less at a time when the machine is busy; that other tests run here is not the
# host's load.
BOOT = """#!/bin/bash
echo '0.10 0.10 0.10 1/100 1' > /run/loadavg && mount --bind /run/loadavg /proc/loadavg
[ -e /etc/rota-lab/early ] && . /etc/rota-lab/early
mkdir -p -m 1755 /run/resource-agents
mkdir -p /var/log/corosync /var/lib/corosync
install -d -o hacluster -g haclient -m 770 /var/log/pacemaker
install -d -o hacluster -g haclient -m 750 /var/lib/pacemaker/{cib,pengine,blackbox,cores}
corosync || exit 1
export PCMK_logfacility=none PCMK_logfile=/var/log/pacemaker/pacemaker.log
exec pacemakerd
"""
