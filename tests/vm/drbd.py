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


def drbd_state(node: Guest) -> str:
    """The content of /proc/drbd, or an error message."""
    return node.attempt('echo "$(</proc/drbd)"', timeout=20)[1]


def server_identity(node: Guest) -> str:
    """Changes at each start of MariaDB, and fails unless it runs."""
    return node.run("systemctl is-active mariadb; systemctl show -P InvocationID mariadb")


class Drbd:
    """The scenarios. Each begins and ends with both replicas up to date and a client writing."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.writer = Writer()

    def scenarios(self) -> dict[str, Callable[[], str]]:
        """Each node fails in each role, with and without its BMC. In this order, the primary rarely has to move."""
        first, second = self.cluster.nodes
        cuts = [
            (first, "Primary", False),
            (first, "Secondary", False),
            (second, "Primary", False),
            (second, "Secondary", False),
            (first, "Primary", True),
            (second, "Primary", True),
            (second, "Secondary", True),
            (first, "Secondary", True),
        ]
        scenarios: dict[str, Callable[[], str]] = {"replication-cut-twice": self.replication_cuts}
        for victim, role, loses_bmc in cuts:
            name = f"{role.lower()}{'-and-bmc' if loses_bmc else ''}-power-cut-{victim.name}"
            scenarios[name] = partial(self.power_cut, victim, role, loses_bmc)
        return scenarios | {
            "outdated-replica": self.primary_lost_while_peer_is_outdated,
            "tie-breaker": self.secondary_lost_with_tie_breaker,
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

    def place_primary(self, node: Guest) -> None:
        """Moves the database, unless it runs there."""
        if self.node_in_role("Primary") is not node:
            node.run(f"rota resource move db {node.name} --wait=280; rota resource clear db")
            self.wait_until_redundant()
        require(self.node_in_role("Primary") is node, f"{node.name} was not promoted")

    def power_cut(self, victim: Guest, role: str, loses_bmc: bool) -> str:
        """Cuts the power of a node. If its BMC fails too, the only manual step is the confirmation."""
        survivor = self.cluster.peer_of(victim)
        self.place_primary(victim if role == "Primary" else survivor)
        server = server_identity(survivor) if role == "Secondary" else None
        boots = (survivor.power_ons, len(survivor.resets))
        began = time.monotonic()
        if loses_bmc:
            victim.stop_bmc()
        victim.power_off()
        if loses_bmc:
            self.confirm_late(victim, survivor, role)
        self.writer.wait_for_writes()
        require("ro:Primary/" in drbd_state(survivor), f"{survivor.name} is not the primary")
        # A node that fencing has rebooted may have resynchronised already.
        is_protected = self.has_constraint(survivor) or "ds:UpToDate/UpToDate" in drbd_state(survivor)
        require(is_protected, "the outdated replica is not banned from promotion")
        self.writer.verify(began)
        server = server or server_identity(survivor)
        log(f"{survivor.name} serves alone")
        if loses_bmc:
            victim.start_bmc()
            victim.power_on()
        victim.wait_for_boot()
        self.wait_until_redundant()
        require((survivor.power_ons, len(survivor.resets)) == boots, f"{survivor.name} was fenced too")
        require(server_identity(survivor) == server, f"MariaDB was restarted on {survivor.name}")
        return self.writer.verify(began)

    def secondary_lost_with_tie_breaker(self) -> str:
        """With a tie-breaker, the primary commits the handler's constraint before the confirmation."""
        first = self.cluster.nodes[0]
        first.run("rota quorum device add model disk device=/dev/vdc")
        until("the disk is usable", lambda: first.run("rota quorum device status").count(": usable\n") == 2)
        return self.power_cut(first, "Secondary", loses_bmc=True)

    def confirm_late(self, victim: Guest, survivor: Guest, role: str) -> None:
        """Confirms the fencing as late as an operator would."""
        until(f"{victim.name} is unclean", lambda: node_status(survivor, victim.name).get("state") == "unclean")
        if role == "Secondary":
            until("the handler has resumed I/O", lambda: "ds:UpToDate/Outdated C r" in drbd_state(survivor), interval=5)
            self.writer.wait_for_writes()
        else:
            time.sleep(60)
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
        primary.run("rota config --output-format cmd >/root/cluster.rota")
        for _ in range(2):
            secondary.disconnect("replication")
            until("the peer is outdated", lambda: "ds:UpToDate/Outdated" in drbd_state(primary))
            self.writer.wait_for_writes()
            primary.run("rota config apply /root/cluster.rota --prune")
            require(self.has_constraint(primary), "the outdated replica is not banned from promotion")
            handler = f"DRBD_RESOURCE=mysql DRBD_PEER={secondary.name} /usr/lib/drbd/crm-fence-peer.sh"
            code, _output = primary.attempt(handler)
            require(code == 4, f"the handler did not recognise its own constraint: exit code {code}")
            secondary.connect("replication")
            self.wait_until_redundant()
        require(self.node_in_role("Primary") is primary, "the primary moved")
        require([(node.power_ons, len(node.resets)) for node in self.cluster.nodes] == boots, "a node was fenced")
        return self.writer.verify(began)

    def primary_lost_while_peer_is_outdated(self) -> str:
        """Cuts replication, prunes with an unchanged file, and cuts the primary's power. Nothing takes over."""
        primary = self.node_in_role("Primary")
        secondary = self.cluster.peer_of(primary)
        began = time.monotonic()
        primary.run("rota config --output-format cmd >/root/cluster.rota; rota config apply /root/cluster.rota")
        # The node stays off, so that only the outdated replica is left.
        primary.run("rota property set stonith-action=off")
        secondary.disconnect("replication")
        until("the peer is outdated", lambda: "ds:UpToDate/Outdated" in drbd_state(primary))
        self.writer.wait_for_writes()
        output = primary.run("rota config apply /root/cluster.rota --prune")
        require("No change" in output, f"the unchanged file changed something: {output}")
        primary.power_off()
        until(f"{primary.name} is fenced", lambda: node_status(secondary, primary.name).get("state") == "offline")
        secondary.run("rota status wait 280")
        # DRBD does not know that this replica is outdated, and a monitor could still raise its promotion score.
        time.sleep(60)
        log(f"{secondary.name}: {drbd_state(secondary)}")
        require(self.has_constraint(secondary), "the outdated replica is not banned from promotion")
        require("ro:Secondary/" in drbd_state(secondary), "the outdated replica was promoted")
        secondary.connect("replication")
        primary.power_on()
        primary.wait_for_boot()
        self.wait_until_redundant()
        require(self.node_in_role("Primary") is primary, "the outdated replica was promoted")
        primary.run("rota property unset stonith-action")
        return self.writer.verify(began)
