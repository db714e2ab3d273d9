"""The scenario language: resources, steps and limits. Nothing here depends on the stack."""

import hashlib
import json
from dataclasses import dataclass, fields
from typing import Any

#: Commands run on ADMIN. Resources prefer HOME, then SPARE, then ADMIN. Faults are injected on HOME.
ADMIN, SPARE, HOME = NODES = ("node1", "node2", "node3")
AGENT = "ocf:parity:recorder"
UNIT = "systemd:recorder"
VIRTUAL_IP = "10.10.0.100"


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
    """Stops the cluster on HOME gracefully."""


@dataclass(frozen=True)
class CutPower:
    """Powers HOME off."""

    with_bmc: bool = False


@dataclass(frozen=True)
class Sleep:
    seconds: int


@dataclass(frozen=True)
class Observe:
    """Records a checkpoint. With `settle`, it first releases a held action and waits until the cluster is idle."""

    settle: bool = True


Injection = Fault | StartByHand | Kill | RemoveAgent | Uninstall | Repair | StopNode | CutPower
Step = Configure | Run | Hold | Sleep | Observe | Injection


@dataclass(frozen=True)
class Scenario:
    name: str
    steps: tuple[Step, ...]
    #: The most instances of the service "app" that a step allows. Other services, and promoted roles, have one.
    max_active: int = 1
    #: Nodes that were stopped gracefully before the first step.
    offline: tuple[str, ...] = ()

    def digest(self) -> str:
        """The key of the stored outcome. Adding a field with a default does not change it."""
        return hashlib.sha256(json.dumps(self, default=explicit_fields, sort_keys=True).encode()).hexdigest()[:16]


def explicit_fields(item: Any) -> dict[str, object]:
    values = {field.name: value for field in fields(item) if (value := getattr(item, field.name)) != field.default}
    return {type(item).__name__: values}
