"""MariaDB on DRBD under an enforcing SELinux policy."""

import time
from collections.abc import Callable
from functools import partial

from checks import require, until
from cluster import wait_until_idle
from drbd import Drbd
from guest import Guest


def require_domain(node: Guest, program: str, domain: str) -> None:
    """Fails unless the program runs, and in this domain."""
    found = node.run(f"ps -o context= -C {program}")
    require({line.split(":")[2] for line in found.split()} == {domain}, f"{program} runs as {found}")


class Enforcing(Drbd):
    """Each scenario also fails if a guest has logged a denial since its first boot."""

    def scenarios(self) -> dict[str, Callable[[], str]]:
        """DRBD's handlers, a power cut, Rota's other daemons, and a database that an agent starts."""
        scenarios: dict[str, Callable[[], str]] = {
            "replication-cut-twice": self.replication_cuts,
            "primary-power-cut": lambda: self.power_cut(self.node_in_role("Primary"), "Primary", loses_bmc=False),
            "daemons": self.reload_and_run_arbiter,
            "upstream-agents": self.move_with_upstream_agents,
        }
        return {name: partial(self.without_denials, scenario) for name, scenario in scenarios.items()}

    def without_denials(self, scenario: Callable[[], str]) -> str:
        """Runs a scenario, and then checks the domains and the consoles."""
        summary = scenario()
        require_domain(self.node_in_role("Primary"), "mariadbd", "mysqld_t")
        for node in self.cluster.nodes:
            require(node.run("cat /sys/fs/selinux/enforce") == "1", f"{node.name} is not enforcing")
            require_domain(node, "rotad", "cluster_t")
            console = (node.directory / "console.log").read_text(errors="replace")
            require("type=1403" in console, f"the console of {node.name} lacks the audit record of the policy load")
            denials = [line for line in console.splitlines() if "avc:  denied" in line or "type=1401" in line]
            require(not denials, f"{len(denials)} denials on {node.name}:\n" + "\n".join(denials[:20]))
        return f"{summary}; no denial"

    def reload_and_run_arbiter(self) -> str:
        """A reload executes the daemon again. The arbiter has no privileges, and systemd creates its directory."""
        node = self.node_in_role("Primary")
        node.run("systemctl reload rotad; systemctl start rota-arbiter")
        until("the arbiter listens", lambda: ":7611" in node.run("ss -Hltn"))
        node.run("systemctl stop rota-arbiter")
        labels = node.run("stat -c %C /var/lib/rota /run/rota/rota.sock")
        types = [label.split(":")[2] for label in labels.split()]
        require(types == ["cluster_var_lib_t", "cluster_var_run_t"], f"the state and the socket are {labels}")
        return "the daemon reloads and the arbiter listens"

    def move_with_upstream_agents(self) -> str:
        """Replaces the unit and Rota's address agent with ocf:heartbeat:mysql and IPaddr2, and moves the group."""
        primary = self.node_in_role("Primary")
        began = time.monotonic()
        primary.run(
            "rota resource delete db-ip; rota resource delete db-server; rota status wait 280\n"
            "rota resource create db-server ocf:heartbeat:mysql binary=/usr/bin/mariadbd-safe "
            "config=/etc/mysql/my.cnf pid=/run/mysqld/mysqld.pid socket=/run/mysqld/mysqld.sock "
            "op start timeout=300s op stop timeout=300s op monitor interval=30s timeout=60s --group db\n"
            "rota resource create db-ip ocf:heartbeat:IPaddr2 ip=10.10.0.100 cidr_netmask=24 "
            "op start timeout=120s op stop timeout=120s op monitor interval=30s timeout=120s --group db"
        )
        wait_until_idle(primary)
        self.writer.wait_for_writes()
        self.place_primary(self.cluster.peer_of(primary))
        return self.writer.verify(began)
