"""Simulated watchdog devices. They reset nothing, but record whether they would have."""

import os
import select
import subprocess
import threading
import time
from pathlib import Path
from typing import Self

from .clusters import Cluster

DRIVER = "/etc/rota-lab/watchdog-driver.so"
#: A node that resets itself must not reach the kernel, which is the machine's. Without SysRq, only its host ends.
HIDE_SYSRQ = """echo 1 >/run/sysrq
for file in /proc/sysrq-trigger /proc/sys/kernel/sysrq; do
    [ ! -e $file ] || mount --bind /run/sysrq $file || exit 1
done
"""
#: The bytes in a device's pipe. Each also restarts the countdown, except the one that disarms.
TIMEOUT_OFFSET, DISARM = 128, ord("V")
INITIAL_TIMEOUT_S = 60


class Watchdogs:
    """One device for each member, for the duration of a `with` block. Only new processes can use it."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        #: Paths that are the same inside and outside the hosts.
        self.devices = {host: Path(cluster.lab.files, f"watchdog-{host}") for host in cluster.member_hosts}
        #: The hosts whose watchdogs have expired.
        self.expired: set[str] = set()
        self._deadlines: dict[str, float] = {}
        self._pipes: dict[int, str] = {}
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> Self:
        lab = self._cluster.lab
        source, driver = Path(__file__).with_name("watchdog-driver.c"), Path(lab.files, "watchdog-driver.so")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", driver, source], check=True)
        for host, device in self.devices.items():
            lab.write(host, "/etc/rota-lab/hide-sysrq", HIDE_SYSRQ)
            lab.run(host, "sed -i '1a . /etc/rota-lab/hide-sysrq' /etc/rota-lab/boot && sh /etc/rota-lab/hide-sysrq")
            lab.run(host, f"install -m 644 {driver} {DRIVER} && echo {DRIVER} >/etc/ld.so.preload")
            os.mkfifo(device)
            # With a writer of its own, the pipe outlasts the daemons that open it.
            self._pipes[os.open(device, os.O_RDWR)] = host
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self._thread.join()
        for pipe in self._pipes:
            os.close(pipe)

    def are_armed(self) -> bool:
        return len(self._deadlines) == len(self.devices)

    def _run(self) -> None:
        timeouts = dict.fromkeys(self.devices, INITIAL_TIMEOUT_S)
        while not self._stopping.is_set():
            for pipe in select.select(self._pipes, [], [], 0.1)[0]:
                host = self._pipes[pipe]
                for byte in os.read(pipe, 256):
                    if byte > TIMEOUT_OFFSET:
                        timeouts[host] = byte - TIMEOUT_OFFSET
                    self._deadlines[host] = time.monotonic() + timeouts[host]
                    if byte == DISARM:
                        del self._deadlines[host]
            for host, deadline in list(self._deadlines.items()):
                if deadline < time.monotonic():
                    self.expired.add(host)
                    del self._deadlines[host]
