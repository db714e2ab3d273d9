"""Derives an outcome's figures from observations, and decides whether Rota did worse than Pacemaker."""

from collections import Counter
from collections.abc import Iterator
from enum import StrEnum
from fnmatch import fnmatchcase
from typing import NamedTuple
from xml.etree.ElementTree import Element

from .outcome import Checkpoint, Outcome
from .scenario import MACHINE, PAIR, Scenario
from .services import Event, Instance


class Harm(StrEnum):
    TOO_MANY = "too many instances"
    FENCED = "fenced"
    STOPPED = "stopped"
    RESTARTED = "restarted"
    LEFT_DOWN = "left down"
    LEFT_RUNNING = "left running"
    MISREPORTED = "wrong status"
    STUCK = "never idle"
    COMMAND_FAILED = "command failed"
    NOT_WRITTEN = "attribute not written"
    WRONG_SURVIVORS = "wrong survivors"


class Finding(NamedTuple):
    harm: Harm
    detail: str


class Difference(NamedTuple):
    """Exempts some kinds of harm in some scenarios. `statement` quotes docs/contributing/scheduler.md."""

    statement: str
    harms: tuple[Harm, ...]
    patterns: tuple[str, ...]
    #: Limits the exemption to findings whose detail contains this text.
    detail: str = ""

    def covers(self, scenario: Scenario, finding: Finding) -> bool:
        is_listed = any(fnmatchcase(scenario.name, pattern) for pattern in self.patterns)
        return is_listed and finding.harm in self.harms and self.detail in finding.detail


def compare(scenario: Scenario, rota: Outcome, pacemaker: Outcome) -> Iterator[Finding]:
    for role, peak in rota.peaks.items():
        if peak > allowed_instances(scenario, role):
            yield Finding(Harm.TOO_MANY, f"{peak} of {role} (Pacemaker: {pacemaker.peaks.get(role, 1)})")
    if scenario.forbids_fencing and (MACHINE in rota.restarts or any(one.fenced for one in rota.checkpoints)):
        yield Finding(Harm.FENCED, "a healthy node")
    for checkpoint in rota.checkpoints:
        if checkpoint.disturbance and checkpoint.fenced:
            yield Finding(Harm.FENCED, f"{checkpoint.fenced} after {checkpoint.disturbance}")
        if checkpoint.stops:
            yield Finding(Harm.STOPPED, f"{checkpoint.stops} after {checkpoint.disturbance}")
    if scenario.pair:
        for number, checkpoint in enumerate(rota.checkpoints, 1):
            for harm, detail in check_pair(scenario, checkpoint):
                yield Finding(harm, f"{detail} at checkpoint {number}")
    shared = list(zip(rota.checkpoints, pacemaker.checkpoints, strict=False))
    for number, (ours, theirs) in enumerate(shared, 1):
        for harm, detail in compare_checkpoints(scenario, ours, theirs):
            yield Finding(harm, f"{detail} at checkpoint {number}")
    if len(rota.checkpoints) < len(pacemaker.checkpoints):
        yield Finding(Harm.LEFT_DOWN, f"the cluster after checkpoint {len(shared)}")
    # Totals are not comparable if Pacemaker lost its majority and so ran fewer steps.
    if len(rota.checkpoints) > len(pacemaker.checkpoints):
        return
    fenced_more = set(pacemaker.checkpoints[-1].fenced.split()) - set(rota.checkpoints[-1].fenced.split())
    for role, count in rota.restarts.items():
        # A restart is no worse than an outage or fencing.
        had_outage = any(count_roles(ours)[role] > count_roles(theirs)[role] for ours, theirs in shared)
        if count > pacemaker.restarts.get(role, 0) and not (had_outage or fenced_more):
            yield Finding(Harm.RESTARTED, f"{role} {count} times (Pacemaker: {pacemaker.restarts.get(role, 0)})")
    for position in sorted(set(rota.failed_steps) - set(pacemaker.failed_steps)):
        yield Finding(Harm.COMMAND_FAILED, str(scenario.steps[position]))


def allowed_instances(scenario: Scenario, role: str) -> int:
    return scenario.max_active if role == "app" else 1


def check_pair(scenario: Scenario, checkpoint: Checkpoint) -> Iterator[Finding]:
    """The rules that hold whatever Pacemaker does."""
    roles = count_roles(checkpoint)
    if not (checkpoint.split and scenario.pair and not scenario.pair.has_fencing):
        for role, count in roles.items():
            if count > allowed_instances(scenario, role):
                yield Finding(Harm.TOO_MANY, f"{count} of {role}")
    if checkpoint.split and scenario.survivors:
        survivors = sorted(set(PAIR) - set(checkpoint.fenced.split()))
        if len(survivors) != 1 or survivors[0] not in scenario.survivors:
            yield Finding(Harm.WRONG_SURVIVORS, " and ".join(survivors) or "none")
        elif missing := [role for role in ("app*", "other") if not roles[role]]:
            yield Finding(Harm.LEFT_DOWN, f"{', '.join(missing)} on the survivor")


def compare_checkpoints(scenario: Scenario, rota: Checkpoint, pacemaker: Checkpoint) -> Iterator[Finding]:
    must_stop = rota.stopped or scenario.forbids_recovery
    is_race = rota.split and scenario.survivors
    # These have stricter rules, which do not depend on Pacemaker.
    compares_fencing = not (rota.disturbance or is_race)
    differences = {
        Harm.FENCED: set(rota.fenced.split()) - set(pacemaker.fenced.split()) if compares_fencing else set(),
        Harm.LEFT_DOWN: set(count_roles(pacemaker) - count_roles(rota)),
        Harm.LEFT_RUNNING: set(count_roles(rota) - count_roles(pacemaker)) if must_stop else set(),
        # Where both are wrong, the scenario hides the truth, for example with a false exit code.
        Harm.MISREPORTED: set(rota.misreported.split()) - set(pacemaker.misreported.split()),
    }
    yield from (Finding(harm, ", ".join(sorted(names))) for harm, names in differences.items() if names)
    if rota.stuck and not pacemaker.stuck:
        yield Finding(Harm.STUCK, "the cluster")
    if pacemaker.written and not rota.written:
        yield Finding(Harm.NOT_WRITTEN, "by the monitor of app")


def recovery_times(rota: Outcome, pacemaker: Outcome) -> Iterator[str]:
    for ours, theirs in zip(rota.checkpoints, pacemaker.checkpoints, strict=False):
        if ours.recovery_s:
            yield f"{ours.disturbance}: recovered in {ours.recovery_s} s (Pacemaker: {theirs.recovery_s or '-'} s)"


def count_roles(checkpoint: Checkpoint) -> Counter[str]:
    active = [Instance.parse(word) for word in checkpoint.active.split()]
    return Counter([one.service for one in active] + [f"{one.service}*" for one in active if one.promoted])


def role_of(event: Event) -> str:
    return event.service + "*" * (event.kind in ("promoted", "demoted"))


def count_restarts(events: list[Event]) -> dict[str, int]:
    """Counts the stops that a start follows, and the demotions that a promotion follows."""
    interrupted, restarts = Counter[str](), Counter[str]()
    for event in events:
        role = role_of(event)
        if event.kind in ("stopped", "demoted"):
            interrupted[role] += 1
        elif event.kind in ("started", "promoted") and interrupted[role] > restarts[role]:
            restarts[role] += 1
    return dict(sorted(restarts.items()))


def find_peaks(events: list[Event]) -> dict[str, int]:
    activations = (event for event in events if event.kind in ("started", "promoted", "migrated"))
    counts = sorted((role_of(event), int(event.details[0])) for event in activations)
    return {role: count for role, count in counts if count > 1}


def find_misreported(status: Element, service_ids: dict[str, str], active: list[Instance]) -> list[str]:
    """Compares crm_mon's XML with the active instances. It makes no claim about failed ones or unclean nodes."""
    unclean = {node.get("name") for node in status.iterfind("nodes/node[@unclean='true']")}
    shown, failed = set(), set()
    for resource in status.iterfind("resources//resource"):
        name = resource.attrib["id"].partition(":")[0]
        if name not in service_ids:
            continue
        for node in resource.iterfind("node"):
            instance = Instance(service_ids[name], node.attrib["name"], resource.get("role") in ("Promoted", "Master"))
            shown.add(instance)
            if "true" in (resource.get("failed"), resource.get("failure_ignored")) or resource.get("pending"):
                failed.add((instance.service, instance.node))
    wrong = shown ^ set(active)
    return sorted({service for service, node, _ in wrong if node not in unclean and (service, node) not in failed})
