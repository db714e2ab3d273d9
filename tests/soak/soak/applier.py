"""Applies an unchanged desired-state file at a fixed interval, as cron would, and checks that this changes nothing."""

import json
import random
import subprocess
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from typing import NamedTuple, Self

from harness.polling import poll

from .cluster import SoakCluster, service_of

FILE = "/etc/soak/cluster.rota"
SECRETS = "/etc/soak/secrets"
INTERVAL_S = 5
APPLY_TIMEOUT_S = 60


class Apply(NamedTuple):
    started: float
    member: str
    #: The command's JSON output, or the reason why it failed.
    result: Future[bytes]

    def has_succeeded(self) -> bool:
        return self.result.done() and not self.result.exception()


class Applier:
    """Runs during a `with` block. An apply that hangs does not delay the next one."""

    def __init__(self, cluster: SoakCluster, seed: int) -> None:
        self._cluster, self._rng = cluster, random.Random(f"{seed}/applies")
        self._unchecked: list[Apply] = []
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self.attempted = self.succeeded = 0

    def install(self) -> None:
        """Copies the configuration to a file on every member, and makes that file its owner."""
        cluster = self._cluster
        # The export omits what operators set. With the default values declared, each intervention contradicts the file.
        resources = ["database-clone", "web", *map(service_of, cluster.hosts())]
        lines = [cluster.command("rota config --output-format cmd"), "rota property set maintenance-mode=false"]
        lines += [f"rota node attribute {host} standby=off" for host in cluster.hosts()]
        lines += [f"rota resource meta {resource} target-role=Started" for resource in resources]
        for member in cluster.member_hosts:
            cluster.lab.write(member, FILE, "\n".join(lines) + "\n")
            for host in cluster.hosts():
                cluster.lab.write(member, f"{SECRETS}/fence_{host}_password", "password")
        self._apply(cluster.member_hosts[0])
        cluster.wait_healthy()

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self._thread.join()

    def _run(self) -> None:
        with ThreadPoolExecutor(APPLY_TIMEOUT_S // INTERVAL_S + 1) as pool:
            while not self._stopping.wait(INTERVAL_S):
                member = self._rng.choice(self._cluster.member_hosts)
                self._unchecked.append(Apply(time.monotonic(), member, pool.submit(self._apply, member)))

    def _apply(self, member: str) -> bytes:
        command = f"rota config apply {FILE} --prune --secrets {SECRETS} --output-format json"
        return self._cluster.lab.run(member, self._cluster.words(command), timeout=APPLY_TIMEOUT_S)

    def _since(self, start: float) -> list[Apply]:
        return [apply for apply in self._unchecked if apply.started > start]

    def wait_for_success(self, since: float) -> None:
        """Waits for a successful apply that began after a time of `time.monotonic`."""
        if not poll(lambda: any(apply.has_succeeded() for apply in self._since(since)), 2 * APPLY_TIMEOUT_S, 0.2):
            raise AssertionError(f"no apply succeeded within {2 * APPLY_TIMEOUT_S} s")

    def check(self) -> None:
        """In a healthy cluster, checks that the next apply succeeds, and that no apply so far has changed anything."""
        now = time.monotonic()
        if not poll(lambda: self._since(now), APPLY_TIMEOUT_S, 0.2):
            raise RuntimeError("the scheduled applies have ended")
        latest = self._since(now)[0]
        if error := latest.result.exception():
            raise AssertionError(f"an apply failed in a healthy cluster: {error}")
        while self._unchecked and self._unchecked[0].started <= latest.started:
            self._check_result(self._unchecked.pop(0))

    def _check_result(self, apply: Apply) -> None:
        self.attempted += 1
        try:
            report = json.loads(apply.result.result())
        except (RuntimeError, subprocess.TimeoutExpired):
            # A fault may fail an apply. The checks of stops, changes and interventions cover its effects.
            return
        self.succeeded += 1
        if report["changed"] or report["differences"]:
            raise AssertionError(f"an apply of the unchanged file on {apply.member} made a change: {report}")
