"""Generates scenarios that cover every feasible pair of values of the dimensions."""

import zlib
from collections import Counter
from collections.abc import Iterator
from itertools import combinations, product
from typing import NamedTuple

from .scenario import (
    ADMIN,
    AGENT,
    HOME,
    NODES,
    SPARE,
    UNIT,
    Clone,
    Configure,
    Fault,
    Group,
    Hold,
    Kill,
    Kind,
    Observe,
    Primitive,
    RemoveAgent,
    Repair,
    Resource,
    Run,
    Scenario,
    StartByHand,
    Step,
)

SHAPES = ("primitive", "group", "clone", "promotable", "migratable", "systemd")
CLONES = ("clone", "promotable")
#: The commands of each action, with a checkpoint after each. "rename" and "by-hand" need other steps.
ACTIONS: dict[str, tuple[str, ...]] = {
    "disable": ("resource disable {top}", "resource enable {top}"),
    "ban": ("resource ban {top} {home}", "resource clear {top}"),
    "move": ("resource move-with-constraint {top} {admin}{role}", "constraint delete cli-prefer-{top}"),
    "restart": ("resource restart {top} --wait=20",),
    "cleanup": ("resource cleanup app", "resource refresh app"),
    "update": ("resource update app loglevel=debug", "resource update app port=81"),
    "unmanage": ("resource unmanage {top}", "resource manage {top}"),
    "standby": ("node standby {home}", "node unstandby {home}"),
    "recreate": ("resource delete app", "resource create app {definition}"),
    "reshape": ("resource {reshape[0]}", "resource {reshape[1]}"),
    "colocate": ("constraint colocation add {top} with other -INFINITY id=apart", "constraint delete apart"),
    "fence": ("stonith fence {home}",),
    "typo": ("resource update app port=8o", "resource update app port=81"),
    "rename": (),
    "by-hand": (),
}
RESHAPES = {
    "primitive": ("clone app", "unclone app"),
    "group": ("ungroup stack", "group add stack base app front"),
    "clone": ("unclone app", "clone app"),
    "promotable": ("unclone app", "promotable app"),
    "migratable": ("group add stack app", "group remove stack app"),
    "systemd": ("group add stack app", "group remove stack app"),
}
RELOCATING = ("ban", "move", "standby", "colocate")
RESTARTING = ("disable", "restart", "update", "recreate", "rename")
BEHAVIOURS = ("healthy", "slow", "hanging", "missing", *(f"rc{code}" for code in (*range(1, 10), 190, 191)))
OPTIONS = (
    *(f"on-fail={value}" for value in ("restart", "ignore", "block", "stop", "standby", "fence", "demote")),
    *(f"requires={value}" for value in ("quorum", "nothing")),
    *(f"multiple-active={value}" for value in ("stop_start", "stop_only", "stop_unexpected", "block")),
    "migration-threshold=1",
    "migration-threshold=2",
)
MOMENTS = ("idle", "busy", "node-down")
DIMENSIONS = {"shape": SHAPES, "action": tuple(ACTIONS), "behaviour": BEHAVIOURS, "option": OPTIONS, "moment": MOMENTS}

Pair = tuple[tuple[str, str], tuple[str, str]]


class Case(NamedTuple):
    """One value of each of the DIMENSIONS."""

    shape: str
    action: str
    behaviour: str
    option: str
    moment: str

    def pairs(self) -> set[Pair]:
        return set(combinations(zip(self._fields, self, strict=True), 2))

    def checksum(self) -> int:
        """A tie-break that, unlike `hash` and `random`, is the same in every Python process and version."""
        return zlib.crc32(" ".join(self).encode())


def is_feasible(case: Case) -> bool:
    # A unit has neither parameters nor OCF exit codes: it can only fail.
    has_ocf_code = case.behaviour.startswith("rc") and case.behaviour != "rc1"
    if case.shape == "systemd" and (has_ocf_code or case.action in ("update", "typo")):
        return False
    # A clone is already active on every node.
    if case.shape in CLONES and case.option.startswith("multiple-active"):
        return False
    if (case.shape, case.action) == ("clone", "move"):
        return False
    if case.option == "on-fail=demote" and case.shape != "promotable":
        return False
    return bool(faulty_operations(case))


def faulty_operations(case: Case) -> list[str]:
    """The operations that the case runs on HOME, and that can therefore show its behaviour."""
    if case.behaviour in ("healthy", "missing"):
        return [""]
    operations = []
    # A held start cannot have a short timeout, and the first monitor after it would race with the action.
    if case.moment != "busy" or case.behaviour != "hanging":
        operations.append("start")
    if case.moment != "busy" and case.shape != "systemd":
        operations.append("monitor")
    if case.shape == "promotable" and case.moment != "busy":
        operations.append("demote" if case.action in RELOCATING else "promote")
    if case.shape == "migratable" and case.action in RELOCATING:
        operations.append("migrate_to")
    elif case.action in RELOCATING + RESTARTING and (case.shape, case.action) != ("promotable", "move"):
        operations.append("stop")
    return operations


def feasible_cases() -> list[Case]:
    return sorted(filter(is_feasible, map(Case._make, product(*DIMENSIONS.values()))), key=Case.checksum)


def is_latin(case: Case) -> bool:
    """Whether the case lies on a Latin square, which pairs the three largest dimensions in the fewest cases."""
    return case.option == OPTIONS[(list(ACTIONS).index(case.action) + BEHAVIOURS.index(case.behaviour)) % len(OPTIONS)]


def select_cases() -> list[Case]:
    """For each pair that is not yet covered, picks the case that covers most other new pairs."""
    candidates: dict[Pair, list[Case]] = {}
    for case in feasible_cases():
        for pair in case.pairs():
            candidates.setdefault(pair, []).append(case)
    uncovered, selected = set(candidates), []

    def merit(case: Case) -> tuple[bool, int, bool]:
        # Fencing with a node down costs quorum, which ends the scenario early.
        may_fence = "fence" in case.action + case.option or faulty_operation(case) == "stop"
        return is_latin(case), len(case.pairs() & uncovered), not (may_fence and case.moment == "node-down")

    for pair in sorted(candidates, key=lambda pair: (len(candidates[pair]), pair)):
        if pair in uncovered:
            selected.append(max(candidates[pair], key=merit))
            uncovered -= selected[-1].pairs()
    return sorted(selected)


def cover_values(cases: list[Case], times: int) -> list[Case]:
    """A few of the cases, among which each value of each dimension occurs at least so many times."""
    missing = Counter({value: times for values in DIMENSIONS.values() for value in values})
    remaining, selected = sorted(cases, key=Case.checksum), []
    while +missing:
        selected.append(max(remaining, key=lambda case: sum(max(missing[value], 0) for value in case)))
        remaining.remove(selected[-1])
        missing.subtract(selected[-1])
    return sorted(selected)


def cases_by_kind() -> dict[Kind, list[Case]]:
    """Pairs each kind of node with every other value. The cases also run on a member, which tells causes apart."""
    cases = select_cases()
    remote = cover_values(cases, 2)
    return {Kind.MEMBER: cases, Kind.REMOTE: remote, Kind.GUEST: cover_values(list(set(cases) - set(remote)), 1)}


def faulty_operation(case: Case) -> str:
    # Few cases run the operations at the end of the list, so those get more weight.
    operations = [name for weight, name in enumerate(faulty_operations(case), 1) for _ in range(weight)]
    return operations[case.checksum() % len(operations)]


def operation_definitions(case: Case) -> Iterator[str]:
    faulty = faulty_operation(case)
    definitions = ["monitor interval=1s"]
    if case.shape == "promotable":
        definitions = ["monitor interval=1s role=Promoted", "monitor interval=2s role=Unpromoted"]
    if faulty not in ("", "monitor"):
        definitions.append(faulty)
    for definition in definitions:
        if case.option == "on-fail=demote":
            takes_option = definition == "promote" or "role=Promoted" in definition
        elif definition == "stop":
            takes_option = case.option in ("on-fail=block", "on-fail=fence")
        else:
            takes_option = case.option.startswith("on-fail")
        hangs = case.behaviour == "hanging" and definition.startswith(faulty)
        yield definition + f" {case.option}" * takes_option + " timeout=6s" * hangs


def configuration(case: Case, resource_id: str = "app") -> Configure:
    """The resource under test, and an unrelated one that shows collateral damage."""
    meta = [case.option] * (not case.option.startswith("on-fail")) + ["allow-migrate=true"] * (
        case.shape == "migratable"
    )
    agent, params = (UNIT, "") if case.shape == "systemd" else (AGENT, "service=app port=80")
    app = Primitive(resource_id, params, " ".join(meta), tuple(operation_definitions(case)), agent)
    base, front, other = (Primitive(id, f"service={id}", operations=()) for id in ("base", "front", "other"))
    shapes: dict[str, Resource] = {
        "group": Group("stack", (base, app, front)),
        "clone": Clone(app),
        "promotable": Clone(app, "promotable=true"),
    }
    properties = "start-failure-is-fatal=false" if case.option == "migration-threshold=2" else ""
    return Configure((shapes.get(case.shape, app), other), properties=properties)


def action_steps(case: Case) -> Iterator[Step]:
    if case.action == "rename":
        yield from (configuration(case, "renamed"), Observe())
    if case.action == "by-hand":
        yield from (Run("crm_attribute --name maintenance-mode --update true"), Observe(), Kill(monitored=False))
        if case.shape not in CLONES:
            yield StartByHand()
        yield from (Run("crm_resource --refresh --resource app"), Observe())
        yield from (Run("crm_attribute --name maintenance-mode --update false"), Observe())
    for template in ACTIONS[case.action]:
        command = template.format(
            top="app-clone" if case.shape in CLONES else "stack" if case.shape == "group" else "app",
            role=" --promoted" * (case.shape == "promotable"),
            definition=pcs_definition(case),
            reshape=RESHAPES[case.shape],
            home=HOME,
            admin=ADMIN,
        )
        yield from (Run(f"pcs {command}", waits=command.startswith(("resource restart", "resource delete"))), Observe())


def pcs_definition(case: Case) -> str:
    words = [UNIT if case.shape == "systemd" else f"{AGENT} service=app", "--no-default-ops"]
    words += [f"op {definition}" for definition in operation_definitions(case) if "=" in definition]
    if not case.option.startswith("on-fail"):
        words.append(f"meta {case.option}")
    endings = {"group": "--group stack", "migratable": "meta allow-migrate=true", "primitive": "", "systemd": ""}
    return " ".join([*words, endings.get(case.shape, case.shape)]).strip()


def steps(case: Case) -> Iterator[Step]:
    """Configures, injects the fault, acts, provokes the failure option, and finally repairs and cleans up."""
    operation = faulty_operation(case)
    fault = Fault(operation, case.behaviour.removeprefix("rc"))
    # A fault waits for the action if the action runs that operation. Otherwise it hits the initial start.
    is_early = case.moment == "busy" or (operation in ("start", "promote") and case.action not in RESTARTING)
    if case.behaviour == "missing":
        yield RemoveAgent()
    if operation and is_early:
        yield fault
    if case.moment == "busy":
        yield Hold("start", configuration(case))
    else:
        yield from (configuration(case), Observe())
    if operation and not is_early:
        yield fault
    if operation == "monitor":
        yield Observe()
    yield from action_steps(case)

    has_failed = operation in ("start", "monitor") and case.behaviour not in ("slow", "rc190")
    if case.option.startswith("multiple-active"):
        resource_id = "renamed" if case.action == "rename" else "app"
        yield from (StartByHand(), Run(f"crm_resource --refresh --resource {resource_id}"), Observe())
    elif case.option.startswith(("on-fail", "migration-threshold")) and not has_failed:
        yield from (Kill(), Observe())
    yield from (Repair(), Run("crm_resource --cleanup"), Observe())


def build(case: Case, kind: Kind = Kind.MEMBER) -> Scenario:
    behaviour = f"{faulty_operation(case)}-{case.behaviour}".lstrip("-")
    is_cloned = case.shape in CLONES or (case.shape, case.action) == ("primitive", "reshape")
    return Scenario(
        f"{kind}/" * (kind != Kind.MEMBER) + "/".join(case._replace(behaviour=behaviour)),
        tuple(steps(case)),
        max_active=len(NODES) if is_cloned else 1,
        offline=(SPARE,) if case.moment == "node-down" else (),
        kind=kind,
    )
