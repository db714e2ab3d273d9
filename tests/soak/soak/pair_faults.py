"""Faults whose outcome is particular to two nodes, as docs/two-nodes.md describes it."""

import time

from comparison.clusters import TIMEOUT_S
from harness import switch
from harness.polling import wait_until
from harness.switch import RINGS, at, between, ports

from .cluster import service_of
from .disk_faults import fail_log_writes
from .node_faults import cut_power_of_members
from .round import DETECTION_S, Round

#: Longer than a boot, `dc-deadtime` and the beginning of each node's turn in a fence race.
BOTH_TURNS_S = 55
#: How long the healthy node waits for a disk that holds up an operation.
DISK_WAIT_S = 30


def _peer(round_: Round, host: str) -> str:
    return next(member for member in round_.members if member != host)


def _links(round_: Round) -> list[str]:
    return between(*(ports([member], RINGS) for member in round_.members))


def _fail_over(round_: Round, matches: list[str]) -> None:
    """Drops traffic until the survivor serves, and at times until the fenced node could have fenced it in return."""
    with switch.dropping(round_.lab, matches):
        wait_until("one node is fenced and reboots", TIMEOUT_S, round_.reboots)
        survivor = _peer(round_, next(iter(round_.reboots())))
        wait_until(f"{survivor} takes over", TIMEOUT_S, lambda: round_.cluster.virtual_ip_host() == survivor)
        time.sleep(round_.rng.choice([0, DETECTION_S, BOTH_TURNS_S]))


def split(round_: Round) -> None:
    """Both nodes reach the BMCs, and exactly one wins the fence race."""
    round_.allow_reboot(*round_.members, count=1)
    _fail_over(round_, _links(round_))


def one_way_split(round_: Round) -> None:
    sender = round_.pick()
    round_.allow_reboot(*round_.members, count=1)
    _fail_over(round_, [f"iifname {ports([sender], RINGS)} oifname {ports([_peer(round_, sender)], RINGS)}"])


def total_isolation(round_: Round) -> None:
    """The host loses the BMCs too, so its peer wins whichever has the first turn."""
    host = round_.pick()
    round_.allow_reboot(host)
    _fail_over(round_, at(ports([host], [*RINGS, "bmc"])))


def split_without_bmcs(round_: Round) -> None:
    """Neither node can fence, so both keep their resources. The longest wait includes provisional writes."""
    with switch.dropping(round_.lab, at(ports(round_.members, ["bmc"])), name="bmcs"):
        with switch.dropping(round_.lab, _links(round_)):
            time.sleep(round_.rng.choice([DETECTION_S + 2, DETECTION_S + 20, BOTH_TURNS_S]))
        # With the BMCs back before the nodes have rejoined, fencing would be justified.
        round_.cluster.wait_healthy()
    # A device whose start failed meanwhile would stay stopped.
    round_.operator("rota stonith cleanup")


def staggered_boot(round_: Round) -> None:
    """Both nodes lose power. The first to boot must wait, because its peer may have continued without it."""
    first = round_.pick()
    second = _peer(round_, first)
    cut_power_of_members(round_)
    round_.lab.power_on(first)
    time.sleep(BOTH_TURNS_S)
    services = round_.lab.run(first, "find /run -maxdepth 1 -name 'soak-*.pid'").decode().split()
    if services or round_.cluster.status(first)["quorum"] or round_.lab.has_power(second):
        raise AssertionError(f"{first} booted alone and did not wait for {second}; it runs {services}")
    round_.lab.power_on(second)


def blocked_recovery(round_: Round) -> None:
    """A failing disk holds up the recovery of the peer's service, until the peer fences its host."""
    host = round_.pick()
    peer = _peer(round_, host)
    round_.allow_reboot(host)
    started = time.monotonic()
    fail_log_writes(round_, host)
    round_.lab.run(peer, f"kill -KILL $(cat /run/soak-{service_of(peer)}.pid)")
    round_.wait_fenced(host)
    if (seconds := time.monotonic() - started) < DISK_WAIT_S:
        raise AssertionError(f"needless fencing: the disk of {host} had failed for only {seconds:.0f} s")
