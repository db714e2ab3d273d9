"""The cluster under test: five members, two remote nodes, and services that detect their own second instance."""

import contextlib
import socket
from collections import Counter
from pathlib import Path

from comparison.client import NAME_PORT
from comparison.clusters import TIMEOUT_S, VIRTUAL_IP
from comparison.processes import daemon_processes
from comparison.rota import Rota
from harness.polling import wait_until
from harness.stacks import Stack

MEMBERS = [f"node{number}" for number in range(1, 6)]
REMOTES = ["node6", "node7"]
HOSTS = MEMBERS + REMOTES
STATE_DIRECTORY = "/var/lib/rota"
AGENT = "ocf:soak:exclusive"


def service_of(host: str) -> str:
    """Each host has a service that returns to it after a fault."""
    return f"service-{host}"


class SoakCluster(Rota):
    member_hosts, spare_hosts = MEMBERS, REMOTES
    daemon_arguments = "supervise"
    boot_delay = Stack.boot_delay

    @property
    def locks(self) -> Path:
        return Path(self.lab.files, "locks")

    def agents(self) -> dict[str, str]:
        return super().agents() | {"soak/exclusive": (Path(__file__).parents[1] / "agent").read_text()}

    def boot_setup(self, host: str) -> str:
        """Gives a member's state a file system of its own, which disk faults can fill or freeze."""
        if host in REMOTES:
            return super().boot_setup(host)
        image = f"{self.lab.files}/{host}/state.img"
        return f"""{super().boot_setup(host)}
            [ -e {image} ] || {{ truncate --size 512M {image}; mkfs.ext4 -q -m 0 -b 4096 {image}; }}
            mountpoint -q {STATE_DIRECTORY} || {{
                mkdir -p {STATE_DIRECTORY}
                mount -o loop,noatime {image} {STATE_DIRECTORY}
                rm -rf {STATE_DIRECTORY}/lost+found
                chmod 700 {STATE_DIRECTORY}
            }}"""

    def deploy(self) -> None:
        self.locks.mkdir()
        self.form()
        for host in REMOTES:
            self.add_remote(host)
        self.command("rota resource defaults update failure-timeout=30s")
        self.create_virtual_ip(self.vip_agent)
        self.create_service("front")
        self.command("rota resource group add web vip front")
        self.create_service("database", "role=Promoted op monitor interval=5s role=Unpromoted promotable")
        self.command("rota constraint order promote database-clone then start web")
        for host in HOSTS:
            self.create_service(service_of(host))
            self.command(f"rota constraint location {service_of(host)} prefers {host}=100")
        self.wait_healthy()

    def create_service(self, name: str, options: str = "") -> None:
        parameters = f"name={name} directory={self.locks}"
        self.command(f"rota resource create {name} {AGENT} {parameters} op monitor interval=3s {options}")

    def path(self, host: str, path: str) -> Path:
        """A host's file as seen from outside, until the host reboots."""
        return Path(f"/proc/{self.lab.init_pid(host) or 'off'}/root{path}")

    def boots(self) -> Counter[str]:
        """How often each host has rebooted."""
        files = {host: self.log_directory(host) / "boots" for host in HOSTS}
        return Counter({host: file.read_text().count("\n") for host, file in files.items() if file.exists()})

    def stops(self) -> list[str]:
        """The agent's record of each stop and demotion of a running service."""
        file = self.locks / "stops"
        return file.read_text().splitlines() if file.exists() else []

    def daemon_pid(self, host: str) -> int:
        """The daemon as seen from outside: the supervisor's child, and not one of the helpers that run agents."""
        parents, arguments = {}, {}
        for pid in daemon_processes(self, host):
            # The process may have exited.
            with contextlib.suppress(OSError):
                arguments[pid] = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
                parents[pid] = int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
        for pid, parent in parents.items():
            if "supervise" in arguments.get(parent, []) and "keep-agent" not in arguments[pid]:
                return pid
        raise RuntimeError(f"no daemon is running on {host}")

    def wait_healthy(self) -> None:
        """Waits until every member reports a complete, idle cluster, and the virtual IP answers."""

        def is_healthy() -> bool:
            for member in MEMBERS:
                self._check_status(member)
            with socket.create_connection((VIRTUAL_IP, NAME_PORT), timeout=2) as connection:
                return bool(connection.recv(256))

        wait_until("the cluster recovers", TIMEOUT_S, is_healthy, 0.5)
        self.settle(TIMEOUT_S)

    def _check_status(self, member: str) -> None:
        status = self.status(member)
        online = {node["name"] for node in status["nodes"] + status["remotes"] if node["state"] == "online"}
        roles = Counter((it["id"].partition(":")[0], it["role"]) for it in status["resources"] if not it["failed"])
        expected = Counter((name, "Started") for name in ["vip", "front", *map(service_of, HOSTS)])
        expected += {("database", "Promoted"): 1, ("database", "Unpromoted"): len(HOSTS) - 1}
        problems = {
            "nodes that are not online": set(HOSTS) - online,
            "missing instances": dict(expected - roles),
            "pending actions": status["pending"],
            "pending fencing": status["fencing_now"],
        }
        if any(problems.values()) or not status["quorum"]:
            raise RuntimeError(f"{member} reports quorum={status['quorum']} and {problems}")
