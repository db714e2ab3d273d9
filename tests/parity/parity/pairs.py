"""The scenarios for two nodes. Each runs a promotable service, "app", and a plain one, "other"."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import product

from .scenario import (
    PAIR,
    TIE_BREAKER,
    Await,
    Boot,
    Clone,
    Configure,
    CutPower,
    Heal,
    Isolate,
    KillDaemon,
    LoseBmc,
    Pair,
    Primitive,
    RequireActive,
    Run,
    Scenario,
    Sleep,
    Split,
    Step,
    StopNode,
    WriteAttribute,
)

Steps = tuple[Step, ...]

#: Without other settings, Rota's fence races and qdevice both favour FIRST.
FIRST, SECOND = PAIR
KINDS = {
    "power": Pair(),
    "dead-bmc": Pair(),
    "tie-breaker": Pair(has_tie_breaker=True),
    "unfenced": Pair(has_fencing=False),
}
POWER_OFF_SECONDS = (0, 6, 12)

#: The timeout is the default of pcs, and shorter than a node may wait for fencing. One failure stops the instance.
MONITORS = ("monitor interval=2s role=Promoted timeout=20s", "monitor interval=3s role=Unpromoted timeout=20s")
APP = Clone(Primitive("app", "service=app", "migration-threshold=1", MONITORS), "promotable=true")
OTHER = Primitive("other", "service=other", "resource-stickiness=100 priority=1", ("monitor interval=3s",))

#: Where neither stack need recover: longer than the detection time and both turns of a fence race, or `dc-deadtime`.
UNFENCEABLE, ALONE = Await(50), Await(35)
RETURN: Steps = (Heal(), Boot(), Await())


def peer_of(node: str) -> str:
    return SECOND if node == FIRST else FIRST


def scenario(name: str, active: str, *steps: Step, properties: str = "") -> Scenario:
    """The services start on `active`. They then have no preference, so a node's return moves nothing."""
    configure = Configure((APP, OTHER), properties=properties)
    placement = (f"rsc_location rsc={it} node={active} score=1000" for it in ("other", "app-clone role=Promoted"))
    start = (replace(configure, constraints=tuple(placement)), Await(), configure, Await(), RequireActive(active))
    return Scenario(f"pair/{name}", (*start, *steps), max_active=2, members=2, pair=KINDS[name.partition("/")[0]])


def faults(node: str) -> dict[str, Steps]:
    return {
        "power-cut": (CutPower(node=node),),
        "hang": (Isolate(node, hangs=True),),
        "isolation": (Isolate(node),),
        "stop": (StopNode(node),),
        # Longer than either stack's detection time.
        "daemon-crash": (KillDaemon(node, restarts=True), Sleep(12)),
        "daemon-loss": (KillDaemon(node, restarts=False),),
    }


def loss(kind: str, fault: str, role: str, node: str) -> Scenario:
    """The active or the idle node fails, and returns."""
    active = node if role == "active" else peer_of(node)
    return scenario(f"{kind}/{fault}/{role}-{node}", active, *faults(node)[fault], Await(), *RETURN)


def attribute(kind: str, fault: str, node: str) -> Scenario:
    """The idle node fails, and the agent on the active node records that."""
    steps = (*faults(node)[fault], WriteAttribute(peer_of(node)), Await(), *RETURN)
    return scenario(f"{kind}/attribute/{fault}/idle-{node}", peer_of(node), *steps)


def each_in_turn(kind: str, renews_score: bool = True) -> Scenario:
    """The survivor fails after its peer has returned. Agents renew their promotion score then; operators do not."""
    renewal: Steps = (Run(f"crm_attribute --node {SECOND} --name master-app --update 100"), Await()) * renews_score
    steps = (CutPower(node=SECOND), Await(), *RETURN, *renewal, CutPower(node=FIRST), Await())
    return scenario(f"{kind}/power-cut/each-in-turn" + "-with-static-score" * (not renews_score), SECOND, *steps)


def cold_start(kind: str, cause: str, wait: Await, *then: Step) -> Scenario:
    """Both nodes go down, and SECOND boots alone. It is outdated if FIRST has continued without it."""
    first_off, second_off = (CutPower(node=node) for node in PAIR)
    causes: dict[str, Steps] = {
        "blackout": (first_off, second_off),
        "shutdown": (StopNode(FIRST), first_off, StopNode(SECOND), second_off),
        "survivor": (first_off, Await(), second_off),
        "outdated": (second_off, Await(), first_off),
    }
    return scenario(f"{kind}/cold-start/{cause}", FIRST, *causes[cause], Boot((SECOND,)), wait, *then, *RETURN)


def race(name: str, active: str, survivors: tuple[str, ...], *steps: Step, properties: str = "") -> Scenario:
    return replace(scenario(name, active, *steps, properties=properties), survivors=survivors)


def favour(node: str) -> Steps:
    return Run(f"crm_resource --resource fence-{node} --set-parameter pcmk_delay_base --parameter-value 5s"), Await()


def confirm(node: str) -> Steps:
    return Run(f"pcs stonith confirm {node} --force"), Await()


def power_races() -> Iterator[Scenario]:
    for seconds in POWER_OFF_SECONDS:
        name, split = f"power/race/bmc-{seconds}s", (Split(), Await())
        races = [race(f"{name}/no-preference", SECOND, PAIR, *split)]
        for node in PAIR:
            races += [
                race(f"{name}/delay-base-{node}", node, (node,), *favour(node), *split),
                race(f"{name}/priority-{node}", node, (node,), *split, properties="priority-fencing-delay=10s"),
            ]
        yield from (replace(one, pair=Pair(power_off_s=seconds)) for one in races)


def with_power_fencing() -> Iterator[Scenario]:
    # Each fault hits each role once, and each node once.
    for number, fault in enumerate(faults(FIRST)):
        yield loss("power", fault, "active", PAIR[number % 2])
        yield loss("power", fault, "idle", peer_of(PAIR[number % 2]))
    yield race("power/split/heals", FIRST, PAIR, Split(), Await(), *RETURN)
    yield scenario("power/split/loser-boots", SECOND, *favour(SECOND), Split(), Await(), Boot(), UNFENCEABLE, *RETURN)
    yield each_in_turn("power")
    yield each_in_turn("power", renews_score=False)
    yield attribute("power", "hang", FIRST)
    yield cold_start("power", "blackout", ALONE, Run("pcs quorum unblock --force"), Await())
    yield cold_start("power", "survivor", ALONE)
    yield from power_races()


def total_loss(node: str) -> Steps:
    """The host loses power together with its BMC."""
    return LoseBmc(node), CutPower(node=node)


def attribute_with_dead_bmc(kind: str, node: str) -> Scenario:
    steps = (*total_loss(node), WriteAttribute(peer_of(node)), UNFENCEABLE, *confirm(node), *RETURN)
    return scenario(f"{kind}/attribute/power-cut/idle-{node}", peer_of(node), *steps)


def one_sided_race(kind: str, node: str) -> Scenario:
    """The BMC of `node` is dead, so only that node can fence."""
    return race(f"{kind}/split/only-{node}-can-fence", node, (node,), LoseBmc(node), Split(), Await(120), *RETURN)


def with_dead_bmc() -> Iterator[Scenario]:
    for role, node in [*product(["active"], PAIR), ("idle", FIRST)]:
        steps = (*total_loss(node), UNFENCEABLE, *confirm(node), *RETURN)
        yield scenario(f"dead-bmc/power-cut/{role}-{node}", node if role == "active" else peer_of(node), *steps)
    for node in PAIR:
        yield attribute_with_dead_bmc("dead-bmc", node)
        yield one_sided_race("dead-bmc", node)
    yield scenario("dead-bmc/power-cut/returns-unconfirmed", FIRST, *total_loss(SECOND), UNFENCEABLE, *RETURN)
    yield scenario("dead-bmc/stop/active-node1", FIRST, StopNode(FIRST), *total_loss(FIRST), Await(), *RETURN)


def with_tie_breaker() -> Iterator[Scenario]:
    kind = "tie-breaker"
    yield loss(kind, "power-cut", "active", FIRST)
    yield loss(kind, "hang", "active", SECOND)
    yield loss(kind, "isolation", "active", FIRST)
    yield loss(kind, "isolation", "idle", SECOND)
    yield loss(kind, "stop", "active", FIRST)
    yield loss(kind, "daemon-loss", "idle", FIRST)
    yield race(f"{kind}/split/heals", FIRST, PAIR, Split(), Await(), *RETURN)
    yield one_sided_race(kind, SECOND)
    yield each_in_turn(kind)
    yield attribute_with_dead_bmc(kind, FIRST)
    yield scenario(f"{kind}/power-cut/tie-breaker", SECOND, CutPower(node=TIE_BREAKER), Sleep(30), Await())
    for cause in "blackout", "shutdown", "outdated":
        yield cold_start(kind, cause, Await())


def without_fencing() -> Iterator[Scenario]:
    kind = "unfenced"
    yield loss(kind, "power-cut", "active", FIRST)
    yield loss(kind, "power-cut", "idle", SECOND)
    yield loss(kind, "hang", "active", SECOND)
    yield loss(kind, "isolation", "idle", FIRST)
    yield loss(kind, "stop", "active", SECOND)
    yield loss(kind, "daemon-crash", "active", FIRST)
    yield scenario(f"{kind}/split/heals", FIRST, Split(), Await(), *RETURN)
    yield each_in_turn(kind)
    yield attribute(kind, "power-cut", FIRST)
    yield attribute(kind, "isolation", FIRST)
    yield cold_start(kind, "survivor", ALONE)


def scenarios() -> list[Scenario]:
    return [*with_power_fencing(), *with_dead_bmc(), *with_tie_breaker(), *without_fencing()]
