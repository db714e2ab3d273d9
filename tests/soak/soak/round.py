"""One round of faults: its random choices, and the harm that its faults justify."""

import random
import time
from collections import Counter

from comparison.clusters import TIMEOUT_S
from lab import wait_until

from .cluster import HOSTS, MEMBERS, SoakCluster

DEFAULT_DETECTION_MS = 400


class Round:
    def __init__(self, cluster: SoakCluster, rng: random.Random, spared: list[str]) -> None:
        self.cluster, self.lab, self.rng = cluster, cluster.lab, rng
        self.detection_s = (cluster.detection_ms or DEFAULT_DETECTION_MS) / 1000
        #: The hosts whose daemons must not be restarted.
        self.spared = spared
        #: The hosts that the faults have chosen so far.
        self.targets: list[str] = []
        self._dc = cluster.dc()
        self._boots = cluster.boots()
        self._daemons = {host: cluster.daemon_pid(host) for host in HOSTS}
        self._may_reboot: set[str] = set()
        self._reboots_max = 0
        self._may_restart: set[str] = set()

    def pick(self, hosts: list[str] = HOSTS, harmless: bool = False) -> str:
        """A host without another fault, and often the DC. Only a fault that restarts nothing may pick a spared host."""
        candidates = [host for host in hosts if host not in self.targets and (harmless or host not in self.spared)]
        prefer_dc, host = self.rng.random() < 0.25, self.rng.choice(candidates)
        self.targets.append(self._dc if prefer_dc and self._dc in candidates else host)
        return self.targets[-1]

    def operator(self, command: str) -> None:
        """Runs a command on a member that has no fault."""
        member = self.rng.choice([host for host in MEMBERS if host not in self.targets])
        self.lab.run(member, self.cluster.words(command))

    def hold(self) -> None:
        """Lets a fault last until just after its detection, or until the cluster has had time to react."""
        time.sleep(self.rng.choice([1.2 * self.detection_s, 2 * self.detection_s, self.detection_s + 10]))

    def allow_reboot(self, *hosts: str, count: int | None = None) -> None:
        """Each of the hosts may reboot once, but no more than `count` of them."""
        self._may_reboot.update(hosts)
        self._reboots_max += count or len(hosts)

    def allow_daemon_restart(self, host: str) -> None:
        self._may_restart.add(host)

    def reboots(self) -> Counter[str]:
        return self.cluster.boots() - self._boots

    def wait_fenced(self, *hosts: str) -> None:
        wait_until(f"fencing reboots {', '.join(hosts)}", TIMEOUT_S, lambda: self.reboots().keys() >= set(hosts))

    def check_fencing(self) -> None:
        reboots = self.reboots()
        if reboots - Counter(self._may_reboot) or reboots.total() > self._reboots_max:
            allowed = f"{self._reboots_max} of {sorted(self._may_reboot)}"
            raise AssertionError(f"needless fencing: the reboots were {dict(reboots)}; the faults justify {allowed}")

    def check_daemons(self) -> None:
        for host in set(HOSTS) - self._may_restart - self.reboots().keys():
            if self.cluster.daemon_pid(host) != self._daemons[host]:
                raise AssertionError(f"the daemon on {host} restarted without a cause")
