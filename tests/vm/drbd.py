"""MariaDB on DRBD in a two-node cluster, set up by the commands in the manual."""

import re
import time
from collections.abc import Callable
from functools import partial

from checks import guide_commands, log, require, until
from cluster import Cluster, node_status, wait_until_idle
from guest import Guest
from writer import Writer

commands = partial(guide_commands, "drbd-mariadb.md")
CONSTRAINT = "drbd-fence-by-handler"
SCHEMA = """CREATE DATABASE ledger; CREATE TABLE ledger.entries (id INT PRIMARY KEY) ENGINE=InnoDB;
CREATE USER writer; GRANT ALL ON ledger.* TO writer; FLUSH TABLES"""

# Longer than the limit for an ordinary commit: 30 s, plus the increase of the detection time.
LATE_CONFIRMATION_S = 40


def drbd_state(node: Guest) -> str:
    """The content of /proc/drbd, or an error message."""
    return node.attempt('echo "$(</proc/drbd)"', timeout=20)[1]


class Drbd:
    """The scenarios. Each begins and ends with both replicas up to date and a client writing."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.writer = Writer()

    def scenarios(self) -> dict[str, Callable[[], str]]:
        """In this order, each node fails once with its BMC and once without."""
        return {
            "primary-power-cut": partial(self.power_cut, "Primary", with_bmc=True),
            "secondary-and-bmc-power-cut": partial(self.power_cut, "Secondary", with_bmc=False),
            "primary-and-bmc-power-cut": partial(self.power_cut, "Primary", with_bmc=False),
            "secondary-power-cut": partial(self.power_cut, "Secondary", with_bmc=True),
            "replication-cut-twice": self.replication_cuts,
        }

    def set_up(self) -> None:
        """Configures fencing, and follows the recipe."""
        first = self.cluster.nodes[0]
        for node in self.cluster.nodes:
            node.start_bmc()
            first.run(
                f"rota stonith create fence-{node.name} fence_rota_ipmi ip={node.bmc_address} "
                f"username=admin password=password pcmk_host_list={node.name}"
            )
            node.run(commands("Prepare both nodes") + "sync")
        first.run(commands("Create the volume on one node"))
        first.run(commands("Create the resources"))
        wait_until_idle(first)
        self.node_in_role("Primary").run(f"mariadb -e '{SCHEMA}'; sync")
        self.wait_until_redundant()

    def tear_down(self) -> None:
        """Stops the client."""
        self.writer.stop()

    def node_in_role(self, role: str) -> Guest:
        """The one node that has this DRBD role."""
        found = [node for node in self.cluster.nodes if f"ro:{role}/" in drbd_state(node)]
        require(len(found) == 1, f"{len(found)} nodes are {role}")
        return found[0]

    def wait_until_redundant(self) -> None:
        """Waits until either node could take over, without any command that repairs something."""
        first = self.cluster.nodes[0]
        until("the replicas are in sync", lambda: re.search("cs:Connected .* ds:UpToDate/UpToDate", drbd_state(first)))
        until("the handler has removed its constraint", lambda: not self.has_constraint(first))
        wait_until_idle(first)
        self.writer.wait_for_writes()

    def has_constraint(self, via: Guest) -> bool:
        """Whether DRBD's handler has banned a replica from promotion."""
        return CONSTRAINT in via.run("cibadmin -Q -o constraints")

    def power_cut(self, role: str, with_bmc: bool) -> str:
        """Cuts the power of a node. Without its BMC, the only manual step is the confirmation."""
        victim = self.node_in_role(role)
        survivor = self.cluster.peer_of(victim)
        boots = (survivor.power_ons, len(survivor.resets))
        began = time.monotonic()
        if not with_bmc:
            victim.stop_bmc()
        victim.power_off()
        if not with_bmc:
            self.confirm_late(victim, survivor, role)
        self.writer.wait_for_writes()
        require("ro:Primary/" in drbd_state(survivor), f"{survivor.name} is not the primary")
        require(self.has_constraint(survivor), "the outdated replica is not banned from promotion")
        self.writer.verify(began)
        log(f"{survivor.name} serves alone")
        if not with_bmc:
            victim.start_bmc()
            victim.power_on()
        victim.wait_for_boot()
        self.wait_until_redundant()
        require((survivor.power_ons, len(survivor.resets)) == boots, f"{survivor.name} was fenced too")
        return f"{victim.name}: {self.writer.verify(began)}"

    def confirm_late(self, victim: Guest, survivor: Guest, role: str) -> None:
        """Confirms the fencing as late as an operator would."""
        until(f"{victim.name} is unclean", lambda: node_status(survivor, victim.name).get("state") == "unclean")
        if role == "Secondary":
            is_waiting = partial(survivor.attempt, "pgrep -f '^cibadmin -C'")
            until("the handler creates its constraint", lambda: is_waiting()[0] == 0, interval=5)
            time.sleep(LATE_CONFIRMATION_S)
            require(is_waiting()[0] == 0, "the handler's cibadmin gave up before the confirmation")
            require(" s---" in drbd_state(survivor), "I/O was not suspended while the peer was unclean")
        else:
            time.sleep(15)
            require("ro:Secondary/" in drbd_state(survivor), "the replica was promoted before fencing")
        state = survivor.run(f"""cibadmin -Q --xpath "//node_state[@uname='{victim.name}']" --no-children""")
        require('in_ccm="false"' in state and 'expected="member"' in state, f"not unclean in the CIB: {state}")
        survivor.run(f"rota stonith confirm {victim.name} --i-verified-it-is-off")

    def replication_cuts(self) -> str:
        """Cuts the replication link twice. The primary continues, and no node is fenced."""
        primary = self.node_in_role("Primary")
        secondary = self.cluster.peer_of(primary)
        boots = [(node.power_ons, len(node.resets)) for node in self.cluster.nodes]
        began = time.monotonic()
        for _ in range(2):
            secondary.disconnect("replication")
            until("the peer is outdated", lambda: "ds:UpToDate/Outdated" in drbd_state(primary))
            self.writer.wait_for_writes()
            require(self.has_constraint(primary), "the outdated replica is not banned from promotion")
            handler = f"DRBD_RESOURCE=mysql DRBD_PEER={secondary.name} /usr/lib/drbd/crm-fence-peer.sh"
            code, _output = primary.attempt(handler)
            require(code == 4, f"the handler did not recognise its own constraint: exit code {code}")
            secondary.connect("replication")
            self.wait_until_redundant()
        require(self.node_in_role("Primary") is primary, "the primary moved")
        require([(node.power_ons, len(node.resets)) for node in self.cluster.nodes] == boots, "a node was fenced")
        return self.writer.verify(began)
