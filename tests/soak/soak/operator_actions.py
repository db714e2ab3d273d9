"""Commands of an operator. Each function restores the configuration, and only `manual_fencing` justifies fencing."""

import os
import signal

from comparison.clusters import TIMEOUT_S
from comparison.processes import daemon_processes
from harness.polling import wait_until

from .cluster import HOSTS, MEMBERS, service_of
from .round import Round


def standby(round_: Round) -> None:
    host = round_.pick(harmless=True)
    round_.operator(f"rota node standby {host}")
    round_.hold()
    round_.operator(f"rota node unstandby {host}")


def ban(round_: Round) -> None:
    host = round_.pick(harmless=True)
    resource = round_.rng.choice([service_of(host), "database-clone", "web"])
    round_.operator(f"rota resource ban {resource} {host}")
    round_.hold()
    round_.operator(f"rota resource clear {resource}")


def disable(round_: Round) -> None:
    resource = round_.rng.choice(["database-clone", "web", *map(service_of, HOSTS)])
    round_.operator(f"rota resource disable {resource}")
    round_.hold()
    round_.operator(f"rota resource enable {resource}")


def refresh(round_: Round) -> None:
    round_.operator("rota resource refresh")


def maintenance(round_: Round) -> None:
    round_.operator("rota property set maintenance-mode=true")
    round_.hold()
    round_.operator("rota property unset maintenance-mode")


def temporary_resource(round_: Round) -> None:
    """A new name each time, so that anything left behind by a deleted resource accumulates."""
    name = f"temporary-{round_.rng.randrange(10**6)}"
    round_.cluster.create_service(name)
    round_.hold()
    round_.operator(f"rota resource delete {name}")


def key_rotation(round_: Round) -> None:
    round_.operator("rota cluster keys rotate")


def daemon_reload(round_: Round) -> None:
    host = round_.pick()
    round_.allow_daemon_restart(host)
    os.kill(round_.cluster.daemon_pid(host), signal.SIGHUP)
    round_.hold()


def graceful_restart(round_: Round) -> None:
    host, cluster = round_.pick(MEMBERS), round_.cluster
    round_.allow_daemon_restart(host)
    round_.lab.run(host, cluster.words("rota cluster stop"))
    wait_until(f"the daemon on {host} exits", TIMEOUT_S, lambda: not daemon_processes(cluster, host))
    round_.hold()
    cluster.start_daemon(host)


def manual_fencing(round_: Round) -> None:
    host = round_.pick()
    round_.allow_reboot(host)
    round_.operator(f"rota stonith fence {host}")
    round_.wait_fenced(host)
