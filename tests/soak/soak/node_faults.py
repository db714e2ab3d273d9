"""Faults of hosts, daemons and services. Each function returns when its fault is over."""

import contextlib
import os
import signal
import time

from comparison.clusters import TIMEOUT_S
from comparison.processes import daemon_processes
from harness import switch
from harness.polling import wait_until

from .cluster import service_of
from .round import Round


def power_cut(round_: Round) -> None:
    _cut_power(round_, round_.pick())


def power_cut_of_two(round_: Round) -> None:
    _cut_power(round_, round_.pick(round_.members), round_.pick())


def _cut_power(round_: Round, *hosts: str) -> None:
    round_.allow_reboot(*hosts)
    for host in hosts:
        round_.lab.power_off(host)
    round_.wait_fenced(*hosts)


def full_outage(round_: Round) -> None:
    """All members lose power. The remote nodes keep running."""
    cut_power_of_members(round_)
    for host in round_.members:
        round_.lab.power_on(host)


def cut_power_of_members(round_: Round) -> None:
    round_.allow_reboot(*round_.members)
    # The lab cuts the power host by host, and the last hosts must not fence the first meanwhile.
    with switch.dropping(round_.lab, switch.at(switch.ports(round_.members, [*switch.RINGS, "bmc"]))):
        for host in round_.members:
            round_.lab.power_off(host)


def hung_daemon(round_: Round) -> None:
    """The daemon and its supervisor stop, while the services keep running."""
    host = round_.pick()
    round_.allow_reboot(host)
    for pid in daemon_processes(round_.cluster, host):
        # The helper of an agent may have exited.
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGSTOP)
    round_.wait_fenced(host)


def brief_pause(round_: Round) -> None:
    pid = round_.cluster.daemon_pid(round_.pick(harmless=True))
    os.kill(pid, signal.SIGSTOP)
    time.sleep(round_.blip_seconds())
    os.kill(pid, signal.SIGCONT)


def killed_daemon(round_: Round) -> None:
    host = round_.pick()
    round_.allow_daemon_restart(host)
    pid = round_.cluster.daemon_pid(host)
    os.kill(pid, signal.SIGKILL)
    wait_until(f"the daemon on {host} restarts", TIMEOUT_S, lambda: round_.cluster.daemon_pid(host) != pid)
    round_.hold()


def killed_service(round_: Round) -> None:
    host = round_.pick(harmless=True)
    service = round_.rng.choice([service_of(host), "database"])
    if service == "database":
        round_.allow_stops("database-clone")
    pid_file = f"/run/soak-{service}.pid"
    pid = round_.lab.run(host, f"cat {pid_file}; kill -KILL $(cat {pid_file})")
    wait_until("the service restarts", TIMEOUT_S, lambda: round_.lab.run(host, f"cat {pid_file}") != pid)


def failed_stop(round_: Round) -> None:
    host = round_.pick()
    round_.allow_reboot(host)
    round_.lab.run(host, f"touch /run/soak-{service_of(host)}.fail-stop")
    round_.operator(f"rota resource ban {service_of(host)} {host}")
    round_.wait_fenced(host)
    # Otherwise the next failed stop on this host would block the service instead of causing fencing.
    round_.operator(f"rota resource cleanup {service_of(host)}")
    round_.operator(f"rota resource clear {service_of(host)}")
