"""The scenarios that measure the same thing in a small and in a large cluster."""

import itertools
import re

from . import fleet
from .costs import add_resources, wait_started
from .failovers import cut_power
from .measurement import Runs, Sizes
from .processes import cpu_seconds, daemons
from .rota import Rota

OPERATIONS = 20


def resources(cluster: Rota, sizes: Sizes) -> Runs:
    """The CPU time of one command, in the client and all daemons together. Agents are not counted."""
    node, existing = cluster.non_dc(), 0
    # Rota delays a resource that is started again and again, so each pair of commands takes the next one.
    targets = itertools.cycle(range(sizes.resources[0]))
    updates = [f"tools/crm_attribute -N {node} --lifetime reboot --name load --update {n}" for n in range(OPERATIONS)]
    for size, count in zip(["small", "large"], sizes.resources, strict=True):
        names = [f"r{number}" for number in range(existing, count)]
        # No recurring monitor runs during the measurement.
        add_resources(cluster, node, names, "bench:minimal", "24h")
        wait_started(cluster, names)
        existing = count
        pids = {pid for host in cluster.member_hosts for pid in daemons(cluster, host)}
        for _ in range(sizes.runs):
            chosen = itertools.islice(targets, OPERATIONS // 2)
            toggles = [f"rota resource {verb} r{number} --wait" for number in chosen for verb in ["disable", "enable"]]
            yield {
                f"disable-{size}": _cpu_ms_per_command(cluster, node, pids, toggles),
                f"attribute-{size}": _cpu_ms_per_command(cluster, node, pids, updates),
            }


def _cpu_ms_per_command(cluster: Rota, node: str, pids: set[int], commands: list[str]) -> float:
    script = "".join(f"{cluster.words(command)} >/dev/null\n" for command in commands) + "times\n"
    before = cpu_seconds(pids)
    # The second line of 'times' has the user and system time of the shell's children.
    children = cluster.lab.run(node, "bash -e", script.encode()).decode().splitlines()[1]
    # The daemons may still be working on the last command.
    cluster.command("rota wait")
    clients = sum(60 * int(minutes) + float(seconds) for minutes, seconds in re.findall(r"(\d+)m([\d.]+)s", children))
    return 1000 * (cpu_seconds(pids) - before + clients) / len(commands)


def remote_nodes(cluster: Rota, sizes: Sizes) -> Runs:
    """The member with the virtual IP loses power: first without remote nodes, then as the gateway of a third."""
    for _ in range(sizes.failovers):
        yield {"none": cut_power(cluster, cluster.prepare_failover())["outage"]}
    fleet.add(cluster, sizes.remote_nodes)
    started = fleet.start_times(cluster)
    for _ in range(sizes.failovers):
        figures = cut_power(cluster, cluster.prepare_failover())
        figures["on-preferred-gateway"] = fleet.wait_balanced(cluster, sizes.remote_nodes)
        if fleet.start_times(cluster) != started:
            raise RuntimeError("the loss of a member restarted resources on remote nodes")
        yield figures
