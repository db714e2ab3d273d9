"""Controls the hosts that tests/platforms/lib.sh has booted, with the interface of `harness.lab.Lab`."""

import shlex
import subprocess
from pathlib import Path

from harness.polling import poll

ENVIRONMENT = "env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8".split()
#: Only ends a test that hangs.
POWER_TIMEOUT = 120


class BootedLab:
    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self.files = directory / "shared"

    def disk(self, host: str) -> Path:
        """The files that the host has written."""
        return self._directory / host / "upper"

    def _init_pid(self, host: str) -> str:
        parent = (self._directory / host / "pid").read_text().strip()
        return Path(f"/proc/{parent}/task/{parent}/children").read_text().split()[0]

    def run(self, host: str, script: str, given: bytes = b"", timeout: float = 600) -> bytes:
        enter = ["nsenter", "-t", self._init_pid(host), *"-m -n -p -u -i -r -w".split()]
        # Until systemd runs, process 1 may still have this machine's root directory.
        if Path(f"/proc/{enter[2]}/comm").read_text() != "systemd\n":
            raise RuntimeError(f"{host} has not booted yet")
        command = [*enter, *ENVIRONMENT, "sh", "-c", script]
        result = subprocess.run(command, input=given, capture_output=True, timeout=timeout)
        if result.returncode:
            output = (result.stdout + result.stderr).decode()
            raise RuntimeError(f"{host}: {script}: exit code {result.returncode}\n{output}")
        return result.stdout

    def write(self, host: str, path: str, text: str) -> None:
        self.run(host, f"mkdir -p {shlex.quote(str(Path(path).parent))}; cat >{shlex.quote(path)}", text.encode())

    def has_power(self, host: str) -> bool:
        return (self._directory / host / "power").read_text().strip() == "1"

    def _switch(self, host: str, is_on: bool) -> None:
        (self._directory / "switch").write_text(f"{host} {int(is_on)}\n")
        if not poll(lambda: self._has_switched(host, is_on), POWER_TIMEOUT, 0.1):
            raise TimeoutError(f"{host} did not switch {'on' if is_on else 'off'}")

    def _has_switched(self, host: str, is_on: bool) -> bool:
        if not is_on:
            return not self.has_power(host)
        try:
            self.run(host, "systemctl is-active basic.target")
        except (OSError, IndexError, RuntimeError):
            return False
        return True

    def power_off(self, host: str) -> None:
        self._switch(host, False)

    def power_on(self, host: str) -> None:
        self._switch(host, True)

    def down(self) -> None:
        """Does nothing: the hosts end with the script that booted them."""
