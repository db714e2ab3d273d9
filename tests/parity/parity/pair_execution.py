"""Runs one scenario on a pair, in which either node may be the one that continues."""

import time
from contextlib import ExitStack
from dataclasses import replace
from xml.etree.ElementTree import Element, ParseError

from harness import switch
from harness.addresses import bmc_address
from harness.processes import paused
from harness.switch import RINGS

from . import judge, services
from . import scenario as steps
from .clusters import Cluster, LabError
from .execution import Execution
from .outcome import Checkpoint, Outcome
from .scenario import PAIR, Scenario
from .services import CONTROL, EVENTS, Instance

#: A pair has recovered when this many samples in a row say so, with no agent activity between them.
SAMPLES, SAMPLE_S = 3, 1


class PairExecution(Execution):
    """Both stacks can report idle while they wait to detect a loss or to fence, so idleness alone ends no wait."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self.faults = ExitStack()
        self.is_split = False
        self.isolated: set[str] = set()
        self.hung: set[str] = set()
        #: The nodes whose daemons were killed and stay down.
        self.crashed: set[str] = set()
        #: The node whose agent was asked to write an attribute.
        self.writer = ""
        #: The number of events at the last checkpoint.
        self.observed_events = 0
        #: The positions of the events during a split without fencing, in which both nodes may start a service.
        self.unfenced_events: set[int] = set()

    def run(self, scenario: Scenario) -> Outcome:
        with self.faults:
            outcome = super().run(scenario)
        events = [event for number, event in enumerate(services.events()) if number not in self.unfenced_events]
        return replace(outcome, peaks=judge.find_peaks(events))

    def perform(self, step: steps.Step) -> None:
        cluster = self.cluster
        self.choose_admin()
        match step:
            case steps.RequireActive(node):
                if not {Instance("app", node, True), Instance("other", node)} <= set(services.instances()):
                    raise LabError(f"{node} is not the active node:\n{cluster.run('crm_mon -1rf', check=False)}")
            case steps.Split():
                self.drop(switch.between(*(switch.ports([node], RINGS) for node in PAIR)))
                self.is_split = True
            case steps.Isolate(node, hangs):
                self.drop(switch.at(switch.ports([node], [*RINGS, "bmc"])))
                self.is_split = True
                self.isolated.add(node)
                if hangs:
                    self.faults.enter_context(paused(cluster.lab, node))
                    self.hung.add(node)
            case steps.LoseBmc(node):
                self.drop([f"ip daddr {bmc_address(node)}"])
            case steps.KillDaemon(node, restarts):
                self.kill_daemon(node, restarts)
            case steps.WriteAttribute(node):
                self.writer = node
                (CONTROL / f"attribute.app.{node}").touch()
            case steps.Heal():
                self.faults.close()
                self.is_split, self.isolated, self.hung = False, set(), set()
            case steps.Boot(nodes):
                for node in nodes:
                    cluster.start_node(node)
                self.powered_off.difference_update(nodes)
                self.crashed.difference_update(nodes)
            case steps.Await(seconds):
                self.record(stuck=not self.await_recovery(seconds))
            case _:
                super().perform(step)

    def drop(self, matches: list[str]) -> None:
        self.faults.enter_context(switch.dropping(self.cluster.lab, matches, f"step{self.position}"))

    def kill_daemon(self, node: str, restarts: bool) -> None:
        units = self.cluster.units
        if not restarts:
            for unit in units.split():
                path = f"/run/systemd/system/{unit}.service.d/stay-down.conf"
                self.cluster.run(f"install -D -m 644 /dev/stdin {path}", node, "[Service]\nRestart=no\n")
            self.cluster.run("systemctl daemon-reload", node)
            self.crashed.add(node)
        # Not checked, because the peer may fence the node before the command returns.
        self.cluster.run(f"systemctl kill --kill-who=main --signal=KILL {units}", node, check=False)

    def running(self) -> set[str]:
        return self.cluster.members() - self.hung - self.crashed

    def choose_admin(self) -> None:
        self.cluster.admin = min(self.running() - self.isolated or self.running() or PAIR)

    def await_recovery(self, limit_s: int) -> bool:
        deadline, samples, previous = time.monotonic() + limit_s, 0, self.progress()
        # A pair that has recovered just before the deadline gets its remaining samples.
        while samples < SAMPLES and (samples or time.monotonic() < deadline):
            time.sleep(SAMPLE_S)
            recovered, current = self.has_recovered(), self.progress()
            samples, previous = samples + 1 if recovered and current == previous else 0, current
        return samples == SAMPLES

    def progress(self) -> tuple[int, set[str]]:
        return EVENTS.stat().st_size, self.running()

    def has_recovered(self) -> bool:
        running = self.running()
        if services.is_locked("busy") or any(services.is_locked(f"switching/{node}") for node in PAIR):
            return False
        if self.writer in running and self.is_write_pending():
            return False
        for node in sorted(running):
            self.cluster.admin = node
            if not (is_settled(self.status(), {node} if self.is_split else running) and self.cluster.is_idle()):
                return False
        return True

    def is_write_pending(self) -> bool:
        return (CONTROL / f"attribute.app.{self.writer}").exists()

    def status(self) -> Element:
        try:
            return self.cluster.status()
        except ParseError:
            # The node was fenced while it answered.
            return Element("unavailable")

    def record(self, stuck: bool) -> None:
        cluster = self.cluster
        self.choose_admin()
        expected_on = (cluster.started | self.stopped_nodes) - self.powered_off
        fenced = sorted(node for node in expected_on if not services.has_power(node))
        active, misreported, written = services.instances(), [], False
        for node in sorted(self.running()):
            services.note(f"the status on {node}:\n{cluster.run('crm_mon -1rf', node, check=False)}")
        if self.running():
            # In a split, no node can know what a peer with power runs.
            if not (self.is_split and len(cluster.members()) > 1):
                misreported = judge.find_misreported(self.status(), self.service_ids, active)
            written = bool(self.writer) and not self.is_write_pending() and self.read_attribute() == "lost"
        self.classify_events(fenced)
        checkpoint = Checkpoint(" ".join(map(str, active)), " ".join(fenced), " ".join(misreported), stuck)
        self.checkpoints.append(replace(checkpoint, split=self.is_split, written=written))
        services.note(f"{len(self.checkpoints)}: {self.checkpoints[-1]}")

    def read_attribute(self) -> str:
        query = f"crm_attribute --lifetime forever --node {self.writer} --name standby-state --query --quiet"
        return self.cluster.run(query, check=False, limit_s=10).strip()

    def classify_events(self, fenced: list[str]) -> None:
        events = services.events()
        new, self.observed_events = range(self.observed_events, len(events)), len(events)
        if self.is_split and not self.cluster.equipment.has_fencing:
            self.unfenced_events.update(new)
        # It makes no difference whether a node has stopped its services just before it is fenced.
        self.known_stops.update(number for number in new if events[number].node in fenced)


def is_settled(status: Element, reachable: set[str]) -> bool:
    """Whether a node has quorum, shows exactly the reachable nodes as online, and waits for no fencing or join."""
    return (
        status.find("summary/current_dc[@with_quorum='true']") is not None
        and {node.get("name") for node in status.iterfind("nodes/node[@online='true']")} == reachable
        and not any("true" in (node.get("unclean"), node.get("pending")) for node in status.iterfind("nodes/node"))
    )
