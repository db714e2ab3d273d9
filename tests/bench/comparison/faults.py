"""The ways in which a host dies. Each lasts for a `with` block, and ends when the host can be recovered."""

import contextlib
import os
import signal
from collections.abc import Callable, Iterator
from typing import Any

from harness import switch
from harness.addresses import bmc_address
from harness.polling import wait_until
from harness.processes import paused

from .clusters import TIMEOUT_S, VIRTUAL_IP, Cluster, ResourceManager
from .processes import daemon_processes

Fault = Callable[[Any, str], contextlib.AbstractContextManager[None]]
#: How long the hook is repeated. It fails until the killed daemon has released its sockets.
CRASH_HOOK_S = 5


@contextlib.contextmanager
def power_cut(cluster: Cluster, host: str) -> Iterator[None]:
    cluster.lab.power_off(host)
    yield


@contextlib.contextmanager
def power_cut_with_bmc(cluster: ResourceManager, host: str) -> Iterator[None]:
    """The BMC loses power too, and both get it back when the cluster counts the host as fenced."""
    with switch.dropping(cluster.lab, [f"ip daddr {bmc_address(host)}"]):
        cluster.lab.power_off(host)
        yield
        wait_until(f"{host} counts as fenced", TIMEOUT_S, lambda: cluster.is_fenced(host), 0.5)
    cluster.lab.power_on(host)


@contextlib.contextmanager
def hang(cluster: Cluster, host: str) -> Iterator[None]:
    """The host sends nothing, and its BMC reports it as on."""
    # The kernel is the machine's and would keep answering, so the links go down too.
    cluster.lab.run(host, "ip link set bmc down")
    cluster.lab.isolate(host)
    with paused(cluster.lab, host):
        yield
        cluster.await_reset(host)


@contextlib.contextmanager
def panic(cluster: Cluster, host: str) -> Iterator[None]:
    """All processes stop. A crash kernel takes over at once, without the virtual IP, and runs the stack's hook."""
    lab = cluster.lab
    # Commands go elsewhere.
    lab.by_age.remove(host)
    lab.by_age.append(host)
    # Stopped daemons cannot react to each other's death.
    with paused(lab, host):
        for pid in daemon_processes(cluster, host):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        script = f"set -e; ip address flush dev ring0 to {VIRTUAL_IP}; {cluster.crash_hook()}"

        def run_hook() -> bool:
            return cluster.was_reset(host) or lab.run(host, script) is not None

        wait_until(f"the crash hook succeeds on {host}", CRASH_HOOK_S, run_hook, 0.02)
        yield
        cluster.await_reset(host)
