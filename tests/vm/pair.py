"""A pair without BMCs: a tie-breaker on the shared disk decides, and watchdogs fence."""

import time
from collections.abc import Callable

from beacons import Beacons
from checks import require, until
from cluster import Cluster, wait_until_idle
from guest import Guest
from watchdog import EXPIRY_S, load_driver, wait_until_armed

SET_UP = """
rota quorum device add model disk device=/dev/vdc
rota property set stonith-watchdog-timeout=30s no-quorum-policy=freeze
rota resource create beacon ocf:test:Beacon meta resource-stickiness=100
"""
# Unbinding the driver removes the disk from a running guest.
DRIVER = "/sys/bus/virtio/drivers/virtio_blk"


class Pair:
    """The scenarios. With 'freeze', a loser keeps its resource, so that only its reset makes recovery safe."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.beacons = Beacons()

    def scenarios(self) -> dict[str, Callable[[], str]]:
        """Each begins and ends with both nodes online and armed."""
        return {"power-cut": self.power_cut, "split": self.split, "disk-lost": self.disk_lost}

    def set_up(self) -> None:
        """Adds the tie-breaker, and arms the watchdogs."""
        for node in self.cluster.nodes:
            load_driver(node, "i6300esb")
        self.cluster.nodes[0].run(SET_UP)
        self.wait_until_redundant()

    def tear_down(self) -> None:
        """Releases the beacon port."""
        self.beacons.close()

    def wait_until_redundant(self) -> None:
        """Waits until either node could take over."""
        first = self.cluster.nodes[0]
        for node in self.cluster.nodes:
            wait_until_armed(node)
        wait_until_idle(first)
        until("no node holds the claim", lambda: first.run("rota quorum device status").count(": usable\n") == 2)

    def place_beacon(self, node: Guest) -> None:
        """Moves the resource, and forgets its earlier starts."""
        if node.attempt("test -e /run/beacon-beacon")[0] != 0:
            node.run(f"rota resource move beacon {node.name} --wait=280; rota resource clear beacon")
        self.beacons.clear()

    def power_cut(self) -> str:
        """The node with the resource loses power, and its peer recovers it without a reset."""
        victim, survivor = self.cluster.nodes
        self.place_beacon(victim)
        began, resets = time.monotonic(), len(survivor.resets)
        victim.power_off()
        recovery = self.beacons.wait_for(f"beacon {survivor.name}")
        victim.power_on()
        self.wait_until_redundant()
        require(len(survivor.resets) == resets, f"{survivor.name} was reset")
        return f"recovery after {recovery - began:.1f} s"

    def split(self) -> str:
        """The node with the higher ID loses the claim, and is reset before its resource is recovered."""
        winner, loser = self.cluster.nodes
        self.place_beacon(loser)
        began, before = time.monotonic(), (len(winner.resets), len(loser.resets))
        loser.disconnect("cluster")
        recovery = self.beacons.wait_for(f"beacon {winner.name}")
        require(loser.resets[before[1] :], f"{loser.name} was not reset")
        reset = loser.resets[before[1]]
        require(reset < recovery, f"recovery began {reset - recovery:.1f} s before the reset")
        loser.wait_for_boot()
        until("the loser waits", lambda: "the peer has continued alone" in loser.attempt("rota status")[1])
        require(loser.attempt("test -e /run/beacon-beacon")[0] == 1, f"{loser.name} started the resource again")
        loser.connect("cluster")
        self.wait_until_redundant()
        require(len(winner.resets) == before[0], f"{winner.name} was reset")
        return f"reset after {reset - began:.1f} s, recovery after {recovery - began:.1f} s"

    def disk_lost(self) -> str:
        """Both nodes lose the disk. Neither is reset, the resource keeps running, and the status warns."""
        first = self.cluster.nodes[0]
        self.place_beacon(first)
        resets = [len(node.resets) for node in self.cluster.nodes]
        devices = [node.run("basename $(realpath /sys/block/vdc/device)").strip() for node in self.cluster.nodes]
        for node, device in zip(self.cluster.nodes, devices, strict=True):
            node.run(f"echo {device} >{DRIVER}/unbind")
        until("the status warns of both", lambda: first.attempt("rota status")[1].count("cannot use the tie-") == 2)
        time.sleep(2 * EXPIRY_S)
        require([len(node.resets) for node in self.cluster.nodes] == resets, "a node was reset")
        first.run("test -e /run/beacon-beacon")
        for node, device in zip(self.cluster.nodes, devices, strict=True):
            node.run(f"echo {device} >{DRIVER}/bind")
        self.wait_until_redundant()
        require(self.beacons.first("beacon " + first.name) is None, "the resource was restarted")
        return "no reset and no restart"
