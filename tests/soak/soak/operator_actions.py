"""Commands of an operator. Each function restores the configuration, and only `manual_fencing` justifies fencing."""

import os
import signal
import time
from xml.etree import ElementTree

from comparison.clusters import TIMEOUT_S
from comparison.processes import daemon_processes
from harness.polling import wait_until

from .cluster import service_of
from .round import Round


def _hold(round_: Round, xpath: str) -> None:
    """Holds an operator's change over a scheduled apply, and checks that the configuration still has it."""
    started = time.monotonic()
    round_.hold()
    round_.applier.wait_for_success(since=started)
    cib = ElementTree.fromstring(round_.operator(f"{round_.cluster.tools}cibadmin --query"))
    if cib.find(f"configuration/{xpath}") is None:
        raise AssertionError(f"the operator's change was undone: the configuration has no {xpath}")


def _nvpair(name: str, value: str) -> str:
    return f"nvpair[@name='{name}'][@value='{value}']"


def standby(round_: Round) -> None:
    host = round_.pick(harmless=True)
    round_.allow_evacuation(host)
    round_.operator(f"rota node standby {host}")
    _hold(round_, f"nodes/node[@uname='{host}']/*/{_nvpair('standby', 'on')}")
    round_.operator(f"rota node unstandby {host}")


def ban(round_: Round) -> None:
    host = round_.pick(harmless=True)
    resource = round_.rng.choice([service_of(host), "database-clone", "web"])
    round_.allow_stops(resource)
    round_.operator(f"rota resource ban {resource} {host}")
    _hold(round_, f"constraints/rsc_location[@rsc='{resource}'][@node='{host}'][@score='-INFINITY']")
    round_.operator(f"rota resource clear {resource}")


def disable(round_: Round) -> None:
    resource = round_.rng.choice(["database-clone", "web", *map(service_of, round_.hosts)])
    round_.allow_stops(resource)
    round_.operator(f"rota resource disable {resource}")
    _hold(round_, f"resources/*[@id='{resource}']/meta_attributes/{_nvpair('target-role', 'Stopped')}")
    round_.operator(f"rota resource enable {resource}")


def refresh(round_: Round) -> None:
    round_.operator("rota resource refresh")


def maintenance(round_: Round) -> None:
    round_.operator("rota property set maintenance-mode=true")
    _hold(round_, f"crm_config/*/{_nvpair('maintenance-mode', 'true')}")
    round_.operator("rota property unset maintenance-mode")


def temporary_resource(round_: Round) -> None:
    """A new name each time, so that anything left behind by a deleted resource accumulates."""
    name = f"temporary-{round_.rng.randrange(10**6)}"
    round_.allow_stops(name)
    round_.cluster.create_service(name)
    _hold(round_, f"resources/primitive[@id='{name}']")
    round_.operator(f"rota resource delete {name}")


def key_rotation(round_: Round) -> None:
    round_.operator("rota cluster keys rotate")


def daemon_reload(round_: Round) -> None:
    host = round_.pick()
    round_.allow_daemon_restart(host)
    os.kill(round_.cluster.daemon_pid(host), signal.SIGHUP)
    round_.hold()


def graceful_restart(round_: Round) -> None:
    host, cluster = round_.pick(round_.members), round_.cluster
    round_.allow_daemon_restart(host)
    round_.allow_evacuation(host)
    round_.lab.run(host, cluster.words("rota cluster stop"))
    wait_until(f"the daemon on {host} exits", TIMEOUT_S, lambda: not daemon_processes(cluster, host))
    round_.hold()
    cluster.start_daemon(host)


def manual_fencing(round_: Round) -> None:
    host = round_.pick()
    round_.allow_reboot(host)
    round_.operator(f"rota stonith fence {host}")
    round_.wait_fenced(host)
