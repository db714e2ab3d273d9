"""Delays the frames at ports of the lab's switch. It relays them through TAP devices, as not every kernel has netem."""

import contextlib
import ctypes
import fcntl
import heapq
import os
import random
import select
import struct
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from harness import switch
from harness.lab import CLONE_NEWNET, Lab

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x2, 0x1000


@contextlib.contextmanager
def delaying(lab: Lab, ports: list[str], delay_s: float, jitter_s: float) -> Iterator[None]:
    """Each frame has its own random delay, so frames overtake each other."""
    partners: dict[int, int] = {}
    prepare = divert = restore = remove = ""
    done = threading.Event()
    with contextlib.ExitStack() as descriptors, ThreadPoolExecutor(1) as thread:
        for number, port in enumerate(ports):
            bridge, detour = f"br-{port.partition('-')[2]}", f"detour{number}"
            near, far = (thread.submit(open_tap, lab, f"{end}{number}").result() for end in ("near", "far"))
            for descriptor in near, far:
                descriptors.callback(os.close, descriptor)
            partners |= {near: far, far: near}
            prepare += f"link add {detour} up type bridge\nlink set near{number} master {detour} up\n"
            prepare += f"link set far{number} master {bridge} up\n"
            divert += f"link set {port} master {detour}\n"
            restore += f"link set far{number} nomaster\nlink set {port} master {bridge}\n"
            remove += f"link delete {detour}\n"
        relaying = thread.submit(relay, partners, delay_s, jitter_s, done)
        try:
            switch.run(lab, ["ip", "-batch", "-"], prepare + divert)
            yield
        finally:
            # A host that was fenced meanwhile may have no ports.
            switch.run(lab, ["ip", "-force", "-batch", "-"], restore + remove, check=False)
            done.set()
        if relaying.result() == 0:
            raise RuntimeError(f"no frame was delayed at {ports}")


def open_tap(lab: Lab, name: str) -> int:
    """Moves the calling thread into the switch, and creates a device there that lasts until it is closed."""
    with open(switch.namespace(lab)) as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "failed to enter the switch's network namespace")
    descriptor = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return descriptor


def relay(partners: dict[int, int], delay_s: float, jitter_s: float, done: threading.Event) -> int:
    """Passes each device's frames to its partner, and returns their number."""
    queue: list[tuple[float, int, bytes]] = []
    count = 0
    while not done.is_set():
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else delay_s
        for source in select.select(list(partners), [], [], timeout)[0]:
            due = time.monotonic() + delay_s + random.uniform(-jitter_s, jitter_s)
            heapq.heappush(queue, (due, partners[source], os.read(source, 65536)))
        while queue and queue[0][0] <= time.monotonic():
            _, destination, frame = heapq.heappop(queue)
            os.write(destination, frame)
            count += 1
    return count
