"""Samples memory, file descriptors and disk use, and judges whether they level off."""

import contextlib
import os
import re
import statistics
from collections import defaultdict
from pathlib import Path

from .cluster import STATE_DIRECTORY, SoakCluster

MIB = 1 << 20
MEMORY, DESCRIPTORS, DISK = "memory (MiB)", "descriptors", "disk (MiB)"
#: A figure has levelled off if it grew by at most this fraction, or by at most its tolerance.
GROWTH_MAX = 0.1
TOLERANCES = {MEMORY: 2, DESCRIPTORS: 6, DISK: 2}
#: These directories grow by design until they reach the limits in docs/limits.md, here in MiB. The history's limit
#: includes the copy that exists while it is trimmed. The scheduler inputs' limit is on their length, and each of the
#: 500 files ends in a partly used block.
CAPPED = {"history": 64 + 32, "plans": 32 + 2}


def disk_mib(directory: Path) -> float:
    """Counts allocated blocks, and so also reserved space."""
    blocks = 0
    for parent, _, files in os.walk(directory):
        for name in files:
            # The daemon may have deleted the file.
            with contextlib.suppress(FileNotFoundError):
                blocks += Path(parent, name).lstat().st_blocks
    return blocks * 512 / MIB


class Usage:
    """Takes a sample after each round, when the cluster is healthy."""

    def __init__(self, cluster: SoakCluster, spared: list[str]) -> None:
        self._cluster, self._spared = cluster, spared
        self._samples: defaultdict[tuple[str, str], list[float]] = defaultdict(list)
        self._pids: dict[str, int] = {}

    def sample(self) -> None:
        for host in self._cluster.hosts():
            self._samples[host, DISK].append(self._uncapped_disk_mib(host))
        # A restart would hide a leak, so only the daemons that no fault restarts are measured.
        for host in self._spared:
            pid = self._cluster.daemon_pid(host)
            if self._pids.setdefault(host, pid) != pid:
                raise AssertionError(f"the daemon on {host} restarted, so its memory and descriptors prove nothing")
            process = Path(f"/proc/{pid}")
            kib = re.findall(r"^(?:RssAnon|VmSwap):\s+(\d+)", (process / "status").read_text(), re.MULTILINE)
            self._samples[host, MEMORY].append(sum(map(int, kib)) / 1024)
            self._samples[host, DESCRIPTORS].append(len(os.listdir(process / "fd")))

    def _uncapped_disk_mib(self, host: str) -> float:
        total = 0.0
        for parent in map(Path, ["/etc", "/run", os.path.dirname(STATE_DIRECTORY)]):
            total += sum(map(disk_mib, self._cluster.path(host, str(parent)).glob("rota*")))
        for name, limit in CAPPED.items():
            size = disk_mib(self._cluster.path(host, f"{STATE_DIRECTORY}/{name}"))
            if size > limit:
                raise AssertionError(f"{STATE_DIRECTORY}/{name} on {host} has {size:.0f} MiB; its limit is {limit}")
            total -= size
        return total

    def check(self) -> None:
        """Prints the medians of the first and the second half of the samples, and compares them."""
        if min(map(len, self._samples.values()), default=0) < 2:
            raise AssertionError("the run was too short to compare memory, descriptors and disk use")
        growing = []
        print("| Host | Figure | Third quarter | Last quarter | Peak |", "|---" * 5 + "|", sep="\n")
        for (host, figure), values in sorted(self._samples.items()):
            middle = len(values) // 2
            earlier, later = statistics.median(values[:middle]), statistics.median(values[middle:])
            print(f"| {host} | {figure} | {earlier:.1f} | {later:.1f} | {max(values):.1f} |")
            if later - earlier > max(GROWTH_MAX * earlier, TOLERANCES[figure]):
                growing.append(f"{figure} on {host} grew from {earlier:.1f} to {later:.1f}")
        if growing:
            raise AssertionError(f"usage did not level off: {'; '.join(growing)}")
