"""Watchdog fencing with real drivers. It protects a file system on a shared LVM volume."""

import time
from collections.abc import Callable
from functools import partial

from beacons import Beacons
from checks import log, require, until
from cluster import Cluster, node_status, wait_until_idle
from guest import Guest

# Each driver's modules, and its name in 'rota stonith watchdog list'.
DRIVERS = {
    "i6300esb": ("i6300esb", "i6300ESB timer"),
    "softdog": ("softdog", "Software Watchdog"),
    "ipmi_watchdog": ("ipmi_si ipmi_watchdog", "IPMI"),
}

# Longer than the 12 s that stonith-watchdog-timeout=30s gives the device. slow-shutdown.service waits as long.
EXPIRY_S = 16

VOLUME = """
vgcreate shared /dev/vdc
lvcreate --yes --name data --size 32M shared
mkfs.ext4 -q /dev/shared/data
vgchange --activate n shared
"""
SLOW = "op start timeout=120s op stop timeout=120s op monitor interval=300s timeout=120s"
RESOURCES = f"""
rota resource create everywhere ocf:test:Beacon clone
rota resource create beacon ocf:test:Beacon --group storage
rota resource meta storage resource-stickiness=100
rota resource create volume ocf:heartbeat:LVM-activate vgname=shared vg_access_mode=system_id {SLOW} --group storage
rota resource create files ocf:heartbeat:Filesystem device=/dev/shared/data directory=/srv/shared fstype=ext4 \
    {SLOW} --group storage
"""


class Watchdog:
    """The scenarios. node1 has the driver under test, and no node has a fence device."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.node, self.peer = cluster.nodes
        self._beacons = Beacons()

    def scenarios(self) -> dict[str, Callable[[], str]]:
        """One for each driver."""
        return {driver: partial(self.exercise, driver) for driver in DRIVERS}

    def set_up(self) -> None:
        """Adds the third vote, arms the watchdogs and creates the shared volume."""
        self.cluster.add_witness()
        for node in self.cluster.nodes:
            load_driver(node, "i6300esb")
            node.run("echo 'global { system_id_source = \"uname\" }' >/etc/lvm/lvmlocal.conf; mkdir /srv/shared; sync")
        self.peer.run(VOLUME)
        # With 'freeze', an isolated node keeps its resources, so that only the reset makes recovery safe.
        self.peer.run("rota property set stonith-watchdog-timeout=30s no-quorum-policy=freeze")
        for node in self.cluster.nodes:
            wait_until_armed(node)
        self.require_refusal("is using the watchdog")
        self.peer.run(RESOURCES)
        wait_until_idle(self.peer)

    def tear_down(self) -> None:
        """Releases the beacon port."""
        self._beacons.close()

    def exercise(self, driver: str) -> str:
        """Every planned operation passes without a reset; the test command and isolation cause one."""
        self.node.run("rota cluster stop")
        if driver == "softdog":
            self.broken_watchdog_fails_the_test()
        load_driver(self.node, driver)
        self.test_command(driver)
        self.reboot()
        self.without_reset("stop", "systemctl stop rotad")
        self.node.run("systemctl start rotad")
        wait_until_armed(self.node)
        wait_until_idle(self.peer)
        self.peer.run(f"rota resource move storage {self.node.name} --wait=280; rota resource clear storage")
        self.require_refusal(f"{self.node.name} runs")
        self.without_reset("reload", "systemctl reload rotad")
        summary = self.isolate(driver)
        require(not self.peer.resets, f"{self.peer.name} was reset")
        return f"no reset on reboot, stop or reload; {summary}"

    def broken_watchdog_fails_the_test(self) -> None:
        """With soft_noboot, softdog only logs its expiry."""
        load_driver(self.node, "softdog")
        self.node.run("rmmod softdog; modprobe softdog soft_noboot=1")
        code, output = self.node.attempt("rota stonith watchdog test --force")
        require(code == 1 and "did not reset this host" in output, f"exit code {code}: {output}")

    def test_command(self, driver: str) -> None:
        """'rota stonith watchdog' lists the device, and lets it reset the host."""
        listed = self.node.run("rota stonith watchdog list")
        require(f": {DRIVERS[driver][1]} (selected for rotad" in listed, f"{driver} is not listed: {listed}")
        self.expect_reset(lambda: self.node.detach("rota stonith watchdog test --force"))
        wait_until_armed(self.node)
        wait_until_idle(self.peer)
        log(f"{driver}: the test command reset the host")

    def reboot(self) -> None:
        """The shutdown takes longer than the watchdog's timeout, and must complete."""
        self.node.run("systemctl start slow-shutdown; sync")
        self.expect_reset(lambda: self.node.detach("systemctl reboot"))
        wait_until_armed(self.node)
        require(self.node.attempt("test -e /var/lib/shutdown-completed")[0] == 0, "reset during the shutdown")
        wait_until_idle(self.peer)
        log("no reset on reboot")

    def without_reset(self, what: str, command: str) -> None:
        """Runs a command, and outlasts the watchdog's timeout."""
        resets = len(self.node.resets)
        self.node.run(command)
        time.sleep(EXPIRY_S)
        require(len(self.node.resets) == resets, f"{self.node.name} was reset on {what}")
        log(f"no reset on {what}")

    def isolate(self, driver: str) -> str:
        """The node that has the volume is reset before its peer starts anything of that group."""
        self.node.run(f"mountpoint /srv/shared; echo {driver} >/srv/shared/written; sync")
        self._beacons.clear()
        began = time.monotonic()
        reset = self.expect_reset(lambda: self.node.disconnect("cluster"))
        recovery = self._beacons.wait_for(f"beacon {self.peer.name}")
        require(reset < recovery, f"recovery began {reset - recovery:.1f} s before the reset")
        self.peer.run("rota status wait 280")
        require(self.peer.run("cat /srv/shared/written").strip() == driver, "the shared volume lost a write")
        self.node.wait_for_boot()
        self.node.connect("cluster")
        wait_until_armed(self.node)
        wait_until_idle(self.peer)
        return f"isolated: reset after {reset - began:.1f} s, recovery after {recovery - began:.1f} s"

    def expect_reset(self, cause: Callable[[], None]) -> float:
        """Returns the time of the reset that follows."""
        before = len(self.node.resets)
        cause()
        until(f"{self.node.name} is reset", lambda: len(self.node.resets) > before, interval=0.2)
        return self.node.resets[before]

    def require_refusal(self, reason: str) -> None:
        """The test command must refuse even with --force."""
        code, output = self.node.attempt("rota stonith watchdog test --force")
        require(code == 1 and reason in output, f"expected a refusal with '{reason}', got {code}: {output}")


def wait_until_armed(node: Guest) -> None:
    """Waits until the cluster relies on the node's watchdog."""
    node.wait_for_boot()

    def is_armed() -> bool:
        entry = node_status(node, node.name)
        return entry.get("state") == "online" and entry.get("watchdog_s") is not None

    until(f"{node.name} has armed its watchdog", is_armed)


def load_driver(node: Guest, driver: str) -> None:
    """Makes this the only watchdog driver, now and after a reboot."""
    modules = DRIVERS[driver][0]
    node.run(
        f"modprobe -ra {' '.join(DRIVERS)}; modprobe -a {modules}; "
        f"printf '%s\\n' {modules} >/etc/modules-load.d/watchdog.conf; sync"
    )
