"""The scenarios, the columns that they apply to, and their rows in the tables."""

import statistics
from collections.abc import Callable
from typing import Any, NamedTuple

from . import blips, costs, failovers, growth
from .clusters import Cluster, ResourceManager
from .measurement import Runs, Sizes
from .rota import Rota, SuspicionRota, TunedRota


class Row(NamedTuple):
    figure: str
    #: May contain {small}, {large} and {remote_nodes}.
    label: str
    statistic: Callable[[list[float]], float] = statistics.median


class Scenario(NamedTuple):
    measure: Callable[[Any, Sizes], Runs]
    cluster_type: type[Cluster]
    rows: list[Row]
    #: Whether move-on-suspicion can change the result. If not, such a column would only repeat another.
    depends_on_fencing: bool = False

    def applies_to(self, cluster: Cluster) -> bool:
        is_repetition = isinstance(cluster, SuspicionRota) and not self.depends_on_fencing
        # The scenarios that run only on Rota compare builds and sizes, not settings.
        is_repetition |= isinstance(cluster, TunedRota) and self.cluster_type is Rota
        return isinstance(cluster, self.cluster_type) and not is_repetition


def outage_rows(event: str, figure: str = "outage") -> list[Row]:
    return [Row(figure, f"{event}: median outage (s)"), Row(figure, f"{event}: worst outage (s)", max)]


SCENARIOS = {
    "blip": Scenario(
        blips.longest_harmless,
        Cluster,
        [
            Row("harmless", "Longest blip without harm (s), higher is better", max),
            Row("harmful", "Shortest blip with harm (s), higher is better", min),
        ],
        True,
    ),
    "power-cut": Scenario(failovers.power_cut, Cluster, outage_rows("Power cut of a member"), True),
    "ipaddr2": Scenario(failovers.power_cut_with_ipaddr2, Rota, outage_rows("Power cut of a member, with IPaddr2")),
    "watchdog": Scenario(
        failovers.power_cut_with_watchdog,
        ResourceManager,
        outage_rows("Power cut with a dead BMC and a watchdog"),
        True,
    ),
    "panic": Scenario(failovers.panic, Cluster, outage_rows("Panic, with an instant crash kernel"), True),
    "hang": Scenario(failovers.hang, Cluster, outage_rows("Silent hang"), True),
    "slow-bmc": Scenario(
        failovers.hang_with_slow_bmc,
        ResourceManager,
        outage_rows(f"Silent hang, with a BMC that takes {failovers.SLOW_BMC_S} s"),
        True,
    ),
    "dc-loss": Scenario(failovers.dc_loss, ResourceManager, outage_rows("Power cut of the DC"), True),
    "killed-service": Scenario(failovers.killed_service, Cluster, outage_rows("Killed service")),
    "remote": Scenario(
        failovers.remote,
        ResourceManager,
        [
            Row("outage", "Power cut of a remote node: median outage (s)"),
            Row("rss", "Remote daemon, RSS (MiB)"),
            Row("pss", "Remote daemon, PSS (MiB)"),
        ],
    ),
    "change": Scenario(costs.change, ResourceManager, [Row("time", "One configuration change (ms)")]),
    "converge": Scenario(costs.converge, ResourceManager, [Row("time", "Probe and start {small:,} resources (s)")]),
    "idle": Scenario(
        costs.idle,
        Cluster,
        [Row("memory", "Idle memory of the DC, PSS (MiB)"), Row("cpu", "Idle CPU of the DC (% of one core)")],
    ),
    "resources": Scenario(
        growth.resources,
        Rota,
        [
            Row("disable-small", "Disable or enable one of {small:,} resources: CPU (ms)"),
            Row("disable-large", "Disable or enable one of {large:,} resources: CPU (ms)"),
            Row("attribute-small", "Set a node attribute with {small:,} resources: CPU (ms)"),
            Row("attribute-large", "Set a node attribute with {large:,} resources: CPU (ms)"),
        ],
    ),
    "fleet": Scenario(
        growth.remote_nodes,
        Rota,
        outage_rows("Power cut of a member, no remote nodes", "none")
        + outage_rows("Power cut of a member, {remote_nodes:,} remote nodes"),
    ),
}
