"""A client that changes the configuration all the time, and the check that no acknowledged change is lost."""

import random
import subprocess
import threading
from collections import defaultdict
from typing import Self
from xml.etree import ElementTree

from harness.polling import wait_until

from .cluster import SoakCluster

PAUSE_S = 0.2
WRITE_TIMEOUT_S = 60
#: How long a healthy member may take to apply a change that another member has acknowledged.
CATCH_UP_S = 60
#: Older changes are deleted, or the growing configuration would look like a leak.
ROUNDS_KEPT = 3


class Writer:
    """Sets a new cluster property with each change, in one property set per round. Runs during a `with` block."""

    def __init__(self, cluster: SoakCluster, seed: int) -> None:
        self._cluster, self._rng = cluster, random.Random(seed)
        self._round = 0
        self._names_by_round: defaultdict[int, set[str]] = defaultdict(set)
        self._lock, self._stopping = threading.Lock(), threading.Event()
        self._thread = threading.Thread(target=self._run)
        self.attempted = self.acknowledged = 0

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self._thread.join()

    def _run(self) -> None:
        while not self._stopping.wait(PAUSE_S):
            self.attempted += 1
            number, name = self._round, f"change-{self.attempted}"
            command = f"crm_attribute --type crm_config --set-name soak-{number} --name {name} --update written"
            member = self._rng.choice(self._cluster.member_hosts)
            try:
                self._cluster.lab.run(member, self._cluster.tool(command), timeout=WRITE_TIMEOUT_S)
            except (RuntimeError, subprocess.TimeoutExpired):
                # A change that was not acknowledged may or may not take effect.
                continue
            with self._lock:
                self._names_by_round[number].add(name)
                self.acknowledged += 1

    def check(self) -> None:
        """In a healthy cluster, checks that writing works and that every member has the changes. Ends the round."""
        before = self.acknowledged
        wait_until("a change is acknowledged", 2 * WRITE_TIMEOUT_S, lambda: self.acknowledged > before)
        with self._lock:
            expected = set().union(*self._names_by_round.values())
        for member in self._cluster.member_hosts:
            self._check_member(member, expected)
        self._round += 1
        self._delete_before(self._round - ROUNDS_KEPT)

    def _check_member(self, member: str, expected: set[str]) -> None:
        def missing() -> set[str]:
            return expected - {pair.attrib["name"] for pair in self._properties(member).iter("nvpair")}

        try:
            wait_until(f"{member} has all acknowledged changes", CATCH_UP_S, lambda: not missing())
        except TimeoutError:
            raise AssertionError(f"{member} has lost acknowledged changes: {sorted(missing())}") from None

    def _properties(self, member: str) -> ElementTree.Element:
        query = self._cluster.tool("cibadmin --query --scope crm_config")
        return ElementTree.fromstring(self._cluster.lab.run(member, query))

    def _delete_before(self, oldest: int) -> None:
        with self._lock:
            for number in [number for number in self._names_by_round if number < oldest]:
                del self._names_by_round[number]
        for property_set in self._properties(self._cluster.member_hosts[0]):
            prefix, _, suffix = property_set.attrib["id"].partition("-")
            if prefix == "soak" and int(suffix) < oldest:
                self._delete(property_set.attrib["id"])

    def _delete(self, name: str) -> None:
        def attempt() -> bool:
            xml = f'<cluster_property_set id="{name}"/>'
            self._cluster.command(f"{self._cluster.tools}cibadmin --delete --xml-text '{xml}'")
            return True

        # cibadmin gives up if the writer's changes keep coming first.
        wait_until(f"{name} is deleted", WRITE_TIMEOUT_S, attempt)
