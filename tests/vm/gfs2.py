"""GFS2 on a shared LVM volume under two writers, set up by the commands in the manual."""

import json
import threading
import time
from collections.abc import Callable

from checks import guide_commands, log, require, until
from cluster import Cluster, status, wait_until_idle
from guest import Guest

FILE = "/srv/shared/ledger"
DROP_COROSYNC = "ip route add blackhole 10.10.0.0/24 table 7; ip rule add ipproto 17 dport 5405 table 7"


class Appender:
    """Appends numbered lines to the shared file through one guest, and remembers those that were synced."""

    def __init__(self, node: Guest) -> None:
        self.node = node
        self.synced: list[str] = []
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self._append, daemon=True)
        self.thread.start()

    def wait_for_writes(self) -> None:
        """Waits until three further lines are synced."""
        count = len(self.synced)
        until(f"{self.node.name} writes", lambda: len(self.synced) >= count + 3, interval=0.5)

    def _append(self) -> None:
        number = 0
        while not self.stopped.wait(0.5):
            number += 1
            line = f"{self.node.name}-{number}"
            # On GFS2, O_APPEND is not atomic between nodes.
            append = f"exec 9>>{FILE}; flock 9; echo {line} >&9; sync {FILE}"
            # The file exists only on the mounted file system.
            if self.node.attempt(f"test -e {FILE}; {append}", timeout=30)[0] == 0:
                self.synced.append(line)


class Gfs2:
    """The scenarios. Each causes exactly one fencing, and loses no synced line."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.writers: dict[str, Appender] = {}

    def scenarios(self) -> dict[str, Callable[[], str]]:
        """The check of the file system comes last."""
        first, second = self.cluster.nodes
        return {
            "power-cut": lambda: self.fail(second.power_off, second),
            "corosync-killed": lambda: self.fail(lambda: first.detach("pkill -KILL -x corosync"), first),
            "corosync-split": lambda: self.fail(lambda: second.detach(f"sh -c '{DROP_COROSYNC}'"), None),
            "fsck": self.fsck,
        }

    def set_up(self) -> None:
        """Configures fencing, follows the guide, and starts the writers."""
        first, second = self.cluster.nodes
        key = first.run("corosync-keygen >/dev/null 2>&1; base64 -w0 /etc/corosync/authkey")
        second.run(f"umask 077; echo {key} | base64 -d >/etc/corosync/authkey")
        for node in self.cluster.nodes:
            node.start_bmc()
            first.run(
                f"rota stonith create fence-{node.name} fence_rota_ipmi ip={node.bmc_address} "
                f"username=admin password=password pcmk_host_list={node.name}"
            )
            node.run(guide_commands("gfs2.md", "Prepare every node") + "sync")
        for heading in ("Start the lock manager", "Create the file system", "Create the resources"):
            first.run(guide_commands("gfs2.md", heading))
            log(heading)
        first.run(f"mountpoint /srv/shared; touch {FILE}; sync")
        self.writers = {node.name: Appender(node) for node in self.cluster.nodes}
        self.wait_until_both_write()

    def tear_down(self) -> None:
        """Stops the writers."""
        for writer in self.writers.values():
            writer.stopped.set()
            writer.thread.join()

    def wait_until_both_write(self) -> None:
        """Waits until the cluster is whole, without any command that repairs something."""
        for writer in self.writers.values():
            writer.node.wait_for_boot()
            writer.wait_for_writes()
        wait_until_idle(self.cluster.nodes[0])

    def fail(self, cause: Callable[[], None], victim: Guest | None) -> str:
        """Causes a failure. If no victim is given, either node may be fenced."""
        nodes = self.cluster.nodes
        history = len(status(nodes[0])["fencing_history"])
        boots = {node.name: node.power_ons + len(node.resets) for node in nodes}

        def rebooted() -> list[Guest]:
            return [node for node in nodes if node.power_ons + len(node.resets) > boots[node.name]]

        began = time.monotonic()
        cause()
        until("a node is fenced", rebooted)
        fenced = victim or rebooted()[0]
        survivor = self.cluster.peer_of(fenced)
        self.writers[survivor.name].wait_for_writes()
        resumed = time.monotonic()
        survivor.run("ip rule del ipproto 17 dport 5405 table 7 2>/dev/null || true")
        self.wait_until_both_write()
        fencings = [it for it in status(survivor)["fencing_history"][history:] if it["proven"]]
        require([it["target"] for it in fencings] == [fenced.name], f"fencings: {json.dumps(fencings)}")
        require(rebooted() == [fenced], f"{survivor.name} was rebooted")
        require(fenced.power_ons + len(fenced.resets) == boots[fenced.name] + 1, f"{fenced.name} rebooted twice")
        count = self.require_all_lines(fenced)
        return f"{fenced.name} fenced once; writes resumed within {resumed - began:.0f} s; all {count} lines are there"

    def require_all_lines(self, via: Guest) -> int:
        """Returns the number of synced lines."""
        synced = {line for writer in self.writers.values() for line in list(writer.synced)}
        lost = synced - set(via.run(f"cat {FILE}").split())
        require(not lost, f"synced lines are lost: {sorted(lost)}")
        return len(synced)

    def fsck(self) -> str:
        """Stops the file system in an orderly way, which must cause no fencing, and checks it."""
        first = self.cluster.nodes[0]
        self.tear_down()
        boots = [node.power_ons for node in self.cluster.nodes]
        first.run("rota resource disable files --wait=280")
        output = first.run("fsck.gfs2 -n /dev/shared/data")
        first.run("rota resource disable locking-clone --wait=280; ! pgrep -x dlm_controld")
        require([node.power_ons for node in self.cluster.nodes] == boots, "the orderly stop caused fencing")
        return output.strip().splitlines()[-1]
