"""A reusable cluster of either stack, on lab hosts with systemd and IPMI fencing."""

import shlex
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import replace
from xml.etree.ElementTree import Element, fromstring

from harness import lab, slow_bmc, stacks
from harness.addresses import address, bmc_address
from harness.polling import poll

from . import cib, services
from .scenario import ADMIN, HOME, MACHINE, Kind, Layout, Pair, Primitive, Procedure
from .services import CONTROL, EVENTS, SHARED, STATE

AGENT_PATH = "/usr/lib/ocf/resource.d/parity/recorder"
UNIT_PATH = "/etc/systemd/system/recorder.service"
INSTALL_AGENT = f"install -D {SHARED}/agent {AGENT_PATH}; cp {SHARED}/recorder.service {UNIT_PATH}"
POLL_S = 0.3
#: How long a monitor with an interval of 1 or 2 s may take to run.
MONITOR_S = 4
#: A cluster counts as stuck if it is not idle although no agent has run for STALL_S, or after SETTLE_S.
STALL_S, SETTLE_S = 20, 60
#: The cluster boots a guest, so the guest prepares itself and starts its daemon.
GUEST_UNIT = """[Service]
ExecStartPre=sh -ec '{prepare}'
ExecStart=flock --no-fork {lock} sleep infinity
ExecStartPost=systemctl start --no-block dbus {unit}
[Install]
WantedBy=default.target
"""


class LabError(RuntimeError):
    """The scenario could not be run, so it has no outcome."""


def require(what: str, condition: Callable[[], object], every_s: float = POLL_S) -> None:
    if not poll(condition, 120, every_s):
        raise LabError(f"timed out waiting for {what}")


class Cluster(ABC):
    """Belongs to the thread that created it. A fenced host reboots, but rejoins only for the next scenario."""

    name: str
    units: str
    remote_unit: str
    fence_agent: str
    properties = ""

    def __init__(self, layout: Layout) -> None:
        self.layout, self.kind = layout, layout.kind
        self.hosts = [f"node{index + 1}" for index in range(layout.members + (self.kind != Kind.MEMBER))]
        self.voters = [node for node in self.hosts if self.kind == Kind.MEMBER or node != HOME]
        services.mount()
        self.share_programs()
        self.equipment = layout.pair or Pair()
        count = len(self.hosts) + self.equipment.has_tie_breaker
        self.lab = lab.Lab(lab.built()[1], "systemd", hosts=count)
        self.lab.by_age = [f"node{index + 1}" for index in range(count)]
        self.slow_bmcs: list[subprocess.Popen[bytes]] = []
        #: The node that runs commands by default. It changes only in a pair.
        self.admin = ADMIN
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
    def join_remote(self) -> None:
        """Loads the baseline, and starts the daemon for remote nodes on HOME."""

    @abstractmethod
    def add_tie_breaker(self) -> None:
        """Starts the tie-breaker on TIE_BREAKER, and returns when the pair uses it."""

    @abstractmethod
    def connection_operations(self) -> tuple[str, ...]:
        """The operations of a remote node's connection, which decide how soon the node counts as lost."""

    @abstractmethod
    def carry_out(self, procedure: Procedure) -> None:
        """Raises LabError if one of the procedure's commands fails."""

    @abstractmethod
    def is_idle(self) -> bool:
        """Whether the DC of the admin's partition has no transition in progress or due."""

    def spawn(self, command: str, node: str = "", limit_s: int = 120) -> "subprocess.Popen[str]":
        line = f"PATH={SHARED}/tools:$PATH exec timeout -k 1 {limit_s} sh -ec {shlex.quote(command)}"
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        child: subprocess.Popen[str] = self.lab.start(node or self.admin, line, text=True, **pipes)
        return child

    def run(self, command: str, node: str = "", stdin: str = "", check: bool = True, limit_s: int = 120) -> str:
        node = node or self.admin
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
        present = self.members() & set(self.voters)
        return ADMIN in present and 2 * len(present) > len(self.voters)

    def is_stopped(self) -> bool:
        """Whether the operator has stopped the whole cluster."""
        return self.started.isdisjoint(self.voters)

    def is_guest(self, node: str) -> bool:
        return (node, self.kind) == (HOME, Kind.GUEST)

    def form(self) -> None:
        for node in self.hosts:
            self.prepare_host(node)
            self.run(f"{INSTALL_AGENT}; cp {SHARED}/machine $(dirname {AGENT_PATH})", node)
        for node in self.voters:
            self.join(node)
        self.wait_for_members()
        if self.equipment.has_tie_breaker:
            self.add_tie_breaker()
        agent, _, options = self.fence_agent.partition(" ")
        hosts = [node for node in self.hosts if self.equipment.has_fencing and not self.is_guest(node)]
        if delay_s := self.equipment.power_off_s:
            self.slow_bmcs = [slow_bmc.start(self.lab, node, delay_s, SHARED) for node in hosts]
            options += f" ipport={slow_bmc.PORT}"
        params = {node: f"ip={bmc_address(node)} pcmk_host_list={node} {stacks.BMC} {options}" for node in hosts}
        devices = [Primitive(f"fence-{node}", params[node], operations=(), agent=f"stonith:{agent}") for node in hosts]
        carrier = CARRIERS.get(self.kind)
        if carrier and self.kind == Kind.REMOTE:
            carrier = replace(carrier, operations=self.connection_operations())
        properties = self.properties + " stonith-enabled=false" * (not self.equipment.has_fencing)
        self.baseline = cib.make_baseline(self.configuration(), devices, carrier, properties, not self.layout.pair)
        if self.kind != Kind.MEMBER:
            self.join_remote()
            self.wait_for_members()

    def shut_down(self) -> None:
        for bmc in self.slow_bmcs:
            slow_bmc.stop(bmc)
        self.lab.down()

    def prepare_host(self, node: str) -> None:
        """Runs after each boot. The stack's state is on tmpfs, so that a busy disk cannot affect the outcome."""
        services.remove(f"state/*@{node}")
        self.started.discard(node)
        self.lab.power_on(node)
        require(f"{node} to boot", lambda: self.run("ls /run/dbus/system_bus_socket", node, check=False), 1)
        # The switch then sees the frames that a wire would carry, instead of aggregates.
        self.run("for link in ring0 ring1; do ip link set $link gso_max_segs 1; done", node)
        store, mount_point = f"{SHARED}/store/{node}", f"/var/lib/{self.name}"
        lock = f"{SHARED}/power/{node}"
        prepare = f"mkdir -p {store} {mount_point} /run/resource-agents; mount --bind {store} {mount_point}"
        self.run(f"{prepare}; setsid flock --no-fork {lock} sleep infinity </dev/null >/dev/null 2>&1 &", node)
        if self.is_guest(node):
            unit = GUEST_UNIT.format(prepare=f"rm -f {STATE}/*@{node}; {prepare}", lock=lock, unit=self.remote_unit)
            self.run("cat >/etc/systemd/system/guest.service; systemctl enable guest", node, unit)
        require(f"the power lock of {node}", lambda: services.has_power(node))

    def units_of(self, node: str) -> str:
        return self.units if node in self.voters else self.remote_unit

    def run_on_voters(self, command: str) -> None:
        for child in [self.spawn(command, node) for node in self.voters if services.has_power(node)]:
            output = "".join(child.communicate())
            if child.returncode != 0:
                raise LabError(f"'{command}' failed with exit code {child.returncode}: {output}")

    def start_voters(self) -> None:
        self.run_on_voters(f"systemctl start {self.units}")
        self.started.update(self.voters)
        require("the members to join", lambda: self.shown_members() >= set(self.voters), 1)
        poll(lambda: HOME in self.shown_members(), 15, 1)

    def stop_voters(self) -> None:
        self.run_on_voters(f"systemctl stop {self.units}")
        self.started.difference_update(self.voters)

    def start_node(self, node: str) -> None:
        """The cluster itself starts a guest that is off."""
        if not services.has_power(node) and not self.is_guest(node):
            self.prepare_host(node)
        if services.has_power(node):
            self.run(f"systemctl start {self.units_of(node)}", node)
        self.started.add(node)

    def stop_node(self, node: str) -> None:
        self.run(f"systemctl stop {self.units_of(node)}", node, check=node in self.voters)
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

    def rejoin(self, offline: tuple[str, ...] = ()) -> None:
        """Boots the hosts that lost power, and starts the stack on all but the offline ones."""
        for node in self.hosts:
            if not services.has_power(node) and not self.is_guest(node):
                self.prepare_host(node)
        self.set_agent_removed(False)
        if absent := set(self.hosts) - self.started - set(offline):
            for node in sorted(absent):
                self.start_node(node)
            require("the members to join", lambda: self.shown_members() >= self.started & set(self.voters), 1)
        if HOME in self.hosts and HOME not in self.shown_members():
            # Pacemaker retries a failed connection only after a cleanup.
            self.settle(samples=1)
            self.start_node(HOME)
            self.run("crm_resource --cleanup")
            self.wait_for_members()

    def reset(self, offline: tuple[str, ...]) -> None:
        """Returns to the baseline, with these nodes offline. Raises LabError if the last scenario left a trace."""
        services.remove("control/*")
        (CONTROL / "resetting").touch()
        self.set_bmc_blocked(False)
        self.rejoin(offline)
        # A failed stop that was ignored or blocked would cause fencing once its resource is deleted.
        if self.status().find("failures/failure[@task='stop']") is not None:
            self.run("crm_resource --cleanup")
            self.settle(samples=1)
        self.replace_configuration(self.baseline)
        self.settle(samples=1)
        for node in {instance.node for instance in services.instances() if instance.service != MACHINE}:
            self.run("systemctl stop recorder", node)
        for path in set(STATE.iterdir()) - set(STATE.glob(f"{MACHINE}@*")):
            path.unlink(missing_ok=True)
        history = fromstring(self.run("cibadmin --query --scope status")).iter("lrm_resource")
        if not (all(map(is_in_baseline, history)) and self.is_clean()):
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
            and all(map(is_in_baseline, status.iterfind("resources//resource")))
            and status.find("failures/failure") is None
            and status.find(".//resource_history[@fail-count]") is None
        )


def is_in_baseline(resource: Element) -> bool:
    return resource.attrib["id"].startswith("fence-") or resource.attrib["id"] in (HOME, MACHINE)


#: The resources that make HOME a node.
CARRIERS = {
    Kind.REMOTE: Primitive(HOME, f"server={address(HOME)}", agent="ocf:pacemaker:remote"),
    Kind.GUEST: Primitive(
        MACHINE,
        f"service={MACHINE} host={HOME} bmc={bmc_address(HOME)}",
        f"remote-node={HOME} remote-addr={address(HOME)} allow-migrate=true",
        ("monitor interval=2s",),
        "ocf:parity:machine",
    ),
}
