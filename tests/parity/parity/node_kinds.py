"""The lifecycle of remote and guest nodes: cluster-wide procedures, maintenance and failures."""

from dataclasses import replace

from .scenario import (
    GATEWAY,
    HOME,
    MACHINE,
    Configure,
    CutPower,
    Disturb,
    Kill,
    Kind,
    Observe,
    Primitive,
    Procedure,
    Run,
    Scenario,
    Sleep,
    StartNode,
    Step,
    StopNode,
    named,
)

APP = Primitive("app", "service=app")
CLEANUP = Run("crm_resource --cleanup")
#: Longer than either stack needs to detect a lost remote node.
DETECTION_S = 15
PACKAGE_UPDATE = (StopNode(), Sleep(DETECTION_S), Observe(), StartNode(), Observe())


def in_maintenance_mode(*steps: Step) -> tuple[Step, ...]:
    command = "crm_attribute --name maintenance-mode --update"
    return (Run(f"{command} true"), *steps, Run(f"{command} false"))


def pcs(*lines: str) -> tuple[Step, ...]:
    return tuple(Run(f"pcs {line}") for line in lines)


def shared_steps(carrier: str) -> dict[str, tuple[Step, ...]]:
    """`carrier` is the connection resource or the virtual machine."""
    return {
        "cluster-restart": (Procedure.STOP, Procedure.START),
        "cluster-restart-in-maintenance": in_maintenance_mode(Procedure.STOP, Procedure.START),
        "restore": (Procedure.BACKUP, *pcs(f"resource ban app {HOME}"), Procedure.RESTORE),
        "key-rotation": (Procedure.ROTATE_KEYS, Kill()),
        "removal": (Procedure.REMOVE,),
        "destroy": (Procedure.DESTROY,),
        "refresh": (Run("crm_resource --refresh"), Run(f"crm_resource --refresh --resource {carrier}")),
        "daemon-restart": (Disturb("systemctl restart {unit}"), Observe(), CLEANUP),
        "daemon-crash": (Disturb("systemctl kill --kill-who=main --signal=KILL {unit}"), Observe(), CLEANUP),
        "update-in-maintenance": in_maintenance_mode(*PACKAGE_UPDATE, CLEANUP),
        "host-shutdown": (Disturb("systemctl --no-block poweroff", 30), Sleep(3)),
        "power-cut": (CutPower(), Sleep(3)),
        "gateway-restart": (StopNode(GATEWAY), Observe(), StartNode(GATEWAY)),
        "gateway-power-cut": (CutPower(node=GATEWAY),),
        "disable": pcs(f"resource disable {carrier}", f"resource enable {carrier}"),
        "node-maintenance": (
            *pcs(f"node maintenance {HOME}"),
            Kill(monitored=False),
            Run("crm_resource --refresh --resource app"),
            *pcs(f"node unmaintenance {HOME}"),
        ),
    }


REMOTE_STEPS: dict[str, tuple[Step, ...]] = {
    "update-while-unmanaged": (
        *pcs(f"resource unmanage {HOME}"),
        *PACKAGE_UPDATE,
        CLEANUP,
        *pcs(f"resource manage {HOME}"),
    ),
    "update-in-node-maintenance": (
        *pcs(f"node maintenance {HOME}"),
        *PACKAGE_UPDATE,
        CLEANUP,
        *pcs(f"node unmaintenance {HOME}"),
    ),
    "stop-after-members-in-maintenance": in_maintenance_mode(
        Procedure.STOP, StopNode(), Observe(), StartNode(), Procedure.START
    ),
    "power-cut-while-cluster-is-stopped": (Procedure.STOP, CutPower(), Procedure.START, Sleep(DETECTION_S)),
    "power-cut-in-maintenance": in_maintenance_mode(CutPower(), Sleep(DETECTION_S), Observe()),
    "return-after-fencing": (*pcs(f"stonith fence {HOME}"), StartNode(), CLEANUP),
    "daemon-stop": (StopNode(), Observe(), StartNode(), CLEANUP),
    "isolation": (Disturb("ip link set ring0 down", 30),),
    "short-interruption": (Disturb("ip link set ring0 down; sleep 2; ip link set ring0 up", DETECTION_S),),
}
#: pacemaker-remoted 2.1.5 exits without waiting for its resources to move, and is fenced. Later releases wait.
GRACEFUL = ("daemon-restart", "daemon-stop", "update-in-maintenance", "update-in-node-maintenance")


def scenarios() -> list[Scenario]:
    steps = {Kind.REMOTE: shared_steps(HOME) | REMOTE_STEPS, Kind.GUEST: shared_steps(MACHINE)}
    return [
        replace(named(f"{kind}/{name}", Configure((APP,)), *rest), kind=kind, forbids_fencing=name in GRACEFUL)
        for kind in steps
        for name, rest in steps[kind].items()
    ]
