"""The scenarios. Each yields one tuple of figures per run, and raises an exception if a run fails."""

import glob
import itertools
import statistics
import time
from collections.abc import Callable
from typing import NamedTuple

from lab import NODES, wait_until

from .client import Client
from .clusters import REMOTE, TIMEOUT_S, VIRTUAL_IP
from .processes import cpu_seconds, daemons, memory_mib

#: One monitor interval of the virtual IP.
IDLE_S = 10
CHANGES = 20
RESOURCES = 100


def idle(cluster, runs):
    """The daemons on the DC, with a virtual IP and three fence devices configured. Agents are not counted."""
    pids = daemons(cluster, cluster.dc())
    for _ in range(runs):
        started, used = time.monotonic(), cpu_seconds(pids)
        time.sleep(IDLE_S)
        share = (cpu_seconds(pids) - used) / (time.monotonic() - started)
        yield memory_mib(pids, "Pss"), 100 * share


def change(cluster, runs):
    """The median duration of consecutive crm_attribute calls on a node other than the DC.

    With pcs, the result would mostly be Python's start-up time."""
    command = cluster.tool("crm_attribute --type crm_config --name benchmark-counter")
    for run in range(runs):
        values = [str(run * CHANGES + number) for number in range(CHANGES)]
        script = "".join(f"{command} --update {value} >/dev/null; echo $EPOCHREALTIME\n" for value in values)
        times = cluster.lab.run(cluster.non_dc(), "bash -e", f"echo $EPOCHREALTIME\n{script}".encode()).split()
        cluster.settle(TIMEOUT_S)
        stored = cluster.lab.run(cluster.dc(), f"{command} --query --quiet").decode().strip()
        if stored != values[-1]:
            raise RuntimeError(f"the property is '{stored}' on the DC, expected '{values[-1]}'")
        yield (1000 * statistics.median(float(end) - float(start) for start, end in itertools.pairwise(times)),)


def power_cut(cluster, runs):
    """The member with the virtual IP loses power. It is never the DC, so that all runs measure the same recovery."""
    for _ in range(runs):
        node = cluster.non_dc()
        cluster.move_virtual_ip(node)
        outage = _outage(cluster, node)
        cluster.wait_online(node)
        cluster.settle(TIMEOUT_S)
        yield (outage,)


def _outage(cluster, node, not_before=0):
    with Client(VIRTUAL_IP) as client:
        wait_until(f"the virtual IP answers from {node}", 30, lambda: client.steady_host() == node)
        time.sleep(max(0, not_before - time.monotonic()))
        cut = time.monotonic()
        cluster.lab.power_off(node)
        wait_until("the virtual IP fails over", TIMEOUT_S, lambda: client.steady_host() not in (None, node))
    cluster.wait_fenced(node)
    return client.outage_since(cut)


def converge(cluster, runs):
    """From one cibadmin call that adds the resources until the last agent has created its state file.

    'crm_resource --wait' would add its polling interval to Pacemaker's time."""
    lab, node = cluster.lab, cluster.non_dc()
    original = lab.run(node, cluster.tool("cibadmin --query --scope resources"))
    state_files = [f"/proc/{lab.init_pid(host)}/root/run/Dummy-*.state" for host in NODES]

    def running():
        return sum(len(glob.glob(pattern)) for pattern in state_files)

    for run in range(runs):
        # New names make every run include the probes.
        names = [f"dummy-{run}-{number}" for number in range(RESOURCES)]
        xml = f"<resources>{''.join(map(_dummy_xml, names))}</resources>"
        started = time.monotonic()
        lab.run(node, cluster.tool("cibadmin --modify --allow-create --scope resources --xml-pipe"), xml.encode())
        wait_until("all Dummy resources start", TIMEOUT_S, lambda: running() == RESOURCES, 0.02)
        elapsed = time.monotonic() - started
        cluster.settle(TIMEOUT_S)
        if missing := set(names) - cluster.started_resources():
            raise RuntimeError(f"crm_mon does not show these resources as started: {', '.join(sorted(missing))}")
        lab.run(node, cluster.tool("cibadmin --replace --scope resources --xml-pipe"), original)
        wait_until("all Dummy resources stop", TIMEOUT_S, lambda: running() == 0)
        cluster.settle(TIMEOUT_S)
        yield (elapsed,)


def _dummy_xml(name):
    return (
        f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy"><operations>'
        f'<op id="{name}-monitor" name="monitor" interval="60s" timeout="20s"/></operations></primitive>'
    )


def remote(cluster, runs):
    """A remote node with the virtual IP loses power. Its daemon's memory is read while it holds the address.

    Pacemaker detects the loss at its next connection monitor, so its outage depends on the moment of the cut. One
    run, halfway through the monitor interval, gives the average case. Further runs would only repeat the timers."""
    cluster.add_remote()
    interval = cluster.remote_monitor_s
    cut = time.monotonic() + interval / 2 if interval else 0
    for _ in range(1 if interval else runs):
        cluster.wait_online(REMOTE)
        cluster.move_virtual_ip(REMOTE)
        pids = daemons(cluster, REMOTE)
        rss, pss = memory_mib(pids, "Rss"), memory_mib(pids, "Pss")
        if interval and time.monotonic() > cut:
            cut += interval
        yield _outage(cluster, REMOTE, cut), rss, pss


class Scenario(NamedTuple):
    measure: Callable
    #: The table's row for each figure.
    labels: list[str]


#: In the order of execution: `idle` needs fresh daemons, and `remote` leaves its node in the cluster.
SCENARIOS = {
    "idle": Scenario(idle, ["Idle memory on the DC, PSS (MiB)", "Idle CPU on the DC (% of one core)"]),
    "change": Scenario(change, ["One configuration change (ms)"]),
    "power-cut": Scenario(power_cut, ["Virtual IP outage, power cut of a member (s)"]),
    "converge": Scenario(converge, [f"Probe and start {RESOURCES} resources (s)"]),
    "remote": Scenario(
        remote,
        ["Virtual IP outage, power cut of a remote node (s)", "Remote daemon, RSS (MiB)", "Remote daemon, PSS (MiB)"],
    ),
}
