"""The scenarios without a fault: idle daemons, one change, and many new resources."""

import glob
import itertools
import statistics
import time

from harness.polling import wait_until

from .clusters import DEVICE_CHECK_S, TIMEOUT_S, Cluster, ResourceManager
from .measurement import Runs, Sizes
from .processes import cpu_seconds, daemons, memory_mib

#: One monitor interval of the virtual IP.
IDLE_S = 10
CHANGES = 20


def idle(cluster: Cluster, sizes: Sizes) -> Runs:
    """The daemons on the DC or the VRRP master. Agents are not counted."""
    time.sleep(DEVICE_CHECK_S)
    pids = daemons(cluster, cluster.busiest_member())
    for _ in range(sizes.runs):
        started, used = time.monotonic(), cpu_seconds(pids)
        time.sleep(IDLE_S)
        share = (cpu_seconds(pids) - used) / (time.monotonic() - started)
        yield {"memory": memory_mib(pids, "Pss"), "cpu": 100 * share}


def change(cluster: ResourceManager, sizes: Sizes) -> Runs:
    """The median duration of consecutive crm_attribute calls on a node other than the DC.

    With pcs, the result would mostly be Python's start-up time."""
    command = cluster.tool("crm_attribute --type crm_config --name benchmark-counter")
    for run in range(sizes.runs):
        values = [str(run * CHANGES + number) for number in range(CHANGES)]
        script = "".join(f"{command} --update {value} >/dev/null; echo $EPOCHREALTIME\n" for value in values)
        times = cluster.lab.run(cluster.non_dc(), "bash -e", f"echo $EPOCHREALTIME\n{script}".encode()).split()
        cluster.settle(TIMEOUT_S)
        stored = cluster.lab.run(cluster.dc(), f"{command} --query --quiet").decode().strip()
        if stored != values[-1]:
            raise RuntimeError(f"the property is '{stored}' on the DC, expected '{values[-1]}'")
        yield {"time": 1000 * statistics.median(float(end) - float(start) for start, end in itertools.pairwise(times))}


def converge(cluster: ResourceManager, sizes: Sizes) -> Runs:
    """From one cibadmin call that adds the resources until the last agent has created its state file.

    'crm_resource --wait' would add its polling interval to Pacemaker's time."""
    lab, node, count = cluster.lab, cluster.non_dc(), sizes.resources[0]
    original = lab.run(node, cluster.tool("cibadmin --query --scope resources"))
    state_files = [f"/proc/{lab.init_pid(host)}/root/run/Dummy-*.state" for host in cluster.member_hosts]

    def running() -> int:
        return sum(len(glob.glob(pattern)) for pattern in state_files)

    for run in range(sizes.runs):
        # New names make every run include the probes.
        names = [f"dummy-{run}-{number}" for number in range(count)]
        started = time.monotonic()
        add_resources(cluster, node, names, "pacemaker:Dummy", "60s")
        wait_until("all Dummy resources start", TIMEOUT_S, lambda: running() == count, 0.02)
        elapsed = time.monotonic() - started
        wait_started(cluster, names)
        lab.run(node, cluster.tool("cibadmin --replace --scope resources --xml-pipe"), original)
        wait_until("all Dummy resources stop", TIMEOUT_S, lambda: running() == 0)
        cluster.settle(TIMEOUT_S)
        yield {"time": elapsed}


def add_resources(cluster: ResourceManager, node: str, names: list[str], agent: str, monitor_interval: str) -> None:
    """Adds resources of an OCF agent, PROVIDER:TYPE, in one change."""
    provider, kind = agent.split(":")
    xml = "".join(
        f'<primitive id="{name}" class="ocf" provider="{provider}" type="{kind}"><operations>'
        f'<op id="{name}-monitor" name="monitor" interval="{monitor_interval}" timeout="20s"/></operations></primitive>'
        for name in names
    )
    command = cluster.tool("cibadmin --modify --allow-create --scope resources --xml-pipe")
    cluster.lab.run(node, command, f"<resources>{xml}</resources>".encode())


def wait_started(cluster: ResourceManager, names: list[str]) -> None:
    cluster.settle(TIMEOUT_S)
    if missing := set(names) - cluster.started_resources():
        raise RuntimeError(f"crm_mon does not show these resources as started: {', '.join(sorted(missing))}")
