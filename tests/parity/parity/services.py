"""The files that the runner shares with the agent on all hosts.

state/SERVICE[@ID]@NODE  an active instance; the file is not empty if it is promoted
power/NODE               locked by a process on that host, so instances end when it loses power
control/                 injected faults and held operations
monitors/                the last result for each instance
switching/NODE           locked while a slow BMC is about to cut that host's power
busy                     locked while an action is in progress
events                   lines of TIME NODE SERVICE EVENT [DETAILS]
"""

import ctypes
import fcntl
import os
import shutil
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from . import SUITE_DIR

#: Hosts have their own /tmp, /run and /var, but inherit what is mounted here.
SHARED = Path("/media")
STATE, CONTROL, EVENTS = SHARED / "state", SHARED / "control", SHARED / "events"
CLONE_NEWNS = 0x20000


class Instance(NamedTuple):
    service: str
    node: str
    promoted: bool = False

    def __str__(self) -> str:
        return f"{self.service}@{self.node}{'*' * self.promoted}"

    @classmethod
    def parse(cls, text: str) -> "Instance":
        service, node = text.rstrip("*").split("@")
        return cls(service, node, text.endswith("*"))


class Event(NamedTuple):
    node: str
    service: str
    kind: str
    details: list[str]


def mount() -> None:
    """Gives the calling thread, and the labs that it starts, a new and private SHARED."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "failed to create a mount namespace")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    if (SHARED / "recorder.service").exists():
        # That of the thread's previous cluster.
        subprocess.run(["umount", "--lazy", SHARED], check=True)
    # The source tree or the programs may be below it.
    hidden = {path: os.open(path, os.O_PATH) for path in SHARED.iterdir() if path.is_dir()}
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "parity", SHARED], check=True)
    for path, descriptor in hidden.items():
        bind = ["mount", "--mkdir", "--no-canonicalize", "--rbind", f"/proc/self/fd/{descriptor}", str(path)]
        subprocess.run(bind, check=True, pass_fds=[descriptor])
        os.close(descriptor)
    for name in "state", "power", "control", "monitors", "switching", "bin":
        (SHARED / name).mkdir()
    for name in "agent", "machine", "recorder.service":
        shutil.copy(SUITE_DIR / name, SHARED)
    EVENTS.touch()


def remove(*patterns: str) -> None:
    for pattern in patterns:
        for path in SHARED.glob(pattern):
            path.unlink(missing_ok=True)


def is_locked(name: str) -> bool:
    with (SHARED / name).open("a") as file:
        try:
            # Agents test the power locks too, and must not mistake this lock for the host's.
            fcntl.flock(file, (fcntl.LOCK_EX if name == "busy" else fcntl.LOCK_SH) | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def has_power(node: str) -> bool:
    """Whether the host has had power ever since the runner prepared it."""
    return is_locked(f"power/{node}")


def instances() -> list[Instance]:
    found = []
    for path in STATE.iterdir():
        service, *_, node = path.name.split("@")
        try:
            found.append(Instance(service, node, path.stat().st_size > 0))
        except FileNotFoundError:
            continue
    return sorted(instance for instance in found if has_power(instance.node))


def has_pending_monitor_fault() -> bool:
    return any((CONTROL / f"fault.{service}.monitor.{node}").exists() for service, node, _ in instances())


def events() -> list[Event]:
    lines = (line.split(" ") for line in EVENTS.read_text().splitlines())
    return [Event(node, service, kind, details) for _, node, service, kind, *details in lines]


def note(text: str) -> None:
    """Adds the runner's own lines to the event log."""
    with EVENTS.open("a") as file:
        file.writelines(f"{time.time():.6f} - - # {line}\n" for line in text.splitlines())
