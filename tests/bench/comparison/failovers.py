"""The scenarios in which a client sees an outage."""

import contextlib
import random
import time
from pathlib import Path

from harness import slow_bmc
from harness.lab import built
from harness.polling import wait_until

from . import faults, phases
from .client import Client, Outage
from .clusters import DEVICE_CHECK_S, SPARE, TIMEOUT_S, VIRTUAL_IP, Cluster, ResourceManager
from .keepalived import Keepalived
from .measurement import Runs, Sizes
from .processes import daemons, memory_mib
from .rota import Rota
from .watchdogs import Watchdogs

SERVICE_PORT = 7778
PID_FILE = "/run/service.pid"
#: The service's monitor interval, and the longest heartbeat interval of any column.
PERIOD_S = 1
SLOW_BMC_S = 5


def power_cut(cluster: Cluster, sizes: Sizes) -> Runs:
    for _ in range(sizes.failovers):
        yield cut_power(cluster, cluster.prepare_failover())


def power_cut_with_ipaddr2(cluster: Rota, sizes: Sizes) -> Runs:
    cluster.command("rota resource delete vip")
    cluster.create_virtual_ip("ocf:bench:IPaddr2")
    yield from power_cut(cluster, sizes)


def dc_loss(cluster: ResourceManager, sizes: Sizes) -> Runs:
    for _ in range(sizes.failovers):
        node = cluster.dc()
        cluster.move_virtual_ip(node)
        yield cut_power(cluster, node)


def cut_power(cluster: Cluster, node: str, not_before: float = 0) -> dict[str, float]:
    """Cuts the power of the node that has the virtual IP, and returns when that node is back."""
    outage = fail_over(cluster, node, faults.power_cut, not_before)
    figures = {"outage": outage.seconds}
    if isinstance(cluster, Rota) and node in cluster.member_hosts:
        figures |= phases.split(cluster, node, outage)
    cluster.recover(node)
    return figures


def fail_over(cluster: Cluster, node: str, fault: faults.Fault, not_before: float = 0) -> Outage:
    """Injects a fault into the node that has the virtual IP. The caller recovers the node."""
    # The client ends before the fault does.
    with contextlib.ExitStack() as lasting, Client(VIRTUAL_IP) as client:
        wait_until(f"the virtual IP answers from {node}", 30, lambda: client.steady_host() == node)
        time.sleep(max(0, not_before - time.monotonic()))
        # Otherwise each fault would come at the same point between two heartbeats.
        time.sleep(random.uniform(0, PERIOD_S))
        began = time.time()
        lasting.enter_context(fault(cluster, node))
        wait_until("the virtual IP fails over", TIMEOUT_S, lambda: client.steady_host(began) not in (None, node))
    return client.outage_since(began)


def _repeat(cluster: Cluster, sizes: Sizes, fault: faults.Fault) -> Runs:
    for _ in range(sizes.runs):
        node = cluster.prepare_failover()
        outage = fail_over(cluster, node, fault)
        cluster.recover(node)
        yield {"outage": outage.seconds}


def power_cut_with_watchdog(cluster: ResourceManager, sizes: Sizes) -> Runs:
    """The BMC is dead too, so only the watchdog's timeout can fence the node."""
    with Watchdogs(cluster) as watchdogs:
        cluster.enable_watchdogs(watchdogs.devices)
        for _ in range(sizes.runs):
            wait_until("all watchdogs are armed", TIMEOUT_S, watchdogs.are_armed)
            node = cluster.prepare_failover()
            outage = fail_over(cluster, node, faults.power_cut_with_bmc)
            cluster.recover(node)
            if watchdogs.expired != {node}:
                raise RuntimeError(f"expected only the watchdog of {node} to expire, not {sorted(watchdogs.expired)}")
            watchdogs.expired.clear()
            # The monitor of the node's fence device may have failed.
            cluster.command(f"{cluster.tools}crm_resource --cleanup")
            yield {"outage": outage.seconds}


def panic(cluster: Cluster, sizes: Sizes) -> Runs:
    return _repeat(cluster, sizes, faults.panic)


def hang(cluster: Cluster, sizes: Sizes) -> Runs:
    return _repeat(cluster, sizes, faults.hang)


def hang_with_slow_bmc(cluster: ResourceManager, sizes: Sizes) -> Runs:
    """The fault is a hang, because after a power cut the BMC has nothing to switch off."""
    with contextlib.ExitStack() as bmcs:
        for host in cluster.member_hosts:
            bmcs.callback(slow_bmc.stop, slow_bmc.start(cluster.lab, host, SLOW_BMC_S, Path(cluster.lab.files)))
        for host in cluster.member_hosts:
            cluster.command(f"rota stonith update fence-{host} ipport={slow_bmc.PORT}")
        for figures in hang(cluster, sizes):
            if cluster.waits_for_fencing and figures["outage"] < SLOW_BMC_S:
                raise RuntimeError("the virtual IP moved before the slow BMC could have cut the power")
            yield figures


def killed_service(cluster: ResourceManager | Keepalived, sizes: Sizes) -> Runs:
    """A process behind the virtual IP is killed."""
    return _tracked_service(cluster, sizes) if isinstance(cluster, Keepalived) else _managed_service(cluster, sizes)


def _tracked_service(cluster: Keepalived, sizes: Sizes) -> Runs:
    """Keepalived restarts nothing. The process runs on every member, and the virtual IP moves."""
    start = f"setsid {built()[1]} names {SERVICE_PORT} </dev/null >/dev/null 2>&1 & echo $! >{PID_FILE}"
    for host in cluster.member_hosts:
        cluster.lab.run(host, start)
    cluster.track_process(PID_FILE, PERIOD_S)
    for _ in range(sizes.failovers):
        # A member is eligible again after its next check, and an election may follow the reload.
        time.sleep(5 * PERIOD_S)
        node = cluster.prepare_failover()
        yield {"outage": _kill_service(cluster, node, random.uniform(0, PERIOD_S))}
        cluster.lab.run(node, start)


def _managed_service(cluster: ResourceManager, sizes: Sizes) -> Runs:
    """A monitor detects the failure, and the process restarts on the same node."""
    node = cluster.prepare_failover()
    cluster.command(f"rota constraint location vip prefers {node}")
    cluster.command(
        f"rota resource create service ocf:heartbeat:anything binfile={built()[1]} pidfile={PID_FILE} "
        f"cmdline_options='names {SERVICE_PORT}' op monitor interval={PERIOD_S}s timeout=20s"
    )
    cluster.command("rota constraint colocation add service with vip")
    for run in range(sizes.failovers):
        cluster.settle(TIMEOUT_S)
        # Each restart resets the monitor's timer, so these delays cover its interval evenly.
        yield {"outage": _kill_service(cluster, node, PERIOD_S * run / sizes.failovers)}


def _kill_service(cluster: Cluster, node: str, delay_s: float) -> float:
    with Client(VIRTUAL_IP, SERVICE_PORT) as client:
        wait_until(f"the service answers from {node}", 30, lambda: client.steady_host() == node)
        time.sleep(delay_s)
        before = time.time()
        cluster.lab.run(node, f"kill -KILL $(cat {PID_FILE})")
        killed = time.time()
        wait_until("the service answers again", TIMEOUT_S, lambda: client.steady_host(killed))
    return client.outage_since(before).seconds


def remote(cluster: ResourceManager, sizes: Sizes) -> Runs:
    """A remote node with the virtual IP loses power. Its daemon's memory is read while it holds the address.

    Pacemaker detects the loss at its next connection monitor, so its outage depends on the moment of the cut. One
    run, halfway through the monitor interval, gives the average case. Further runs would only repeat the timers. The
    tuned Pacemaker's interval is short, so it gets random moments like Rota."""
    cluster.add_remote(SPARE)
    time.sleep(DEVICE_CHECK_S)
    interval = cluster.remote_monitor_s
    cut = time.monotonic() + interval / 2 if interval else 0
    for _ in range(1 if interval else sizes.runs):
        cluster.move_virtual_ip(SPARE)
        pids = daemons(cluster, SPARE)
        memory = {"rss": memory_mib(pids, "Rss"), "pss": memory_mib(pids, "Pss")}
        if interval and time.monotonic() > cut:
            cut += interval
        yield cut_power(cluster, SPARE, cut) | memory
