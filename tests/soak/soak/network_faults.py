"""Faults of the network. Each function returns when its fault is over."""

import time

from . import switch
from .cluster import HOSTS, MEMBERS
from .round import Round
from .switch import RINGS, at, between, ports


def _drop(round_: Round, matches: list[str]) -> None:
    with switch.dropping(round_.lab, matches):
        round_.hold()


def isolation(round_: Round) -> None:
    """The host can still reach the BMCs."""
    host = round_.pick()
    round_.allow_reboot(host)
    _drop(round_, at(ports([host], RINGS)))


def brief_isolation(round_: Round) -> None:
    with switch.dropping(round_.lab, at(ports([round_.pick(harmless=True)], RINGS))):
        time.sleep(round_.detection_s / 4)


def partition(round_: Round) -> None:
    minority = [round_.pick(MEMBERS), round_.pick(MEMBERS)]
    round_.allow_reboot(*minority)
    _drop(round_, between(ports(minority, RINGS), ports((host for host in HOSTS if host not in minority), RINGS)))


def disconnected_pair(round_: Round) -> None:
    """Two members lose each other, but reach everything else."""
    one, other = round_.pick(MEMBERS), round_.pick(MEMBERS)
    round_.allow_reboot(one, other, count=1)
    _drop(round_, between(ports([one], RINGS), ports([other], RINGS)))


def link_failure(round_: Round) -> None:
    _drop(round_, at(ports([round_.pick(MEMBERS, harmless=True)], [round_.rng.choice(RINGS)])))


def packet_loss(round_: Round) -> None:
    _drop(round_, at(ports([round_.pick(MEMBERS, harmless=True)], [round_.rng.choice(RINGS)]), percent=30))
