"""Splits an outage of Rota's virtual IP into phases. All hosts of the lab share one clock."""

import re
from datetime import datetime

from .client import Outage
from .rota import START_TIME_FILE, Rota

LOG_LINE = re.compile(r"^(\d{4}-\S+Z) +(.*)", re.MULTILINE)


def split(cluster: Rota, lost: str, outage: Outage) -> dict[str, float]:
    """The phases in milliseconds, which add up to the outage, and Rota's own share in percent."""
    agent_started = float(cluster.lab.run(outage.next_host, f"cat {START_TIME_FILE}"))
    if not outage.start < agent_started < outage.end:
        raise RuntimeError(f"the agent on {outage.next_host} did not start the virtual IP during the outage")
    logs = (cluster.log_directory(host) / "daemon.log" for host in cluster.member_hosts if host != lost)
    lines = [(_unix_time(stamp), text) for log in logs for stamp, text in LOG_LINE.findall(log.read_text())]

    def times(pattern: str, until: float = agent_started) -> list[float]:
        found = [time for time, text in lines if outage.start < time <= until and re.search(pattern, text)]
        if not found:
            raise RuntimeError(f"no member logged '{pattern}' between the power cut and the start of the virtual IP")
        return found

    detected = "(is|counts as) lost" if cluster.waits_for_fencing else "is suspect"
    detection = min(times(f"{lost} {detected}")) - outage.start
    bmc = 0.0
    if cluster.waits_for_fencing:
        # A later call powers the host on again, and does not delay the recovery.
        confirmed = min(times(f"{lost} is off"))
        called = min(times(rf"calling fence device.* target={lost}\b", confirmed))
        bmc = max(times(rf"fence device replied.* target={lost}\b", confirmed)) - called
    agent = outage.end - agent_started
    commits = outage.seconds - detection - bmc - agent
    phases = {"detection": detection, "commits": commits, "bmc": bmc, "agent": agent}
    return {name: 1000 * seconds for name, seconds in phases.items()} | {"share": 100 * commits / outage.seconds}


def _unix_time(stamp: str) -> float:
    return datetime.fromisoformat(stamp).timestamp()
