"""Requests to every running service, each followed until it is carried out."""

import os
import time
import uuid
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import pairwise
from typing import Any

from api import Load
from hosts import log, wait_until
from tenant import Tenant

#: How long accepted requests may take, before they count as stranded.
PATIENCE = 180


@dataclass
class Outcome:
    """Times are those of time.monotonic()."""

    begun: float
    #: When the request was carried out or had failed; None while it is pending.
    ended: float | None
    #: Empty if it was carried out.
    problem: str


def monotonic(timestamp: str) -> float:
    return datetime.fromisoformat(timestamp).replace(tzinfo=UTC).timestamp() - time.time() + time.monotonic()


def volume_outcome(begun: float, volume: Any) -> Outcome:
    status = volume["status"]
    ended = None if status == "creating" else monotonic(volume["updated_at"])
    return Outcome(begun, ended, "" if status == "available" else status)


def server_outcome(begun: float, server: Any) -> Outcome:
    if server["status"] != "ACTIVE":
        ended = monotonic(server["updated"]) if server["status"] == "ERROR" else None
        return Outcome(begun, ended, f"{server['status']} {server.get('fault', {}).get('message', '')[:160]}")
    is_complete = server["addresses"] and server["os-extended-volumes:volumes_attached"]
    return Outcome(begun, monotonic(server["OS-SRV-USG:launched_at"]), "" if is_complete else "no port or volume")


def longest_gap(outcomes: list[Outcome]) -> float:
    done = sorted(one.ended for one in outcomes if one.ended and not one.problem)
    return max((later - earlier for earlier, later in pairwise(done)), default=float("inf"))


#: The port, path and interpretation of the list of each asynchronous kind of request.
LISTS = {
    "volume": (8776, "/v3/{project}/volumes/detail", volume_outcome),
    "server": (8774, "/v2.1/servers/detail", server_outcome),
}


class Workload:
    def __init__(self, tenant: Tenant, intervals: dict[str, float] | None = None) -> None:
        """`intervals` overrides the seconds between the requests of some kinds."""
        self.tenant, self.name, self.begun = tenant, uuid.uuid4().hex[:8], time.monotonic()
        #: From the fault to the end of the cluster's recovery. Only requests in progress then may fail.
        self.failover: tuple[float, float] | None = None
        requests: list[tuple[str, str, Callable[[], str], float]] = [
            ("keystone", "token", tenant.issue_token, 2),
            ("cinder", "volume", lambda: tenant.create_volume(self.name), 5),
            ("nova", "server", lambda: tenant.boot(self.name), 15),
            ("routers", "ping", tenant.ping, 0.5),
            ("routers", "lease", tenant.lease, 10),
            ("horizon", "session", tenant.session_user, 2),
            ("swift", "object", tenant.fetch_object, 2),
        ]
        running = tenant.cloud.running | {"keystone"}
        self.loads = {
            kind: Load(send, (intervals or {}).get(kind, interval))
            for service, kind, send, interval in requests
            if service in running
        }

    def outcomes(self, kind: str) -> list[Outcome]:
        results = list(self.loads[kind].results)
        if kind not in LISTS:
            return [Outcome(one.begun, one.finished, one.error) for one in results]
        port, path, interpret = LISTS[kind]
        listed = {one["id"]: one for one in self.tenant.call(port, f"{path}?name={self.name}")[f"{kind}s"]}
        return [
            interpret(one.begun, listed[one.value])
            if one.value in listed
            else Outcome(one.begun, one.finished, one.error or "missing")
            for one in results
        ]

    def may_fail(self, outcome: Outcome) -> bool:
        if not self.failover or outcome.problem == "missing":
            return False
        # OpenStack rounds its timestamps down to the second.
        return outcome.begun <= self.failover[1] and (outcome.ended is None or outcome.ended + 1 >= self.failover[0])

    def await_successes(self, count: int) -> None:
        """Waits until `count` new requests of each kind are carried out."""
        since = time.monotonic()
        for kind in reversed(self.loads):

            def have_succeeded(kind: str = kind) -> bool:
                return sum(one.begun > since and not one.problem for one in self.outcomes(kind)) >= count

            wait_until(f"new {kind} requests are carried out", have_succeeded, 300, 5)

    def await_pending(self) -> bool:
        """Waits for the requests so far that must not fail. Returns false if one is stranded."""
        now = time.monotonic()

        def have_ended() -> bool:
            outcomes = (one for kind in self.loads for one in self.outcomes(kind))
            return all(one.ended or one.begun > now or self.may_fail(one) for one in outcomes)

        with suppress(TimeoutError):
            wait_until("the accepted requests have ended", have_ended, PATIENCE, 5)
            return True
        return False

    def stop(self) -> None:
        for load in self.loads.values():
            load.stop_sending()
        for load in self.loads.values():
            load.stop()

    def report(self) -> int:
        """Logs the figures, and returns the number of requests that failed outside the failover."""
        origin, end = self.failover or (self.begun, self.begun)
        log(f"  failover {end - origin:.1f} s, load average {os.getloadavg()[1]:.0f}")
        violations = 0
        for kind in self.loads:
            outcomes = self.outcomes(kind)
            done = [one for one in outcomes if not one.problem]
            failed = [one for one in outcomes if one.problem]
            outside = sum(not self.may_fail(one) for one in failed)
            violations += outside + (not done)
            counts = f"{len(done)} done, {len(failed) - outside} failed in the failover, {outside} outside it"
            log(f"  {kind}: {counts}; longest gap {longest_gap(outcomes):.1f} s")
            for problem, count in Counter(one.problem for one in failed).items():
                times = [one.begun - origin for one in failed if one.problem == problem]
                log(f"    {count} requested at {min(times):+.0f} to {max(times):+.0f} s: {problem}")
        return violations
