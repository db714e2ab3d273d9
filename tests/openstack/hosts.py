"""Lab hosts with systemd."""

import os
import subprocess
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from booted import BootedLab
from harness import polling
from harness.addresses import address as address
from harness.lab import Lab, built

ROOT = Path(__file__).resolve().parents[2]
#: The directory of the hosts that the script debian13 has booted, if this process runs under it.
BOOTED_LAB = os.environ.get("ROTA_BOOTED_LAB")


def log(text: str) -> None:
    print(f"{time.strftime('%T')} {text}", flush=True)


def wait_until(what: str, fact: Callable[[], object], limit: float = 600, interval: float = 3) -> None:
    """Polls until `fact` is true. An exception counts as false."""
    polling.wait_until(what, limit, fact, interval)


def in_parallel(action: Callable[[str], object], hosts: Iterable[str]) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(action, hosts))


class Hosts:
    """node1 and so on. The calling thread moves into the network of the lab's client."""

    def __init__(self, count: int) -> None:
        self.programs, tool = built()
        self._lab: Any = BootedLab(Path(BOOTED_LAB)) if BOOTED_LAB else Lab(tool, "systemd", hosts=count)
        self.names = [f"node{index + 1}" for index in range(count)]
        self._lab.by_age = list(self.names)
        #: A directory that all hosts see.
        self.shared = Path(self._lab.files)

    def build_package(self, name: str) -> None:
        """Builds one of Rota's Debian packages into the shared directory."""
        variables = os.environ | {"ROTA_BIN_DIR": self.programs, "ROTA_PACKAGE": name, "ROTA_DEB_COMPRESSION": "none"}
        subprocess.run([ROOT / "packaging/deb", self.shared], env=variables, check=True, stdout=subprocess.DEVNULL)

    def run(self, host: str, script: str, given: bytes = b"") -> str:
        """The output of a shell script; raises RuntimeError if a command fails."""
        return str(self._lab.run(host, f"set -e\n{script}", given, 900).decode())

    def write(self, host: str, path: str, text: str) -> None:
        self._lab.write(host, path, text)

    def power_off(self, host: str) -> None:
        self._lab.power_off(host)

    def power_on(self, host: str) -> None:
        self._lab.power_on(host)

    def has_power(self, host: str) -> bool:
        return bool(self._lab.has_power(host))

    def isolate(self, host: str) -> None:
        """Takes down both cluster links until the next boot. The host keeps running."""
        self._lab.isolate(host)

    def silence_link(self, host: str) -> None:
        """Drops everything on the service link, which keeps its carrier."""
        chains = "".join(
            f"chain {hook} {{ type filter hook {hook} device ring0 priority 0; policy drop; }}\n"
            for hook in ("ingress", "egress")
        )
        self.run(host, "nft -f -", f"table netdev silence {{\n{chains}}}\n".encode())

    def restore_link(self, host: str) -> None:
        """Ends `silence_link`."""
        self.run(host, "nft delete table netdev silence")

    def save_logs(self) -> Path:
        """Copies the hosts' /var/log out of the lab."""
        saved = Path(f"{BOOTED_LAB or self.shared}-logs")
        saved.mkdir(exist_ok=True)
        for host in self.names:
            disk = self._lab.disk(host) if BOOTED_LAB else self.shared / host / "disk"
            subprocess.run(["cp", "-aT", disk / "var/log", saved / host], check=False)
        return saved

    def down(self) -> None:
        self._lab.down()
