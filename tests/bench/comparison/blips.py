"""The other side of failure detection: the longest interruption that a cluster rides out."""

import contextlib
import math
import random
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from harness import switch
from harness.polling import poll, wait_until

from .client import Client
from .clusters import TIMEOUT_S, VIRTUAL_IP, Cluster, ResourceManager
from .failovers import PERIOD_S
from .measurement import Runs, Sizes

SHORTEST_S, LONGEST_S = 0.05, 32
#: Each step halves the range on a logarithmic scale. These leave 5 % between the two results.
STEPS = 7
#: How long a cluster is observed after a blip, before the wait for it to be idle.
AFTERMATH_S = 5


def longest_harmless(cluster: Cluster, sizes: Sizes) -> Runs:
    """Yields each length that was tried, as harmless or harmful."""
    harmless, harmful = SHORTEST_S, float(LONGEST_S)
    for _ in range(STEPS):
        seconds = math.sqrt(harmless * harmful)
        if any(_does_harm(cluster, seconds) for _ in range(sizes.runs)):
            harmful = seconds
            # A cluster may still be fencing, and may treat a node differently that it has lost before.
            cluster.stop()
            cluster.start()
            yield {"harmful": seconds}
        else:
            harmless = seconds
            yield {"harmless": seconds}
    if harmless == SHORTEST_S or harmful == LONGEST_S:
        raise RuntimeError(f"the longest harmless blip is not between {SHORTEST_S} s and {LONGEST_S} s")


def _does_harm(cluster: Cluster, seconds: float) -> bool:
    """Drops all traffic of the member with the virtual IP for this long."""
    node = cluster.prepare_failover()
    with _observing(cluster, node) as is_harmed:
        _wait_served(node)
        # Otherwise each blip would begin at the same point between two heartbeats.
        time.sleep(random.uniform(0, PERIOD_S))
        if is_harmed():
            raise RuntimeError("the cluster was disturbed before the blip")
        own = switch.port_names([node], [*switch.RINGS, "bmc"])
        others = [*switch.port_names(set(cluster.member_hosts) - {node}, switch.RINGS), "client", "bmcs"]
        with switch.blocking(cluster.lab, dict.fromkeys(switch.both_ways(own, others), seconds)):
            time.sleep(seconds)
        if poll(is_harmed, AFTERMATH_S, 0.2):
            return True
        try:
            if isinstance(cluster, ResourceManager):
                cluster.settle(TIMEOUT_S)
            _wait_served(node)
        except (RuntimeError, TimeoutError):
            # A late fencing can end either wait.
            if not is_harmed():
                raise
        return is_harmed()


def _wait_served(node: str) -> None:
    with Client(VIRTUAL_IP) as client:
        wait_until(f"the virtual IP answers from {node}", 30, lambda: client.steady_host() == node)


@contextlib.contextmanager
def _observing(cluster: Cluster, holder: str) -> Iterator[Callable[[], bool]]:
    """Yields a test for harm: a host was fenced, the holder removed the virtual IP, or another member added it.

    The kernel reports each change of an address, also one that no client could see during the blip."""
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as monitors:
        for host in cluster.member_hosts:
            command = ["nsenter", "--target", cluster.lab.init_pid(host), "--net", "ip", "-o", "monitor", "address"]
            with Path(directory, host).open("w") as output:
                monitor = monitors.enter_context(subprocess.Popen(command, stdout=output))
            monitors.callback(monitor.kill)

        def has_changed(host: str) -> bool:
            events = [line for line in Path(directory, host).read_text().splitlines() if f" {VIRTUAL_IP}/" in line]
            return any(host != holder or "Deleted" in line for line in events)

        yield lambda: any(has_changed(host) or cluster.was_reset(host) for host in cluster.member_hosts)
