"""The named scenarios, the quick subset, and the deliberate differences."""

from dataclasses import replace

from . import disturbances, generate, node_kinds, pairs
from .judge import Difference, Harm
from .scenario import (
    ADMIN,
    HOME,
    SPARE,
    VIRTUAL_IP,
    Clone,
    Configure,
    CutPower,
    Fault,
    Hold,
    Kill,
    Observe,
    Primitive,
    RemoveAgent,
    Repair,
    Run,
    Scenario,
    Sleep,
    Step,
    StopNode,
    Uninstall,
    named,
)


def commands(name: str, *lines: str) -> Scenario:
    return named(f"pcs/{name}", Configure((APP, OTHER)), *(Run(f"pcs {line}") for line in lines))


def prefers(resource: str, node: str, more: str = "") -> str:
    return f"rsc_location rsc={resource} node={node} score=1000 {more}".strip()


APP = Primitive("app", "service=app")
OTHER = Primitive("other", "service=other")
BY_ID = Primitive("app", "service=app lookup=id")
ROLE_MONITORS = ("monitor interval=1s role=Promoted", "monitor interval=2s role=Unpromoted")
VIP = Primitive(
    "vip",
    f"ip={VIRTUAL_IP} cidr_netmask=24 nic=ring0",
    operations=("monitor interval=10s",),
    agent="ocf:heartbeat:IPaddr2",
)
UPGRADE_BY_HAND: tuple[Step, ...] = (
    Run("crm_attribute --name maintenance-mode --update true"),
    Kill(monitored=False),
    Uninstall("1"),
    Run("crm_resource --resource app --set-parameter version --parameter-value 2"),
    Run("crm_resource --refresh --resource app"),
    Run("crm_attribute --name maintenance-mode --update false"),
    Run("crm_resource --cleanup"),
)


def failed_demote(cause: str, on_fail: str, *injection: Step) -> Scenario:
    """Only the promoted role's monitor has `on-fail`. The demote inherits it."""
    monitors = (f"{ROLE_MONITORS[0]} on-fail={on_fail}", ROLE_MONITORS[1])
    clone = Clone(replace(APP, operations=monitors), meta="promotable=true")
    steps = (Configure((clone, OTHER)), *injection, Run("crm_resource --cleanup"))
    return replace(named(f"{cause}/on-fail={on_fail}", *steps, max_active=3), forbids_recovery=True)


FAILED_SWITCHOVER: tuple[Step, ...] = (Fault("demote", "1"), Run(f"pcs resource ban app-clone {HOME} --promoted"))

NAMED = (
    *(failed_demote("dead-primary", on_fail, Kill(), Observe()) for on_fail in ("standby", "stop")),
    *(failed_demote("failed-switchover", on_fail, *FAILED_SWITCHOVER) for on_fail in ("standby", "stop")),
    named(
        "typo-in-virtual-ip",
        Configure((VIP,)),
        Run("pcs resource update vip iflabel=internal_api"),
        Run("pcs resource update vip iflabel=api"),
    ),
    named("old-definition", Configure((Primitive("app", "service=app version=1"),)), *UPGRADE_BY_HAND),
    named(
        "old-definition-without-fencing",
        Configure((Primitive("app", "service=app version=1"),), properties="stonith-enabled=false"),
        *UPGRADE_BY_HAND,
    ),
    named(
        "handover",
        Configure((APP, OTHER), (prefers("other", SPARE),)),
        Hold("stop", Run("pcs resource update app service=third")),
        Run("pcs resource update other service=app; sleep 3"),
    ),
    named(
        "swap-parameters",
        Configure((APP, OTHER), (prefers("other", SPARE),)),
        Hold("stop", Configure((replace(APP, id="other"), replace(OTHER, id="app")), (prefers("other", SPARE),))),
        Sleep(3),
    ),
    named(
        "rename-with-failed-stop",
        Configure((BY_ID,)),
        Fault("stop", "1"),
        Configure((replace(BY_ID, id="renamed"),), (prefers("renamed", ADMIN),)),
        offline=(SPARE,),
    ),
    named(
        "rename-with-exclusive-discovery",
        Configure((APP,), (prefers("app", HOME, "resource-discovery=exclusive"),)),
        Hold(
            "stop",
            Configure((replace(APP, id="renamed"),), (prefers("renamed", SPARE, "resource-discovery=exclusive"),)),
        ),
        Sleep(3),
    ),
    named(
        "rename-in-node-maintenance",
        Configure((BY_ID,)),
        Run(f"pcs node maintenance {HOME}"),
        Run("""cibadmin -Q -o resources | sed 's/id="app"/id="renamed"/' | cibadmin -R -o resources -p"""),
        Run(f"pcs node unmaintenance {HOME}"),
    ),
    named(
        "crash-while-orphan-stops",
        Configure((APP, OTHER)),
        Run("crm_resource --refresh"),
        Hold("stop", Configure((APP,)), "other"),
        Kill(),
        Sleep(3),
        Observe(settle=False),
    ),
    named(
        "ignored-stop-by-default",
        Configure((replace(APP, operations=("monitor interval=1s", "stop")),), op_defaults="on-fail=ignore"),
        Fault("stop", "1"),
        Run(f"pcs resource ban app {HOME}"),
    ),
    *(
        named(
            f"requires-{value}-with-dead-bmc",
            Configure((replace(APP, meta=f"requires={value}"), OTHER)),
            CutPower(with_bmc=True),
        )
        for value in ("quorum", "nothing")
    ),
    named(
        "clone-max-on-primitive",
        Configure(
            (Clone(replace(APP, meta="clone-max=2", operations=ROLE_MONITORS), "promotable=true"), OTHER),
            ("rsc_order first=app-clone first-action=promote then=other then-action=start",),
        ),
        max_active=3,
    ),
    named(
        "unique-clone-becomes-anonymous",
        Configure((Clone(APP, "globally-unique=true clone-max=2"),)),
        Configure((Clone(APP),)),
        max_active=3,
    ),
    named("container-attribute", Configure((OTHER, replace(APP, meta="container=other")))),
    named(
        "refresh-where-agent-is-missing",
        RemoveAgent(),
        Configure((APP,)),
        *[Run(f"crm_resource --refresh --resource app --node {HOME}")] * 2,
    ),
    named(
        "agent-removed-while-active",
        Configure((APP,)),
        RemoveAgent(),
        Sleep(3),
        Observe(),
        Repair(),
        Run("crm_resource --cleanup"),
    ),
    named(
        "power-cut",
        Configure((Clone(replace(APP, operations=ROLE_MONITORS), "promotable=true"), OTHER)),
        CutPower(),
        max_active=3,
    ),
    named("node-shutdown", Configure((APP, OTHER)), StopNode()),
    commands("move", "resource defaults update resource-stickiness=1000", f"resource move app {ADMIN}"),
    commands("meta", "resource meta app target-role=Stopped", "resource meta app target-role="),
    commands("op", "resource op add app monitor interval=3s OCF_CHECK_LEVEL=10", "resource op remove app-op-0"),
    commands("safe-disable", "resource safe-disable app"),
    commands("order", "constraint order other then app", "resource disable other", "constraint order remove app"),
    commands("ticket", "constraint ticket add site app loss-policy=stop", "constraint ticket remove site app"),
    commands("attribute", "constraint location app rule score=1000 rack eq a", f"node attribute {ADMIN} rack=a"),
    commands(
        "utilization",
        f"node utilization {ADMIN} cpu=1",
        "resource utilization app cpu=1",
        "property set placement-strategy=balanced",
    ),
    commands("tag", "tag create both app other", "resource disable both"),
)

#: One scenario of each shape, one with blips, and one pair.
QUICK = (
    "clone/disable/healthy/on-fail=restart/idle",
    "disturbance/brief/3-members/1-link",
    "group/move/healthy/on-fail=block/idle",
    "migratable/recreate/start-rc8/on-fail=standby/idle",
    "pair/power/power-cut/active-node1",
    "primitive/move/stop-slow/on-fail=stop/busy",
    "promotable/disable/stop-rc3/on-fail=demote/idle",
    "systemd/restart/stop-rc1/requires=quorum/busy",
)

DELIBERATE = (
    Difference(
        "a node that boots alone waits if it lacks committed changes",
        (Harm.LEFT_DOWN, Harm.STUCK),
        ("pair/tie-breaker/cold-start/outdated",),
    ),
    Difference(
        "A promotion deletes the permanent promotion scores of offline nodes",
        (Harm.LEFT_DOWN,),
        ("pair/power/power-cut/each-in-turn-with-static-score",),
    ),
    Difference(
        "The deletion counts as a change when",
        (Harm.NOT_WRITTEN,),
        ("pair/unfenced/attribute/isolation/idle-node1",),
    ),
    Difference(
        "`multiple-active=stop_only` adds a fail count on each node, and the resource stays stopped",
        (Harm.LEFT_DOWN,),
        (
            "guest/systemd/recreate/stop-hanging/multiple-active=stop_only/node-down",
            "remote/primitive/fence/start-rc191/multiple-active=stop_only/busy",
        ),
    ),
    Difference(
        "When a remote or guest node shuts down, Rota moves its resources away first",
        (Harm.RESTARTED,),
        ("*/host-shutdown", "remote/daemon-stop"),
    ),
    Difference(
        "After a failed `migrate_to`, Rota probes the target",
        (Harm.RESTARTED,),
        ("migratable/colocate/migrate_to-hanging/multiple-active=block/busy",),
    ),
    Difference(
        "`resource delete` needs `--force` for a blocked resource",
        (Harm.COMMAND_FAILED, Harm.LEFT_DOWN),
        ("*clone/recreate/monitor-rc6/on-fail=block/idle",),
    ),
    Difference(
        "`resource restart` is refused for a blocked resource",
        (Harm.COMMAND_FAILED,),
        ("migratable/restart/monitor-rc191/on-fail=block/node-down",),
    ),
    # Pacemaker has no restart here, or has more instances, only because it runs the service twice.
    Difference(
        "A resource does not start while a deleted or changed resource may still run",
        (Harm.RESTARTED,),
        ("swap-parameters", "rename-with-exclusive-discovery"),
    ),
    Difference("defaults does not affect stops", (Harm.FENCED, Harm.LEFT_DOWN), ("ignored-stop-by-default",)),
    Difference("Pacemaker starts the service a second time", (Harm.LEFT_DOWN,), ("rename-in-node-maintenance",)),
    Difference(
        "When a parameter is corrected, Rota retries a failed start at once",
        (Harm.RESTARTED,),
        ("*group/typo/start-rc9/multiple-active=stop_start/busy",),
    ),
    Difference(
        "After an instance fails to promote, Rota prefers the other instances until the failure is cleared",
        (Harm.RESTARTED,),
        ("*promotable/reshape/promote-rc9/on-fail=demote/node-down",),
    ),
    Difference("`rota` has changed parameters [validated]", (Harm.COMMAND_FAILED,), ("*/typo/*",), "port=8o"),
    Difference(
        "`rota` has changed parameters [validated]",
        (Harm.COMMAND_FAILED,),
        ("typo-in-virtual-ip",),
        "iflabel=internal_api",
    ),
    # Rota stops the dependent before the stop that fails. On Pacemaker it ends with the fenced node, which is no stop.
    Difference(
        "A deleted resource [keeps its ordering and the options of its stop]",
        (Harm.RESTARTED,),
        ("group/rename/stop-rc2/on-fail=stop/idle",),
        "front 2 times",
    ),
)


def all_scenarios() -> list[Scenario]:
    generated = [generate.build(case, kind) for kind, cases in generate.cases_by_kind().items() for case in cases]
    return [*NAMED, *node_kinds.scenarios(), *disturbances.scenarios(), *pairs.scenarios(), *generated]
