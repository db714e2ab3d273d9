"""The order of the faults."""

import random
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext
from typing import NamedTuple

from . import disk_faults as disk
from . import network_faults as network
from . import node_faults as node
from . import operator_actions as operator
from . import pair_faults as pair
from .round import Round

Fault = Callable[[Round], None]
DiskFault = Callable[[Round], AbstractContextManager[None]]

BLIPS: list[Fault] = [node.brief_pause, network.brief_isolation, network.brief_one_way_loss]
SINGLE_HOST: list[Fault] = [
    node.power_cut,
    node.hung_daemon,
    node.killed_daemon,
    node.killed_service,
    node.failed_stop,
    network.link_failure,
    network.packet_loss,
    operator.standby,
    operator.ban,
    operator.manual_fencing,
]
OTHERS: list[Fault] = [
    node.full_outage,
    operator.disable,
    operator.refresh,
    operator.maintenance,
    operator.temporary_resource,
    operator.key_rotation,
    operator.daemon_reload,
    operator.graceful_restart,
]
DISK: list[DiskFault] = [disk.full_disk, disk.stalled_disk, disk.failing_disk]
#: These restart every member's daemon, so they cannot spare one.
OUTAGES = {fault.__name__ for fault in [node.full_outage, pair.staggered_boot]}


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


class Schedule(NamedTuple):
    #: The faults that also occur while another member's disk fails.
    combinable: list[Fault]
    alone: list[Fault]

    def names(self) -> list[str]:
        return [fault.__name__ for fault in [*self.combinable, *self.alone, *DISK]]

    def steps(self, rng: random.Random, names: set[str]) -> Iterator[Step]:
        """Shuffled passes without end. Each has every named fault alone, and each disk fault with a second fault."""
        combinable = [fault for fault in self.combinable if fault.__name__ in names]
        faults = combinable + [fault for fault in self.alone if fault.__name__ in names]
        disks = [fault for fault in DISK if fault.__name__ in names]
        while True:
            deck = [Step(fault) for fault in faults] + [Step(None, fault) for fault in disks]
            deck += [Step(rng.choice(combinable), fault) for fault in disks * 2 if combinable]
            rng.shuffle(deck)
            yield from deck


FIVE_MEMBERS = Schedule(
    # These affect one host, so three members can still commit.
    combinable=[*BLIPS, *SINGLE_HOST, network.isolation],
    alone=[
        *OTHERS,
        node.power_cut_of_two,
        network.partition,
        network.disconnected_pair,
        network.brief_disconnected_pair,
        network.brief_switch_outage,
    ],
)
PAIR = Schedule(
    # Every commit needs both disks, and a blip needs no commit.
    combinable=BLIPS,
    alone=[
        *SINGLE_HOST,
        *OTHERS,
        pair.split,
        pair.one_way_split,
        pair.total_isolation,
        pair.split_without_bmcs,
        pair.staggered_boot,
        pair.blocked_recovery,
    ],
)
