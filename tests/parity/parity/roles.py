"""Finds the node that has a disturbance's role, since neither stack lets the runner choose the DC."""

from typing import NamedTuple

from . import services
from .clusters import Cluster, LabError, require
from .scenario import GATEWAY, HOME, Kind, Role


class Cast(NamedTuple):
    target: str
    #: The node that a partial loss separates from the target: its gateway, the DC, or for the DC the holder.
    peer: str
    dc: str


def assign(cluster: Cluster, role: Role) -> Cast:
    """Moves the service "app" if the role needs that."""
    status = cluster.status()
    shown_dc = status.find("summary/current_dc[@name]")
    holder = next(iter(holders()), None)
    if shown_dc is None or holder is None:
        raise LabError(f"the cluster has no DC, or the service is down:\n{cluster.run('crm_mon -1rf', check=False)}")
    dc = shown_dc.attrib["name"]
    if role == Role.REMOTE:
        gateway = status.find(f"resources/resource[@id='{HOME}']/node")
        if gateway is None:
            raise LabError("the remote node has no gateway")
        return Cast(HOME, gateway.attrib["name"], dc)
    eligible = [node for node in cluster.voters if cluster.kind == Kind.MEMBER or node != GATEWAY]
    if role == Role.DC_AND_HOLDER or (role == Role.IDLE and len(cluster.voters) == 2):
        holder = move(cluster, dc)
    elif holder == dc:
        holder = move(cluster, max(set(eligible) - {dc}))
    if role in (Role.DC, Role.DC_AND_HOLDER):
        return Cast(dc, holder, dc)
    return Cast(max(set(cluster.voters) - {dc, holder}) if role == Role.IDLE else holder, dc, dc)


def holders() -> list[str]:
    return [instance.node for instance in services.instances() if instance.service == "app"]


def move(cluster: Cluster, node: str) -> str:
    if holders() != [node]:
        cluster.run(f"crm_resource --resource app --move --node {node}")
        require(f"the service to move to {node}", lambda: holders() == [node])
        cluster.run("crm_resource --resource app --clear")
        cluster.settle()
    return node
