"""What a scenario did on one stack, and the files that store such outcomes."""

import json
from dataclasses import dataclass, field
from pathlib import Path

from .scenario import Scenario


@dataclass(frozen=True)
class Checkpoint:
    """Each text is a list of words, and each instance is SERVICE@NODE, with a star if it is promoted."""

    active: str = ""
    fenced: str = ""
    #: The services for which the status shows other instances than the active ones.
    misreported: str = ""
    #: Whether the cluster had a majority, but did not become idle.
    stuck: bool = False
    #: Whether the operator had stopped the whole cluster.
    stopped: bool = False
    #: The disturbance that the checkpoint follows. The target of a lasting one is left out of `fenced` and `stops`.
    disturbance: str = ""
    #: The instances that the cluster stopped since the previous disturbance.
    stops: str = ""
    #: How long the service took to start elsewhere after a lasting disturbance. It is reported, and not judged.
    recovery_s: float = field(default=0, compare=False)
    #: Whether the nodes of a pair could not reach each other because of a network fault or a hang.
    split: bool = False
    #: Whether an agent's attribute write has succeeded, and the cluster returns its value.
    written: bool = False


@dataclass(frozen=True)
class Outcome:
    #: They end early if the cluster lost its majority.
    checkpoints: tuple[Checkpoint, ...]
    #: How often the cluster restarted each SERVICE, or demoted and then promoted SERVICE*. Moves count too.
    restarts: dict[str, int]
    #: The most instances of each SERVICE or SERVICE* after the cluster activated one, where that is more than one.
    peaks: dict[str, int]
    #: The positions of the steps whose commands failed.
    failed_steps: list[int]


class Records:
    """A file with a JSON line for each scenario, keyed by the scenario's digest."""

    def __init__(self, path: Path) -> None:
        self.path = path
        lines = path.read_text().splitlines() if path.exists() else []
        self.rows = {row["digest"]: row for row in map(json.loads, lines)}

    def __contains__(self, scenario: Scenario) -> bool:
        return scenario.digest() in self.rows

    def __getitem__(self, scenario: Scenario) -> Outcome:
        row = self.rows[scenario.digest()]
        checkpoints = tuple(Checkpoint(**fields) for fields in row["checkpoints"])
        return Outcome(checkpoints, row.get("restarts", {}), row.get("peaks", {}), row.get("failed_steps", []))

    def __setitem__(self, scenario: Scenario, outcome: Outcome) -> None:
        self.rows[scenario.digest()] = {"name": scenario.name, "digest": scenario.digest(), **compact(outcome)}
        self.save()

    def stale_names(self, scenarios: list[Scenario]) -> list[str]:
        """The scenarios without a current record, and the records without a scenario."""
        current = {(scenario.name, scenario.digest()) for scenario in scenarios}
        return sorted({name for name, _ in current ^ {(row["name"], key) for key, row in self.rows.items()}})

    def retain(self, scenarios: list[Scenario]) -> None:
        self.rows = {key: self.rows[key] for key in map(Scenario.digest, scenarios) if key in self.rows}
        self.save()

    def save(self) -> None:
        temporary = self.path.with_suffix(".tmp")
        temporary.write_text(
            "".join(sorted(json.dumps(row, separators=(",", ":")) + "\n" for row in self.rows.values()))
        )
        temporary.replace(self.path)


def compact(item: Outcome | Checkpoint) -> dict[str, object]:
    fields = {name: value for name, value in vars(item).items() if value}
    if isinstance(item, Outcome):
        fields["checkpoints"] = [compact(checkpoint) for checkpoint in item.checkpoints]
    return fields
