"""Maps the COLUMN arguments to clusters."""

import os
import shutil

from harness.lab import built

from .clusters import Cluster
from .keepalived import Keepalived
from .pacemaker import Pacemaker, TunedPacemaker
from .rota import Rota, SuspicionRota, TunedRota

ROTA_SUSPICION_MS = 400
#: Keepalived's detection time with advert_int 0.1.
VRRP_TUNED_DETECTION_MS = 300


def for_column(column: str, detection_ms: int | None, scenarios: set[str]) -> Cluster:
    """Returns a cluster that is not yet started. Raises ValueError if the column is unknown or lacks a program."""
    programs, lab_tool = built()
    name, _, directory = column.partition("=")
    cluster: Cluster
    if column in ("rota", "rota-tuned", "rota-suspicion") or (name and directory):
        programs = os.path.realpath(directory or programs)
        if name.endswith("-tuned"):
            cluster = TunedRota(programs, detection_ms or ROTA_SUSPICION_MS)
        else:
            cluster = (SuspicionRota if name.endswith("-suspicion") else Rota)(programs, detection_ms)
    elif column == "pacemaker":
        cluster = Pacemaker()
    elif column == "pacemaker-tuned":
        cluster = TunedPacemaker(detection_ms or ROTA_SUSPICION_MS)
    elif column == "keepalived":
        cluster = Keepalived(None)
    elif column == "keepalived-tuned":
        cluster = Keepalived(detection_ms or VRRP_TUNED_DETECTION_MS)
    else:
        raise ValueError(f"unknown column '{column}'; see --help")
    for program in [lab_tool, *cluster.required_programs(scenarios)]:
        if not shutil.which(program):
            raise ValueError(f"column {name}: could not find {program}; see --help")
    return cluster
