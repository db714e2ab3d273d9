"""Distributes scenarios over clusters, and reuses each cluster for as long as it can be reset."""

import shutil
import subprocess
import threading
import traceback
from collections import deque
from collections.abc import Iterator
from pathlib import Path
from queue import SimpleQueue

from .clusters import Cluster, LabError
from .execution import Execution
from .outcome import Outcome
from .pair_execution import PairExecution
from .scenario import ADMIN, Procedure, Scenario
from .services import EVENTS

#: A scenario with its outcome, or with the reason why it has none.
Result = tuple[Scenario, Outcome | str]


class Worker:
    def __init__(self, stack: type[Cluster], logs: Path) -> None:
        self.stack, self.logs = stack, logs
        self.cluster: Cluster | None = None
        self.previous = ""

    def discard_cluster(self) -> None:
        if self.cluster:
            self.cluster.shut_down()
            self.cluster = None

    def prepare_cluster(self, scenario: Scenario) -> Cluster:
        if self.cluster and self.cluster.layout != scenario.layout():
            self.discard_cluster()
        if self.cluster:
            try:
                self.cluster.reset(scenario.offline)
                return self.cluster
            except LabError as error:
                print(f"replacing the cluster after {self.previous}: {error}", flush=True)
                self.discard_cluster()
        self.cluster = self.stack(scenario.layout())
        self.cluster.form()
        self.cluster.reset(scenario.offline)
        return self.cluster

    def run(self, scenario: Scenario) -> Outcome:
        cluster = self.prepare_cluster(scenario)
        self.previous = scenario.name
        stem = self.logs / f"{scenario.name.replace('/', ',')}.{cluster.name}"
        if scenario.pair:
            return self.run_on_pair(cluster, scenario, stem)
        try:
            return Execution(cluster).run(scenario)
        finally:
            shutil.copy(EVENTS, f"{stem}.events")
            began = EVENTS.read_text().partition(" ")[0]
            journal = cluster.run(f"journalctl --output short-unix --since @{began}", ADMIN, check=False)
            Path(f"{stem}.journal").write_text(journal)
            if Procedure.REMOVE in scenario.steps or Procedure.DESTROY in scenario.steps:
                self.discard_cluster()

    def run_on_pair(self, cluster: Cluster, scenario: Scenario, stem: Path) -> Outcome:
        """A pair remembers which node continued alone, so it is not reused."""
        try:
            return PairExecution(cluster).run(scenario)
        finally:
            shutil.copy(EVENTS, f"{stem}.events")
            for node in cluster.hosts:
                # The host may be off.
                directory = f"{cluster.lab.files}/{node}/disk/var/log/journal"
                with Path(f"{stem}.{node}.journal").open("w") as file:
                    subprocess.run(["journalctl", "-D", directory, "-o", "short-unix"], stdout=file, stderr=file)
            self.discard_cluster()

    def drain(self, pending: deque[Scenario], results: SimpleQueue[Result]) -> None:
        while True:
            try:
                scenario = pending.popleft()
            except IndexError:
                self.discard_cluster()
                return
            try:
                results.put((scenario, self.run(scenario)))
            except Exception as error:
                results.put((scenario, str(error) if isinstance(error, LabError) else traceback.format_exc()))
                self.discard_cluster()


def run_all(stack: type[Cluster], scenarios: list[Scenario], jobs: int, logs: Path) -> Iterator[Result]:
    """Yields a result for each scenario as it finishes. The labs end with this process, even if it is killed."""
    pending = deque(sorted(scenarios, key=lambda scenario: (str(scenario.layout()), scenario.offline)))
    results: SimpleQueue[Result] = SimpleQueue()
    workers = [Worker(stack, logs) for _ in range(jobs)]
    threads = [threading.Thread(target=worker.drain, args=(pending, results), daemon=True) for worker in workers]
    for thread in threads:
        thread.start()
    for _ in scenarios:
        yield results.get()
    for thread in threads:
        thread.join()
