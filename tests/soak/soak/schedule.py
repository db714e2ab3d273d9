"""The order of the faults."""

import random
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext
from typing import NamedTuple

from . import disk_faults as disk
from . import network_faults as network
from . import node_faults as node
from . import operator_actions as operator
from .round import Round

Fault = Callable[[Round], None]
DiskFault = Callable[[Round], AbstractContextManager[None]]

#: These affect one host, so three members can still commit if another member's disk fails at the same time.
SINGLE_HOST: list[Fault] = [
    node.power_cut,
    node.hung_daemon,
    node.brief_pause,
    node.killed_daemon,
    node.killed_service,
    node.failed_stop,
    network.isolation,
    network.brief_isolation,
    network.brief_one_way_loss,
    network.link_failure,
    network.packet_loss,
    operator.standby,
    operator.ban,
    operator.manual_fencing,
]
OTHERS: list[Fault] = [
    node.power_cut_of_two,
    node.full_outage,
    network.partition,
    network.disconnected_pair,
    network.brief_disconnected_pair,
    network.brief_switch_outage,
    operator.disable,
    operator.refresh,
    operator.maintenance,
    operator.temporary_resource,
    operator.key_rotation,
    operator.daemon_reload,
    operator.graceful_restart,
]
DISK: list[DiskFault] = [disk.full_disk, disk.stalled_disk, disk.failing_disk]
NAMES = [fault.__name__ for fault in [*SINGLE_HOST, *OTHERS, *DISK]]


class Step(NamedTuple):
    fault: Fault | None
    disk_fault: DiskFault | None = None

    def names(self) -> list[str]:
        return [fault.__name__ for fault in self if fault]

    def run(self, round_: Round) -> None:
        with self.disk_fault(round_) if self.disk_fault else nullcontext():
            if self.disk_fault:
                round_.hold()
            if self.fault:
                self.fault(round_)


def steps(rng: random.Random, names: set[str]) -> Iterator[Step]:
    """Shuffled passes without end. Each pass has every named fault alone, and each disk fault with a second fault."""
    singles = [fault for fault in SINGLE_HOST if fault.__name__ in names]
    faults = singles + [fault for fault in OTHERS if fault.__name__ in names]
    disks = [fault for fault in DISK if fault.__name__ in names]
    while True:
        deck = [Step(fault) for fault in faults] + [Step(None, fault) for fault in disks]
        deck += [Step(rng.choice(singles), fault) for fault in disks * 2 if singles]
        rng.shuffle(deck)
        yield from deck
