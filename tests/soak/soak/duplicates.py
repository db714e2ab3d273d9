"""The check for a second instance, which tests/soak/agent records."""

import contextlib

from comparison.rota import AGENTS

from .cluster import SoakCluster


def check(cluster: SoakCluster) -> None:
    with contextlib.suppress(FileNotFoundError):
        raise AssertionError(f"second instance: {(cluster.locks / 'duplicates').read_text().strip()}")


def verify_detection(cluster: SoakCluster) -> None:
    """Starts a service on two hosts, outside the cluster, to prove that the check would fail."""
    agent = f"OCF_RESKEY_name=calibration OCF_RESKEY_directory={cluster.locks} {AGENTS}/soak/exclusive"
    first, *_, last = cluster.hosts()
    check(cluster)
    cluster.lab.run(first, f"{agent} start")
    cluster.lab.run(last, f"! {agent} start")
    cluster.lab.run(first, f"{agent} stop")
    try:
        check(cluster)
    except AssertionError:
        (cluster.locks / "duplicates").unlink()
    else:
        raise RuntimeError("the agent did not record a deliberate second instance")
