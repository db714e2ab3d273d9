"""A reusable three-node cluster of either stack, on lab hosts with systemd and IPMI fencing."""

import shlex
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from xml.etree.ElementTree import Element, fromstring

import lab
import stacks

from . import SOURCE_DIR, cib, services
from .scenario import ADMIN, HOME, NODES, Primitive
from .services import CONTROL, EVENTS, SHARED

AGENT_PATH = "/usr/lib/ocf/resource.d/parity/recorder"
UNIT_PATH = "/etc/systemd/system/recorder.service"
INSTALL_AGENT = f"install -D {SHARED}/agent {AGENT_PATH}; cp {SHARED}/recorder.service {UNIT_PATH}"
POLL_S = 0.3
#: How long a monitor with an interval of 1 or 2 s may take to run.
MONITOR_S = 4
#: A cluster counts as stuck if it is not idle although no agent has run for STALL_S, or after SETTLE_S.
STALL_S, SETTLE_S = 20, 60
#: Plain UDP and a token that pauses early need far less CPU time than the defaults.
COROSYNC = """totem {
version: 2
cluster_name: lab
transport: udpu
token: 2000
token_coefficient: 0
seqno_unchanged_const: 3
}
quorum {
provider: corosync_votequorum
}
system {
move_to_root_cgroup: no
}
"""


class LabError(RuntimeError):
    """The scenario could not be run, so it has no outcome."""


def poll(condition: Callable[[], object], limit_s: float, every_s: float = POLL_S) -> bool:
    deadline = time.monotonic() + limit_s
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(every_s)
    return True


def require(what: str, condition: Callable[[], object], every_s: float = POLL_S) -> None:
    if not poll(condition, 120, every_s):
        raise LabError(f"timed out waiting for {what}")


class Cluster(ABC):
    """Belongs to the thread that created it. A fenced host reboots, but rejoins only for the next scenario."""

    name: str
    units: str
    fence_agent: str
    properties = ""

    def __init__(self) -> None:
        services.mount()
        self.share_programs()
        self.lab = lab.Lab(lab.built()[1], "systemd")
        self.baseline = ""
        self.started: set[str] = set()
        self.agent_removed = False
        self.bmc_blocked = False

    @abstractmethod
    def share_programs(self) -> None:
        """Makes the stack's programs visible to the hosts."""

    @abstractmethod
    def join(self, node: str) -> None:
        """Configures the stack on a new host, and starts it."""

    @abstractmethod
    def is_idle(self) -> bool:
        """Whether the DC has no transition in progress or due."""

    def spawn(self, command: str, node: str = ADMIN, limit_s: int = 120) -> "subprocess.Popen[str]":
        line = f"PATH={SHARED}/tools:$PATH exec timeout -k 1 {limit_s} sh -ec {shlex.quote(command)}"
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        child: subprocess.Popen[str] = self.lab.start(node, line, text=True, **pipes)
        return child

    def run(self, command: str, node: str = ADMIN, stdin: str = "", check: bool = True, limit_s: int = 120) -> str:
        child = self.spawn(command, node, limit_s)
        output, errors = child.communicate(stdin)
        if check and child.returncode != 0:
            raise LabError(f"'{command}' failed on {node} with exit code {child.returncode}: {output}{errors}")
        return output

    def status(self) -> Element:
        return fromstring(self.run("crm_mon --inactive --output-as=xml", check=False) or "<unavailable/>")

    def configuration(self) -> str:
        return self.run("cibadmin --query --scope configuration")

    def replace_configuration(self, xml: str) -> None:
        self.run("cibadmin --replace --scope configuration --xml-pipe", stdin=xml)

    def members(self) -> set[str]:
        """The nodes on which the stack really runs."""
        return set(filter(services.has_power, self.started))

    def is_operable(self) -> bool:
        """Whether ADMIN is part of a majority."""
        return self.members() > {ADMIN}

    def form(self) -> None:
        for node in NODES:
            self.prepare_host(node)
            self.run(INSTALL_AGENT, node)
            self.join(node)
        self.wait_for_members()
        agent, _, options = self.fence_agent.partition(" ")
        params = {node: f"ip={bmc_address(node)} pcmk_host_list={node} {stacks.BMC} {options}" for node in NODES}
        devices = [Primitive(f"fence-{node}", params[node], operations=(), agent=f"stonith:{agent}") for node in NODES]
        self.baseline = cib.make_baseline(self.configuration(), tuple(devices), self.properties)

    def prepare_host(self, node: str) -> None:
        """Runs after each boot. The stack's state is on tmpfs, so that a busy disk cannot affect the outcome."""
        services.remove(f"state/*@{node}")
        self.started.discard(node)
        self.lab.power_on(node)
        require(f"{node} to boot", lambda: self.run("ls /run/dbus/system_bus_socket", node, check=False), 1)
        store, mount_point = f"{SHARED}/store/{node}", f"/var/lib/{self.name}"
        self.run(f"mkdir -p {store} {mount_point} /run/resource-agents; mount --bind {store} {mount_point}", node)
        self.run(f"setsid flock --no-fork {SHARED}/power/{node} sleep infinity </dev/null >/dev/null 2>&1 &", node)
        require(f"the power lock of {node}", lambda: services.has_power(node))

    def start_node(self, node: str) -> None:
        self.run(f"systemctl start {self.units}", node)
        self.started.add(node)

    def stop_node(self, node: str) -> None:
        self.run(f"systemctl stop {self.units}", node)
        self.started.remove(node)

    def shown_members(self) -> set[str]:
        online = self.status().iterfind("nodes/node[@online='true'][@pending='false'][@unclean='false']")
        return {node.attrib["name"] for node in online}

    def wait_for_members(self) -> None:
        require(f"the membership {sorted(self.started)}", lambda: self.shown_members() == self.started, 1)

    def has_noticed_losses(self) -> bool:
        return self.members() == self.started or self.shown_members() <= self.members()

    def set_agent_removed(self, removed: bool) -> None:
        if removed != self.agent_removed and services.has_power(HOME):
            self.run(f"rm {AGENT_PATH} {UNIT_PATH}" if removed else INSTALL_AGENT, HOME)
            self.run("systemctl daemon-reload", HOME)
            self.agent_removed = removed

    def set_bmc_blocked(self, blocked: bool) -> None:
        if blocked != self.bmc_blocked:
            for node in self.members() - {HOME}:
                self.run(f"ip route {'add' if blocked else 'del'} blackhole {bmc_address(HOME)}", node)
            self.bmc_blocked = blocked

    def settle(self, samples: int = 2) -> bool:
        """Waits until the stack is idle in consecutive samples with no agent activity. False if it is stuck."""
        began = active_at = time.monotonic()
        previous, idle_samples = (EVENTS.stat().st_size, self.members()), 0
        while idle_samples < samples:
            quiet_s = time.monotonic() - active_at
            if quiet_s > STALL_S or time.monotonic() - began > SETTLE_S or ADMIN not in self.members():
                return False
            time.sleep(POLL_S if quiet_s < 3 or idle_samples else 1)
            busy = services.is_locked("busy")
            monitor_due = quiet_s < MONITOR_S and services.has_pending_monitor_fault()
            idle = not busy and not monitor_due and EVENTS.stat().st_size == previous[0] and self.is_idle()
            current = (EVENTS.stat().st_size, self.members())
            if busy or current != previous:
                previous, active_at, idle = current, time.monotonic(), False
            idle_samples = idle_samples + 1 if idle else 0
        return True

    def reset(self, offline: tuple[str, ...]) -> None:
        """Returns to the baseline, with these nodes offline. Raises LabError if the last scenario left a trace."""
        services.remove("control/*")
        (CONTROL / "resetting").touch()
        self.set_bmc_blocked(False)
        rebooted = [node for node in NODES if not services.has_power(node)]
        for node in rebooted:
            self.prepare_host(node)
        self.set_agent_removed(False)
        if absent := set(NODES) - self.started - set(offline):
            for node in sorted(absent):
                self.start_node(node)
            self.wait_for_members()
        # A failed stop that was ignored or blocked would cause fencing once its resource is deleted.
        if self.status().find("failures/failure[@task='stop']") is not None:
            self.run("crm_resource --cleanup")
            self.settle(samples=1)
        self.replace_configuration(self.baseline)
        self.settle(samples=1)
        for node in {instance.node for instance in services.instances()}:
            self.run("systemctl stop recorder", node)
        services.remove("state/*")
        history = fromstring(self.run("cibadmin --query --scope status")).iter("lrm_resource")
        if any(entry.get("class") != "stonith" for entry in history) or not self.is_clean():
            self.run("crm_resource --refresh")
        for node in self.started & set(offline):
            self.settle()
            self.stop_node(node)
            self.wait_for_members()
        if not (self.settle(samples=1) and poll(self.is_clean, 5, 1)):
            raise LabError(f"failed to reset the cluster:\n{self.run('crm_mon -1rf', check=False)}")
        services.remove("control/*", "monitors/*")
        EVENTS.write_text("")

    def is_clean(self) -> bool:
        status = self.status()
        usable = status.iterfind("nodes/node[@online='true'][@standby='false'][@maintenance='false']")
        return (
            {node.get("name") for node in usable} == self.started == self.members()
            and all(resource.attrib["id"].startswith("fence-") for resource in status.iterfind("resources//resource"))
            and status.find("failures/failure") is None
            and status.find(".//resource_history[@fail-count]") is None
        )


def bmc_address(node: str) -> str:
    return f"10.10.9.{11 + NODES.index(node)}"


class Rota(Cluster):
    name = "rota"
    units = "rotad"
    fence_agent = stacks.Rota.fence_agent

    def share_programs(self) -> None:
        subprocess.run(["mount", "--bind", lab.built()[0], SHARED / "bin"], check=True)
        for names in [], ["pcs"]:
            install = [f"{SHARED}/bin/rota", "compat", "install", f"{SHARED}/tools", *names]
            subprocess.run(install, check=True, stdout=subprocess.DEVNULL)

    def join(self, node: str) -> None:
        unit = (SOURCE_DIR / "packaging/rotad.service").read_text()
        self.run(f"ln -sf {SHARED}/bin/rota {SHARED}/bin/rotad /usr/sbin", node)
        self.run("cat >/etc/systemd/system/rotad.service", node, unit)
        action = "init lab" if node == ADMIN else "join " + self.run("rota cluster token").split()[-1]
        self.run(f"rota cluster {action} --no-start --node {node} --link {lab.ADDRESSES[node]}", node)
        self.start_node(node)
        self.wait_for_members()
        if node == ADMIN:
            self.run("rota cluster timing 3s")

    def is_idle(self) -> bool:
        return self.run("rota wait --timeout 2; echo idle", check=False).endswith("idle\n")


class Pacemaker(Cluster):
    name = "pacemaker"
    units = "pacemaker corosync"
    fence_agent = f"{stacks.Pacemaker.fence_agent} power_wait=0"
    # The load of the machine is not that of a host, and must not throttle it.
    properties = "load-threshold=10000% node-action-limit=16"
    dc = ADMIN

    def share_programs(self) -> None:
        """The hosts inherit the machine's packages."""

    def join(self, node: str) -> None:
        nodes = "".join(
            f"node {{\nname: {name}\nnodeid: {number}\nring0_addr: {lab.ADDRESSES[name]}\n}}\n"
            for number, name in enumerate(NODES, 1)
        )
        self.run("cat >/etc/corosync/corosync.conf", node, f"{COROSYNC}nodelist {{\n{nodes}}}\n")
        self.run("echo PCMK_logfile=none >/etc/default/pacemaker", node)
        self.run("cd /var/lib/pacemaker; install -d -o hacluster -g haclient . cib pengine cores", node)
        self.start_node(node)

    def is_idle(self) -> bool:
        state = self.query_controller(f"--status {self.dc}", "state") if self.dc in self.members() else ""
        if state in ("", "S_NOT_DC"):
            self.dc = self.query_controller("--dc_lookup", "node_name")
        return state == "S_IDLE"

    def query_controller(self, option: str, attribute: str) -> str:
        reply = self.run(f"exec crmadmin {option} --output-as=xml", check=False, limit_s=5)
        found = fromstring(reply or "<unavailable/>").find(f"*[@{attribute}]")
        return "" if found is None else found.attrib[attribute]
