"""Memory and CPU time of a stack's daemons, read from outside their host."""

import contextlib
import ctypes
import os
import re
import time
from pathlib import Path

from harness.processes import pid_namespace, processes

from .clusters import Cluster


def daemons(cluster: Cluster, host: str) -> set[int]:
    """The pids of the stack's long-running processes on a host."""
    # Two samples exclude the children that exist only while an agent runs.
    pids = daemon_processes(cluster, host)
    time.sleep(1)
    pids &= daemon_processes(cluster, host)
    if not pids:
        raise RuntimeError(f"no cluster daemon is running on {host}")
    return pids


def daemon_processes(cluster: Cluster, host: str) -> set[int]:
    """The pids of all processes on a host that run one of the stack's daemon programs."""
    pids = set()
    for pid in processes(pid_namespace(cluster.lab, host)):
        # The process may have exited.
        with contextlib.suppress(OSError):
            if Path(f"/proc/{pid}/exe").readlink().name.startswith(cluster.daemon_prefixes):
                pids.add(pid)
    return pids


def memory_mib(pids: set[int], field: str) -> float:
    """The sum of `Pss` or `Rss`. PSS divides shared pages among all hosts of the lab, because they share a kernel."""
    rollups = [Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in pids]
    return sum(int(re.findall(rf"^{field}: +(\d+)", rollup, re.MULTILINE)[0]) for rollup in rollups) / 1024


def cpu_seconds(pids: set[int]) -> float:
    """The CPU time so far, without child processes. The 10 ms ticks in /proc are too coarse for an idle daemon."""
    libc, clock, total = ctypes.CDLL(None), ctypes.c_int(), 0.0
    for pid in pids:
        if error := libc.clock_getcpuclockid(pid, ctypes.byref(clock)):
            raise OSError(error, f"could not read the CPU time of process {pid}: {os.strerror(error)}")
        total += time.clock_gettime(clock.value)
    return total
