"""The scenario language: resources, steps and limits. Nothing here depends on the stack."""

import hashlib
import json
from dataclasses import dataclass, field, fields
from enum import StrEnum, auto
from typing import Any, NamedTuple

#: Commands run on ADMIN. Resources prefer HOME, then SPARE, then ADMIN. Faults are injected on HOME.
ADMIN, SPARE, HOME = NODES = ("node1", "node2", "node3")
#: If HOME is no member, this third member runs its connection or its virtual machine, and no other service.
GATEWAY = "node4"
#: The members of a pair, and the host of its tie-breaker.
PAIR, TIE_BREAKER = NODES[:2], NODES[2]
#: The resource ID and service of a guest's virtual machine.
MACHINE = "machine"
AGENT = "ocf:parity:recorder"
UNIT = "systemd:recorder"
VIRTUAL_IP = "10.10.0.100"


class Kind(StrEnum):
    """The kind of node that HOME is."""

    MEMBER = auto()
    REMOTE = auto()
    GUEST = auto()


class Procedure(StrEnum):
    """A cluster-wide procedure, whose commands depend on the stack. REMOVE applies to HOME."""

    STOP = auto()
    START = auto()
    BACKUP = auto()
    RESTORE = auto()
    ROTATE_KEYS = auto()
    REMOVE = auto()
    DESTROY = auto()


class Effect(StrEnum):
    """What a disturbance does. It affects all cluster links."""

    #: Shows a late reaction to the previous disturbance.
    NONE = auto()
    #: The target loses all its traffic, also that to the BMCs.
    DROP = auto()
    #: All processes of the target stop.
    PAUSE = auto()
    #: The target's packets do not reach its peers, or theirs do not reach it.
    OUTBOUND_LOSS = "outbound-loss"
    INBOUND_LOSS = "inbound-loss"
    #: The target and one peer lose each other.
    PARTIAL = auto()
    #: All hosts lose each other, but not the BMCs.
    SPLIT = auto()
    #: The same, but all hosts except the target return 2 s early.
    UNEVEN_SPLIT = "uneven-split"
    #: A DROP of each host in turn.
    ROLLING = auto()
    #: 20 % of the target's packets are lost in each direction.
    RANDOM_LOSS = "random-loss"
    #: The target's packets take 150 ± 100 ms in each direction.
    DELAY = auto()
    #: A DROP of 0.6 s every 3 s.
    FLAPPING = auto()
    #: The target's large frames are lost, while an operator makes a large change.
    MTU_BLACK_HOLE = "mtu-black-hole"
    #: A PAUSE with a DROP. The target's BMC still reports "on".
    HANG = auto()
    #: The target loses its peers, but not the BMCs.
    ISOLATION = auto()

    @property
    def is_lasting(self) -> bool:
        """Whether it lasts until the target has been fenced."""
        return self in (Effect.HANG, Effect.ISOLATION)


class Role(StrEnum):
    """The target of a disturbance. The service "app" is moved as necessary."""

    #: Runs the service, and is not the DC.
    HOLDER = auto()
    #: The DC, without the service.
    DC = auto()
    DC_AND_HOLDER = "dc-and-holder"
    #: Neither the DC nor the holder.
    IDLE = auto()
    REMOTE = auto()
    ALL = auto()


class Pair(NamedTuple):
    """The equipment of a cluster in the `pair/*` scenarios."""

    has_fencing: bool = True
    has_tie_breaker: bool = False
    #: How long a BMC takes to cut the power.
    power_off_s: int = 0


class Layout(NamedTuple):
    """Scenarios with the same layout can share a cluster."""

    kind: Kind
    members: int
    links: int
    has_disturbed_remote: bool
    pair: Pair | None


@dataclass(frozen=True)
class Primitive:
    """Attributes are NAME=VALUE words. Each operation is its name, followed by its attributes."""

    id: str
    params: str = ""
    meta: str = ""
    operations: tuple[str, ...] = ("monitor interval=1s",)
    agent: str = AGENT


@dataclass(frozen=True)
class Group:
    id: str
    members: tuple[Primitive, ...]
    meta: str = ""


@dataclass(frozen=True)
class Clone:
    child: Primitive
    meta: str = ""


Resource = Primitive | Group | Clone


@dataclass(frozen=True)
class Configure:
    """Replaces the configuration in one change. Each constraint is a CIB tag, followed by its attributes."""

    resources: tuple[Resource, ...]
    constraints: tuple[str, ...] = ()
    properties: str = ""
    op_defaults: str = ""


@dataclass(frozen=True)
class Run:
    """Runs an operator's command, which may fail. One that `waits` for the cluster releases a held action."""

    command: str
    waits: bool = False


@dataclass(frozen=True)
class Fault:
    """Makes an operation "slow" or "hanging" on HOME, or gives it an exit code.

    Start and stop faults last until Repair, a monitor's exit code until the instance stops, and others for one call.
    """

    operation: str
    effect: str
    service: str = "app"


@dataclass(frozen=True)
class Hold:
    """Runs `trigger`, and keeps the operation that it causes in progress until the next Observe."""

    operation: str
    trigger: Configure | Run
    service: str = "app"


@dataclass(frozen=True)
class StartByHand:
    """Starts an instance on the least preferred member that has none."""

    service: str = "app"


@dataclass(frozen=True)
class Kill:
    """Ends the instance on the most preferred node that has one, and gives a monitor time to detect that."""

    service: str = "app"
    monitored: bool = True


@dataclass(frozen=True)
class RemoveAgent:
    """Removes the agent and the systemd unit from HOME."""


@dataclass(frozen=True)
class Uninstall:
    """Makes the agent exit with "not installed" for this value of its `version` parameter."""

    version: str


@dataclass(frozen=True)
class Repair:
    """Undoes Fault and RemoveAgent."""


@dataclass(frozen=True)
class StopNode:
    """Stops the cluster on a node gracefully."""

    node: str = HOME


@dataclass(frozen=True)
class StartNode:
    """Starts the cluster on a node, and boots the host first if it is off."""

    node: str = HOME


@dataclass(frozen=True)
class Disturb:
    """Runs a command on HOME, in which {unit} is the stack's unit, and gives the cluster time to notice."""

    command: str
    seconds: int = 5


@dataclass(frozen=True)
class CutPower:
    """Powers a host off, together with its guest."""

    with_bmc: bool = False
    node: str = HOME


@dataclass(frozen=True)
class Disturbance:
    """Disturbs the network or a host, and records a checkpoint. Fenced nodes then rejoin.

    For a lasting effect, `seconds` is how long the runner waits for the recovery.
    """

    effect: Effect
    target: Role
    seconds: float

    def __str__(self) -> str:
        return f"{self.effect} of {self.target}" + f" for {self.seconds:g} s" * (not self.effect.is_lasting)


@dataclass(frozen=True)
class Sleep:
    seconds: int


@dataclass(frozen=True)
class Observe:
    """Records a checkpoint. With `settle`, it first releases a held action and waits until the cluster is idle."""

    settle: bool = True


class PairStep:
    """A step that only a pair supports. Its faults last until Heal."""


@dataclass(frozen=True)
class RequireActive(PairStep):
    """Aborts the scenario unless this node has the promoted instance and the service "other"."""

    node: str


@dataclass(frozen=True)
class Split(PairStep):
    """The nodes lose each other, but not the BMCs or the tie-breaker."""


@dataclass(frozen=True)
class Isolate(PairStep):
    """A node loses all networks. If it `hangs`, its processes stop too. Its BMC still works."""

    node: str
    hangs: bool = False


@dataclass(frozen=True)
class LoseBmc(PairStep):
    """A node's BMC stops answering."""

    node: str


@dataclass(frozen=True)
class KillDaemon(PairStep):
    """Kills the main process of each of the stack's units. Unless it `restarts`, systemd leaves them down."""

    node: str
    restarts: bool


@dataclass(frozen=True)
class WriteAttribute(PairStep):
    """Makes the monitor of "app" on this node write a permanent node attribute, as database agents do."""

    node: str


@dataclass(frozen=True)
class Heal(PairStep):
    """Ends Split, Isolate and LoseBmc."""


@dataclass(frozen=True)
class Boot(PairStep):
    """Boots these nodes if they have lost power, and starts the stack. It does not wait for them to join."""

    nodes: tuple[str, ...] = PAIR


@dataclass(frozen=True)
class Await(PairStep):
    """Records a checkpoint when each running node has recovered and is idle, or after this time."""

    seconds: int = 75


Injection = Fault | StartByHand | Kill | RemoveAgent | Uninstall | Repair | StopNode | StartNode | Disturb | CutPower
Step = Configure | Run | Procedure | Hold | Sleep | Observe | Injection | Disturbance | PairStep


@dataclass(frozen=True)
class Scenario:
    name: str
    steps: tuple[Step, ...]
    #: The most instances of the service "app" that a step allows. Other services, and promoted roles, have one.
    max_active: int = 1
    #: Nodes that were stopped gracefully before the first step.
    offline: tuple[str, ...] = ()
    kind: Kind = Kind.MEMBER
    members: int = 3
    links: int = 1
    pair: Pair | None = None
    #: If not empty, a split must leave exactly one of these nodes, with the services, whatever Pacemaker does.
    survivors: tuple[str, ...] = field(default=(), compare=False)
    #: Whether fencing, or a restart of the guest, is harm even if Pacemaker does the same.
    forbids_fencing: bool = field(default=False, compare=False)
    #: Whether an instance that only Rota runs is harm, because the configuration asks for it to stay stopped.
    forbids_recovery: bool = field(default=False, compare=False)

    def layout(self) -> Layout:
        is_disturbed = any(isinstance(step, Disturbance) for step in self.steps)
        return Layout(self.kind, self.members, self.links, is_disturbed and self.kind == Kind.REMOTE, self.pair)

    def digest(self) -> str:
        """The key of the stored outcome. Adding a field with a default does not change it."""
        return hashlib.sha256(json.dumps(self, default=explicit_fields, sort_keys=True).encode()).hexdigest()[:16]


def named(name: str, *steps: Step, max_active: int = 1, offline: tuple[str, ...] = ()) -> Scenario:
    """Adds a checkpoint after each Configure, Run and Procedure, and at the end."""
    expanded: list[Step] = []
    for step in steps:
        expanded += [step, Observe()] if isinstance(step, Configure | Run | Procedure) else [step]
    if expanded[-1] != Observe():
        expanded.append(Observe())
    return Scenario(name, tuple(expanded), max_active, offline)


def explicit_fields(item: Any) -> dict[str, object]:
    values = {it.name: value for it in fields(item) if it.compare and (value := getattr(item, it.name)) != it.default}
    return {type(item).__name__: values}
