"""The cluster under test: its members and remote nodes, and services that detect their own second instance."""

import contextlib
import socket
from collections import Counter
from pathlib import Path

from comparison.client import NAME_PORT
from comparison.clusters import TIMEOUT_S, VIRTUAL_IP
from comparison.processes import daemon_processes
from comparison.rota import Rota
from harness.lab import NODES
from harness.polling import wait_until
from harness.stacks import Stack

STATE_DIRECTORY = "/var/lib/rota"
AGENT = "ocf:soak:exclusive"


def service_of(host: str) -> str:
    """Each host has a service that returns to it after a fault."""
    return f"service-{host}"


class SoakCluster(Rota):
    daemon_arguments = "supervise"
    boot_delay = Stack.boot_delay

    def __init__(self, programs: str, members: int, remotes: int) -> None:
        super().__init__(programs, detection_ms=None)
        hosts = [f"node{number + 1}" for number in range(members + remotes)]
        self.member_hosts, self.spare_hosts = hosts[:members], hosts[members:]
        self._stops_taken = 0

    @property
    def is_pair(self) -> bool:
        return len(self.member_hosts) == 2

    @property
    def locks(self) -> Path:
        return Path(self.lab.files, "locks")

    def agents(self) -> dict[str, str]:
        return super().agents() | {"soak/exclusive": (Path(__file__).parents[1] / "agent").read_text()}

    def boot_setup(self, host: str) -> str:
        """Gives a member's state a file system of its own, for the disk faults. A reboot ends write errors."""
        if host in self.spare_hosts:
            return super().boot_setup(host)
        image = f"{self.lab.files}/{host}/state.img"
        return f"""{super().boot_setup(host)}
            [ -e {image} ] || {{ truncate --size 512M {image}; mkfs.ext4 -q -m 0 -b 4096 {image}; }}
            mountpoint -q {STATE_DIRECTORY} || {{
                mkdir -p {STATE_DIRECTORY}
                mount -o loop,noatime {image} {STATE_DIRECTORY}
                rm -rf {STATE_DIRECTORY}/lost+found
                chmod 700 {STATE_DIRECTORY}
                [ ! -d {STATE_DIRECTORY}/log ] || chattr -R -i {STATE_DIRECTORY}/log
            }}"""

    def _fence(self) -> None:
        """Adds the devices that `form` does not add. Unlike the harness's method, it sets no property or default."""
        for host in self.member_hosts[: len(NODES)]:
            self.add_fence_device(host)

    def deploy(self) -> None:
        self.locks.mkdir()
        self.form()
        for host in self.spare_hosts:
            self.add_remote(host)
        self.create_virtual_ip(self.vip_agent)
        self.create_service("front")
        self.command("rota resource group add web vip front")
        self.create_service("database", "role=Promoted op monitor interval=5s role=Unpromoted promotable")
        self.command("rota constraint order promote database-clone then start web")
        for host in self.hosts():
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
        files = {host: self.log_directory(host) / "boots" for host in self.hosts()}
        return Counter({host: file.read_text().count("\n") for host, file in files.items() if file.exists()})

    def take_stops(self) -> list[str]:
        """The agent's record of each stop and demotion of a running service since the previous call."""
        file = self.locks / "stops"
        stops = file.read_text().splitlines()[self._stops_taken :] if file.exists() else []
        self._stops_taken += len(stops)
        return stops

    def virtual_ip_host(self) -> str:
        with socket.create_connection((VIRTUAL_IP, NAME_PORT), timeout=2) as connection:
            return connection.recv(256).decode().strip()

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
            for member in self.member_hosts:
                self._check_status(member)
            return bool(self.virtual_ip_host())

        wait_until("the cluster recovers", TIMEOUT_S, is_healthy, 0.5)
        self.settle(TIMEOUT_S)

    def _check_status(self, member: str) -> None:
        status = self.status(member)
        nodes = status["nodes"] + status.get("remotes", [])
        online = {node["name"] for node in nodes if node["state"] == "online"}
        roles = Counter((it["id"].partition(":")[0], it["role"]) for it in status["resources"] if not it["failed"])
        expected = Counter((name, "Started") for name in ["vip", "front", *map(service_of, self.hosts())])
        expected += {("database", "Promoted"): 1, ("database", "Unpromoted"): len(self.hosts()) - 1}
        problems = {
            "nodes that are not online": set(self.hosts()) - online,
            "missing instances": dict(expected - roles),
            "pending actions": status["pending"],
            "pending fencing": status["fencing_now"],
        }
        if any(problems.values()) or not status["quorum"]:
            raise RuntimeError(f"{member} reports quorum={status['quorum']} and {problems}")
