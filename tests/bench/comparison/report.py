"""Prints the results as Markdown tables."""

import statistics
from collections.abc import Callable, Iterator

from .measurement import Sizes
from .scenarios import SCENARIOS

#: The runs by column and scenario. A failed scenario has None; one that does not apply to the column is absent.
Results = dict[str, dict[str, list[dict[str, float]] | None]]

PHASES = {
    "detection": "Detection (ms)",
    "commits": "Commits (ms)",
    "bmc": "BMC (ms)",
    "agent": "Agent (ms)",
    "share": "Rota's own share (%)",
}
#: The scenario, and the figures of the large and of the small cluster.
GROWTH = {
    "Disable or enable: CPU with {large:,} resources to {small:,}": ("resources", "disable-large", "disable-small"),
    "Node attribute: CPU with {large:,} resources to {small:,}": ("resources", "attribute-large", "attribute-small"),
    "Power cut: outage with {remote_nodes:,} remote nodes to none": ("fleet", "outage", "none"),
}


def rounded(value: float) -> str:
    return f"{value:.0f}" if value >= 99.95 or value == 0 else f"{value:#.3g}"


class Report:
    def __init__(self, results: Results, sizes: Sizes) -> None:
        self._results = results
        self._sizes = {"small": sizes.resources[0], "large": sizes.resources[1], "remote_nodes": sizes.remote_nodes}

    def print(self) -> None:
        columns = list(self._results)
        self._table(
            f"Unless stated otherwise, medians, and lower is better. Ratios are relative to {columns[0]}.",
            ["Measurement", *columns, "Runs"],
            self._comparison(),
        )
        self._table(
            "The phases of Rota's failovers. Each is a median, so they may not add up to the median outage.",
            ["Event", "Column", "Outage (s)", *PHASES.values()],
            self._phases(),
        )
        self._table("Growth, as the ratio of two medians.", ["Measurement", "Column", "Ratio"], self._growth())
        self._table(
            "The median outage after a member's power cut, without waiting for fencing.",
            ["Column", "Ratio to keepalived-tuned"],
            self._against_keepalived(),
        )

    def _table(self, caption: str, header: list[str], rows: Iterator[list[str]]) -> None:
        if lines := ["| " + " | ".join([label.format(**self._sizes), *cells]) + " |" for label, *cells in rows]:
            print(caption, "", f"| {' | '.join(header)} |", "|---" * len(header) + "|", *lines, "", sep="\n")

    def _samples(self, column: str, scenario: str, figure: str) -> list[float]:
        return [run[figure] for run in self._results.get(column, {}).get(scenario) or [] if figure in run]

    def _value(
        self, column: str, scenario: str, figure: str, statistic: Callable[[list[float]], float] = statistics.median
    ) -> float | None:
        samples = self._samples(column, scenario, figure)
        return statistic(samples) if samples else None

    def _comparison(self) -> Iterator[list[str]]:
        for name, scenario in SCENARIOS.items():
            measured = [column for column, results in self._results.items() if name in results]
            for row in scenario.rows if measured else []:
                values = {column: self._value(column, name, row.figure, row.statistic) for column in self._results}
                first, cells = next(iter(values.values())), []
                for column, value in values.items():
                    if value is None:
                        cells.append("**failed**" if column in measured else "")
                    else:
                        cells.append(rounded(value) + (f" ({rounded(value / first)}×)" if cells and first else ""))
                counts = dict.fromkeys(str(len(self._samples(column, name, row.figure))) for column in measured)
                yield [row.label, *cells, " or ".join(counts)]

    def _phases(self) -> Iterator[list[str]]:
        for name, scenario in SCENARIOS.items():
            for column in self._results:
                if self._samples(column, name, "share"):
                    event = scenario.rows[-1].label.rpartition(": ")[0]
                    medians = (statistics.median(self._samples(column, name, key)) for key in ["outage", *PHASES])
                    yield [event, column, *map(rounded, medians)]

    def _growth(self) -> Iterator[list[str]]:
        for label, (scenario, large, small) in GROWTH.items():
            for column in self._results:
                if (after := self._value(column, scenario, large)) and (before := self._value(column, scenario, small)):
                    yield [label, column, f"{rounded(after / before)}×"]

    def _against_keepalived(self) -> Iterator[list[str]]:
        reference = self._value("keepalived-tuned", "power-cut", "outage")
        for column in self._results:
            if reference and column.endswith("-suspicion") and (outage := self._value(column, "power-cut", "outage")):
                yield [column, f"{rounded(outage / reference)}×"]
