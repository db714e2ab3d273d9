"""Runs one scenario on a cluster."""

import time
from dataclasses import replace
from typing import assert_never
from xml.etree.ElementTree import fromstring

from harness.polling import poll

from . import cib, injection, judge, roles, services
from . import scenario as steps
from .clusters import MONITOR_S, POLL_S, Cluster, LabError, require
from .outcome import Checkpoint, Outcome
from .scenario import ADMIN, GATEWAY, HOME, MACHINE, VIRTUAL_IP, Scenario
from .services import CONTROL, STATE, Instance

COMMAND_S = 45
#: The least time between two disturbances. A later reaction to the first shows at the second's checkpoint.
AFTERMATH_S = 3


class Execution:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.checkpoints: list[Checkpoint] = []
        self.failed_steps: list[int] = []
        self.position = 0
        #: The service of each resource ID, including those of deleted resources.
        self.service_ids: dict[str, str] = {}
        self.uses_systemd = False
        self.powered_off: set[str] = set()
        self.stopped_nodes: set[str] = set()
        #: The positions of the events that manual changes caused.
        self.manual_events: set[int] = set()
        #: The positions of the stops that a disturbance's checkpoint lists, or that the runner caused around it.
        self.known_stops: set[int] = set()

    def run(self, scenario: Scenario) -> Outcome:
        for position, step in enumerate(scenario.steps):
            self.position = position
            services.note(str(step))
            self.perform(step)
            if isinstance(step, steps.Observe) and not (self.cluster.is_operable() or self.cluster.is_stopped()):
                break
        ignored = self.manual_events | self.known_stops
        events = [event for number, event in enumerate(services.events()) if number not in ignored]
        return Outcome(
            tuple(self.checkpoints), judge.count_restarts(events), judge.find_peaks(events), self.failed_steps
        )

    def perform(self, step: steps.Step) -> None:
        match step:
            case steps.Configure():
                xml = cib.render(self.cluster.baseline, step)
                self.cluster.replace_configuration(xml)
                self.read_services(xml)
            case steps.Run():
                self.run_command(step)
            case steps.Procedure():
                self.carry_out(step)
            case steps.Fault(operation, effect, service):
                (CONTROL / f"fault.{service}.{operation}.{HOME}").write_text(f"{effect}\n")
            case steps.Hold(operation, trigger, service):
                (CONTROL / f"hold.{service}.{operation}").touch()
                self.perform(trigger)
                require(f"the {operation} of {service}", lambda: any(one.kind == "held" for one in services.events()))
                # Lets the transition's other actions begin.
                time.sleep(1)
            case steps.StartByHand(service):
                self.start_by_hand(service)
            case steps.Kill():
                self.kill(step)
            case steps.RemoveAgent():
                self.cluster.set_agent_removed(True)
            case steps.Uninstall(version):
                (CONTROL / f"uninstalled.{version}").touch()
            case steps.Repair():
                self.repair()
            case steps.StopNode(node):
                self.cluster.stop_node(node)
                self.stopped_nodes.add(node)
            case steps.StartNode(node):
                self.cluster.start_node(node)
                self.powered_off.discard(node)
                poll(lambda: node in self.cluster.shown_members(), 30 if node in self.cluster.voters else 3, 1)
            case steps.Disturb(command, seconds):
                self.cluster.run(command.format(unit=self.cluster.units_of(HOME)), HOME, check=False)
                poll(lambda: not services.has_power(HOME), seconds, POLL_S)
            case steps.CutPower(with_bmc, node):
                self.cluster.set_bmc_blocked(with_bmc)
                for host in [node] + [HOME] * (Instance(MACHINE, node) in services.instances()):
                    self.powered_off.add(host)
                    self.cluster.lab.power_off(host)
            case steps.Disturbance():
                self.disturb(step)
            case steps.Sleep(seconds):
                time.sleep(seconds)
            case steps.Observe(settle):
                self.observe(settle)
            case steps.PairStep():
                raise LabError(f"{step} needs a pair")
            case _:
                assert_never(step)

    def carry_out(self, procedure: steps.Procedure) -> None:
        try:
            self.cluster.carry_out(procedure)
        except LabError as error:
            services.note(str(error))
            self.failed_steps.append(self.position)

    def disturb(self, step: steps.Disturbance) -> None:
        cluster, expected = self.cluster, {instance.service for instance in services.instances()}
        stops = self.take_stops()
        cast = roles.assign(cluster, step.target)
        self.take_stops()
        services.note(str(cast))
        began, recovery_s = time.monotonic(), 0.0
        if step.effect.is_lasting:
            with injection.lasting(cluster, step.effect, cast.target):
                if poll(lambda: services_outside(cast.target) >= expected, step.seconds, 0.1):
                    recovery_s = round(time.monotonic() - began, 1)
        elif not injection.transient(cluster, step, cast):
            self.failed_steps.append(self.position)
        services.note("the disturbance is over")
        time.sleep(AFTERMATH_S)
        if cluster.members() != cluster.started:
            # The fence device must be done with a host before the runner boots it.
            poll(lambda: all(map(cluster.lab.has_power, cluster.hosts)), 20, 1)
        self.observe(settle=True)
        excused = {cast.target} if step.effect.is_lasting else set()
        fenced = " ".join(sorted(set(self.checkpoints[-1].fenced.split()) - excused))
        stops += [instance for instance in self.take_stops() if instance.node not in excused]
        self.checkpoints[-1] = replace(
            self.checkpoints[-1],
            fenced=fenced,
            disturbance=str(step),
            stops=" ".join(map(str, stops)),
            recovery_s=recovery_s,
        )
        if fenced or excused or stops:
            cluster.rejoin()
            cluster.settle()
            self.take_stops()

    def take_stops(self) -> list[Instance]:
        """The instances that were stopped since the last call."""
        stops = {number: event for number, event in enumerate(services.events()) if event.kind == "stopped"}
        new = sorted(stops.keys() - self.known_stops)
        self.known_stops.update(new)
        return [Instance(stops[number].service, stops[number].node) for number in new]

    def run_command(self, step: steps.Run) -> None:
        before = self.cluster.configuration() if step.waits and is_holding() else None
        child = self.cluster.spawn(step.command, limit_s=COMMAND_S)
        if before:
            poll(lambda: child.poll() is not None or self.cluster.configuration() != before, 15, 1)
            release_hold()
        services.note("".join(child.communicate()))
        if child.returncode != 0:
            services.note(f"the command failed with exit code {child.returncode}")
            self.failed_steps.append(self.position)
        if "service=" in step.command or "cibadmin" in step.command:
            self.read_services(self.cluster.configuration())

    def read_services(self, configuration: str) -> None:
        for primitive in fromstring(configuration).iter("primitive"):
            name, service = (primitive.attrib["id"], primitive.find("instance_attributes/nvpair[@name='service']"))
            if primitive.get("class") == "systemd":
                self.service_ids[name], self.uses_systemd = "app", True
            elif primitive.get("class") == "ocf" and name != HOME:
                self.service_ids[name] = name if service is None else service.attrib["value"]

    def start_by_hand(self, service: str) -> None:
        occupied = {instance.node for instance in services.instances() if instance.service == service}
        node, first = (min(self.cluster.members() - occupied - {GATEWAY}, default=ADMIN), len(services.events()))
        if self.uses_systemd:
            # Rota's guard lets the unit start only with the override that the manual describes.
            override = "/run/started-only-by-the-rota-cluster/recorder.service/override"
            start = f"install -D /dev/null {override}; systemctl start recorder; rm {override}"
            self.cluster.run(start, node, check=False)
            self.manual_events.update(range(first, len(services.events())))
        else:
            (STATE / f"{service}@{node}").touch()

    def kill(self, step: steps.Kill) -> None:
        nodes = [instance.node for instance in services.instances() if instance.service == step.service]
        if not nodes:
            return
        node, first = max(nodes), len(services.events())
        services.remove(f"state/{step.service}@*{node}", f"control/broken.{step.service}.{node}")
        if self.uses_systemd:
            self.cluster.run("systemctl kill --signal=KILL recorder", node)
            time.sleep(MONITOR_S)
        elif step.monitored:
            poll(lambda: any(one[:2] == (node, step.service) for one in services.events()[first:]), MONITOR_S, POLL_S)

    def repair(self) -> None:
        was_broken = any(CONTROL.glob("broken.*"))
        services.remove("control/fault.*", "control/broken.*")
        self.cluster.set_agent_removed(False)
        if was_broken:
            # Otherwise the monitor's recovery would race with the next step.
            time.sleep(2)
            self.cluster.settle()

    def observe(self, settle: bool) -> None:
        cluster, stuck = self.cluster, False
        if settle:
            release_hold()
            stuck = not cluster.settle()
            if not stuck and cluster.is_operable() and not cluster.has_noticed_losses():
                stuck = not (poll(cluster.has_noticed_losses, 20, 1) and cluster.settle())
        misreported = self.find_misreported()
        if misreported and settle and not stuck:
            # The status may lag by a monitor's interval.
            time.sleep(2)
            stuck = not cluster.settle()
            misreported = self.find_misreported()
        if cluster.is_operable() and (stuck or misreported):
            services.note(cluster.run("crm_mon -1rf", check=False))
        expected_on = (cluster.started | self.stopped_nodes) - self.powered_off
        fenced = " ".join(sorted(node for node in expected_on if not services.has_power(node)))
        active, stuck = (" ".join(map(str, self.active_instances())), stuck and cluster.is_operable())
        self.checkpoints.append(Checkpoint(active, fenced, " ".join(misreported), stuck, cluster.is_stopped()))
        services.note(f"{len(self.checkpoints)}: {self.checkpoints[-1]}")

    def active_instances(self) -> list[Instance]:
        nodes = sorted(self.cluster.members()) if "vip" in self.service_ids else []
        holders = [node for node in nodes if self.cluster.run(f"ip address show to {VIRTUAL_IP}", node)]
        return services.instances() + [Instance("vip", node) for node in holders]

    def find_misreported(self) -> list[str]:
        if not self.cluster.is_operable():
            return []
        return judge.find_misreported(self.cluster.status(), self.service_ids, self.active_instances())


def services_outside(node: str) -> set[str]:
    return {instance.service for instance in services.instances() if instance.node != node}


def is_holding() -> bool:
    return any(CONTROL.glob("hold.*"))


def release_hold() -> None:
    if is_holding():
        # Lets the cluster react to the last step while the operation is still in progress.
        time.sleep(1)
        services.remove("control/hold.*")
