"""The lab's processes and namespaces, as seen from outside."""

import contextlib
import os
import signal
import time
from collections.abc import Iterator
from pathlib import Path

from .lab import Lab


def network_namespace(lab: Lab, table: str, text: str) -> str:
    """Of the networks that children of rota-lab-tool hold, the one with this text in /proc/net/TABLE."""
    tool = lab._holder.pid
    for child in Path(f"/proc/{tool}/task/{tool}/children").read_text().split():
        if text in Path(f"/proc/{child}/net/{table}").read_text():
            return f"/proc/{child}/ns/net"
    raise RuntimeError(f"could not find the lab's network with {text.strip()}")


def pid_namespace(lab: Lab, host: str) -> str:
    return os.readlink(f"/proc/{lab.init_pid(host)}/ns/pid")


@contextlib.contextmanager
def paused(lab: Lab, host: str) -> Iterator[float]:
    """Stops all processes of a host, and yields the time at which the first one stopped."""
    namespace = pid_namespace(lab, host)
    # A descriptor cannot refer to another process after the host has been fenced.
    stopped: dict[int, int] = {}
    found, began = processes(namespace), time.monotonic()
    try:
        # A process may fork before it stops.
        while found:
            for pid in found:
                with contextlib.suppress(ProcessLookupError):
                    stopped[pid] = os.pidfd_open(pid)
                    signal.pidfd_send_signal(stopped[pid], signal.SIGSTOP)
            found = [pid for pid in processes(namespace) if pid not in stopped]
        yield began
    finally:
        for descriptor in stopped.values():
            with contextlib.suppress(ProcessLookupError):
                signal.pidfd_send_signal(descriptor, signal.SIGCONT)
            os.close(descriptor)


def processes(namespace: str) -> list[int]:
    found = []
    for directory in Path("/proc").glob("[0-9]*"):
        # The process may have exited.
        with contextlib.suppress(OSError):
            if os.readlink(directory / "ns/pid") == namespace:
                found.append(int(directory.name))
    return found
