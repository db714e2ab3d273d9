"""One round of faults: its random choices, and the harm that its faults justify."""

import random
import time
from collections import Counter

from comparison.clusters import TIMEOUT_S
from harness.polling import wait_until

from .applier import Applier
from .cluster import SoakCluster, service_of

#: The documented default. The cluster is not asked, so that a shorter one fails the run.
DETECTION_S = 8
#: The interruptions that must harm nothing.
BLIP_SECONDS = (0.6, 1, 2, 3, 4, 5, 6)
#: The services that stop with a clone or group. `web` is ordered after the promotion of the database.
SERVICES_OF = {"database-clone": ["database", "front"], "web": ["front"]}


class Round:
    def __init__(self, cluster: SoakCluster, applier: Applier, rng: random.Random, spared: list[str]) -> None:
        self.cluster, self.lab, self.applier, self.rng = cluster, cluster.lab, applier, rng
        self.members, self.hosts = cluster.member_hosts, cluster.hosts()
        #: The hosts whose daemons must not be restarted.
        self.spared = spared
        #: The hosts that the faults have chosen so far.
        self.targets: list[str] = []
        #: The length of the round's blip, if it has one.
        self.blip_s = 0.0
        self._dc = cluster.dc()
        self._boots = cluster.boots()
        self._daemons = {host: cluster.daemon_pid(host) for host in self.hosts}
        self._may_reboot: set[str] = set()
        self._reboots_max = 0
        self._may_restart: set[str] = set()
        self._may_stop: set[str] = set()

    def pick(self, hosts: list[str] | None = None, harmless: bool = False) -> str:
        """A host without another fault, and often the DC. Only a fault that restarts nothing may pick a spared host."""
        hosts = hosts or self.hosts
        candidates = [host for host in hosts if host not in self.targets and (harmless or host not in self.spared)]
        prefer_dc, host = self.rng.random() < 0.25, self.rng.choice(candidates)
        self.targets.append(self._dc if prefer_dc and self._dc in candidates else host)
        return self.targets[-1]

    def operator(self, command: str) -> bytes:
        """Runs a command on a member that has no fault."""
        member = self.rng.choice([host for host in self.members if host not in self.targets])
        return self.lab.run(member, self.cluster.words(command))

    def hold(self) -> None:
        """Lets a fault last until just after its detection, or until the cluster has had time to react."""
        time.sleep(self.rng.choice([DETECTION_S + 0.5, DETECTION_S + 2, DETECTION_S + 10]))

    def blip_seconds(self) -> float:
        """Chooses the length of an interruption that justifies neither fencing nor a stop."""
        self.blip_s = self.rng.choice(BLIP_SECONDS)
        return self.blip_s

    def allow_reboot(self, *hosts: str, count: int | None = None) -> None:
        """Each of the hosts may reboot once, but no more than `count` of them."""
        self._may_reboot.update(hosts)
        self._reboots_max += count or len(hosts)

    def allow_daemon_restart(self, host: str) -> None:
        self._may_restart.add(host)

    def allow_stops(self, *resources: str) -> None:
        for resource in resources:
            self._may_stop.update(SERVICES_OF.get(resource, [resource]))

    def allow_evacuation(self, host: str) -> None:
        """Everything that can run on the host may stop, but the other hosts' own services may not."""
        self.allow_stops(service_of(host), "database-clone", "web")

    def reboots(self) -> Counter[str]:
        return self.cluster.boots() - self._boots

    def wait_fenced(self, *hosts: str) -> None:
        wait_until(f"fencing reboots {', '.join(hosts)}", TIMEOUT_S, lambda: self.reboots().keys() >= set(hosts))

    def check_fencing(self) -> None:
        reboots = self.reboots()
        if reboots - Counter(self._may_reboot) or reboots.total() > self._reboots_max:
            allowed = f"{self._reboots_max} of {sorted(self._may_reboot)}"
            raise AssertionError(f"needless fencing: the reboots were {dict(reboots)}; the faults justify {allowed}")

    def check_stops(self) -> None:
        # A member of a larger cluster stops its resources when it loses quorum, even if it is not fenced afterwards.
        # A node of a pair keeps them.
        for host in self.reboots() if self.cluster.is_pair else self._may_reboot:
            self.allow_evacuation(host)
        if stops := [stop for stop in self.cluster.take_stops() if stop.split()[-1] not in self._may_stop]:
            raise AssertionError(f"needless stops: {stops}; the faults justify those of {sorted(self._may_stop)}")

    def check_daemons(self) -> None:
        for host in set(self.hosts) - self._may_restart - self.reboots().keys():
            if self.cluster.daemon_pid(host) != self._daemons[host]:
                raise AssertionError(f"the daemon on {host} restarted without a cause")
