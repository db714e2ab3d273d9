"""Faults of the network. Each function returns when its fault is over."""

import time
from itertools import product

from harness import switch
from harness.switch import RINGS, Direction, at, between, both_ways, port_names, ports

from .round import Round


def _drop(round_: Round, matches: list[str]) -> None:
    with switch.dropping(round_.lab, matches):
        round_.hold()


def _blip(round_: Round, directions: list[Direction]) -> None:
    seconds = round_.blip_seconds()
    with switch.blocking(round_.lab, dict.fromkeys(directions, seconds)):
        time.sleep(seconds)


def isolation(round_: Round) -> None:
    """The host can still reach the BMCs."""
    host = round_.pick()
    round_.allow_reboot(host)
    _drop(round_, at(ports([host], RINGS)))


def brief_isolation(round_: Round) -> None:
    _blip(round_, both_ways(port_names([round_.pick(harmless=True)], RINGS), port_names(round_.hosts, RINGS)))


def brief_one_way_loss(round_: Round) -> None:
    ends = [port_names([round_.pick(harmless=True)], RINGS), port_names(round_.hosts, RINGS)]
    senders, receivers = round_.rng.sample(ends, 2)
    _blip(round_, list(product(senders, receivers)))


def brief_disconnected_pair(round_: Round) -> None:
    one, other = (port_names([round_.pick(round_.members, harmless=True)], RINGS) for _ in range(2))
    _blip(round_, both_ways(one, other))


def brief_switch_outage(round_: Round) -> None:
    """All hosts lose each other, but not the BMCs."""
    _blip(round_, both_ways(port_names(round_.hosts, RINGS), port_names(round_.hosts, RINGS)))


def partition(round_: Round) -> None:
    minority = [round_.pick(round_.members), round_.pick(round_.members)]
    round_.allow_reboot(*minority)
    others = [host for host in round_.hosts if host not in minority]
    _drop(round_, between(ports(minority, RINGS), ports(others, RINGS)))


def disconnected_pair(round_: Round) -> None:
    """Two members lose each other, but reach everything else."""
    one, other = round_.pick(round_.members), round_.pick(round_.members)
    round_.allow_reboot(one, other, count=1)
    _drop(round_, between(ports([one], RINGS), ports([other], RINGS)))


def link_failure(round_: Round) -> None:
    _drop(round_, at(ports([round_.pick(round_.members, harmless=True)], [round_.rng.choice(RINGS)])))


def packet_loss(round_: Round) -> None:
    _drop(round_, at(ports([round_.pick(round_.members, harmless=True)], [round_.rng.choice(RINGS)]), percent=30))
