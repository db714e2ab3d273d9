"""Single failures of the whole cloud. Fenced hosts stay off until the cloud has proved that it works without them."""

import shlex
import statistics
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from enum import Enum
from xml.etree import ElementTree

import baseline
import storage
from hosts import address, in_parallel, log, wait_until
from scenarios import BROKER
from site_files import INTERNAL, PASSWORDS
from tenant import Tenant
from whole_cloud import WholeCloud
from whole_files import COMPUTES, CONTROLLERS, STORAGE
from workload import Workload, longest_gap

#: How long the comparison observes a fault. This outlasts two of the default AMQP heartbeat timeouts.
COMPARISON_SECONDS = 130


class Fault(Enum):
    """The rows of the comparison."""

    NONE = "no fault"
    POWER_CUT = "power cut"
    SILENT_LINK = "silent link"


def summary(gaps: list[float]) -> str:
    return f"median {statistics.median(gaps):.1f} s ({min(gaps):.1f} to {max(gaps):.1f})"


class Judge:
    def __init__(self, cloud: WholeCloud, runs: int) -> None:
        #: How often each fault runs.
        self.runs = runs
        self.cloud, self.hosts, self.tenant = cloud, cloud.hosts, Tenant(cloud)
        self.failures: list[str] = []
        self.prepared: set[str] = set()

    def expect(self, holds: object, what: str) -> None:
        log(f"  {'ok' if holds else 'FAILED'}: {what}")
        if not holds:
            self.failures.append(what)

    def enter_stage(self, services: set[str]) -> None:
        if "swift" in services - self.prepared:
            storage.start_swift(self.hosts)
        self.cloud.run_only(services)
        preparations = {
            "glance": self.tenant.create_image,
            "neutron": self.tenant.create_network,
            "nova": self.tenant.discover_computes,
            "routers": self.tenant.create_router,
            "horizon": self.tenant.log_in,
            "masakari": self.tenant.create_segment,
            "swift": self.tenant.store_object,
        }
        for service, prepare in preparations.items():
            if service in services - self.prepared:
                prepare()
                self.prepared.add(service)

    def described(self, host: str) -> str:
        held = [one for one in ("vip-internal", "vip-public", "cinder-volume") if host in self.cloud.locations(one)]
        held += ["database writer"] * (self.cloud.writer() == host)
        return f"{host} ({', '.join(held)})" if held else host

    @contextmanager
    def under_load(self, name: str) -> Iterator[Workload]:
        log(name)
        workload = Workload(self.tenant)
        try:
            time.sleep(17)
            yield workload
            self.cloud.settle()
            workload.await_successes(1)
        finally:
            workload.stop()
            workload.await_pending()
            self.expect(not workload.report(), f"{name}: every request outside the failover is carried out")

    @contextmanager
    def failover(self, workload: Workload) -> Iterator[None]:
        """Encloses a fault and the recovery from it. The cloud must then work without a repair."""
        begun = time.monotonic()
        yield
        if "routers" in self.cloud.running:
            wait_until("VRRP has elected a router", self.tenant.router_host, 120, 1)
        workload.failover = begun, time.monotonic()
        workload.await_successes(2)
        self.expect(workload.await_pending(), "no request waits for the repair")

    @contextmanager
    def powered_off(self, host: str) -> Iterator[None]:
        with self.under_load(f"power cut of {self.described(host)}") as workload:
            with self.failover(workload):
                self.cloud.cut_power(host)
                stale = f"ss -Htn state established dst {address(host)} '( dport = :5672 or sport = :5672 )'"
                open_ones = [self.hosts.run(one, stale) for one in self.cloud.members + COMPUTES]
                self.expect(not any(open_ones), "no survivor has an AMQP connection with the fenced host")
            yield
            self.cloud.power_on(host)

    def cut_power(self, host: str) -> None:
        with self.powered_off(host):
            log(f"  the cloud works without {host}")

    def power_cut(self) -> None:
        self.cut_power(self.cloud.location("vip-internal"))

    def power_cuts(self) -> None:
        for host in CONTROLLERS:
            self.cut_power(host)

    def kill_database(self) -> None:
        host = self.cloud.writer()
        with self.under_load(f"mariadbd killed on {host}, the writer") as workload, self.failover(workload):
            self.hosts.run(host, "kill -9 $(pidof mariadbd)")
            wait_until("another server takes the writes", lambda: self.cloud.writer() != host, 120, 1)
            self.cloud.sql(self.cloud.writer(), "CREATE DATABASE probe; DROP DATABASE probe")

    def kill_broker(self) -> None:
        host = max(CONTROLLERS, key=lambda one: len(self.hosts.run(one, "ss -Htn sport = :5672").splitlines()))
        with self.under_load(f"broker killed on {host}, the busiest") as workload, self.failover(workload):
            self.cloud.leave_out(host)
            self.hosts.run(host, f"kill -9 $({BROKER})")
            wait_until("each queue has a leader", lambda: all(one["leader"] for one in self.cloud.quorum_queues()))
            self.cloud.take_back(host)

    def cut_link(self) -> None:
        self.cut_link_of(self.cloud.location("vip-internal"))

    def cut_link_of(self, host: str) -> None:
        with self.under_load(f"service link of {self.described(host)} cut") as workload:
            with self.failover(workload):
                self.cloud.leave_out(host)
                self.hosts.run(host, "ip link set ring0 down")
                self.cloud.await_failover(host)
            self.hosts.run(host, "ip link set ring0 up")
            self.cloud.take_back(host)

    def silent_link(self) -> None:
        host = self.cloud.location("vip-internal")
        with self.under_load(f"service link of {self.described(host)} silent") as workload:
            with self.failover(workload):
                self.cloud.leave_out(host)
                self.hosts.silence_link(host)
                for vip in "vip-internal", "vip-public":
                    wait_until(f"{vip} has moved", lambda vip=vip: self.cloud.location(vip) != host, 300, 1)
                wait_until("the database answers", self.cloud.writer, 300, 1)
                brokers = "rabbitmqctl -q eval 'length(rabbit_nodes:all_running()).'"
                wait_until("the brokers have noticed", lambda: int(self.hosts.run(self.cloud.members[0], brokers)) == 2)
            self.hosts.restore_link(host)
            self.cloud.take_back(host)

    def no_fault(self) -> None:
        with self.under_load("no fault"):
            time.sleep(COMPARISON_SECONDS)

    def standby_of(self, host: str) -> None:
        with self.under_load(f"standby and return of {self.described(host)}") as workload:
            self.cloud.rota(f"node standby {host} --wait=600")
            workload.await_successes(1)
            self.cloud.rota(f"node unstandby {host}")

    def standby(self) -> None:
        for host in CONTROLLERS:
            self.standby_of(host)

    def starts(self, prefix: str = "") -> set[tuple[str, str, str]]:
        """The node, key and call ID of each recorded start and promotion."""
        return {
            (node.attrib["uname"], operation.attrib["operation_key"], operation.attrib["call-id"])
            for node in ElementTree.fromstring(self.cloud.rota("cluster cib")).iter("node_state")
            for operation in node.iter("lrm_rsc_op")
            if operation.get("operation") in ("start", "promote") and operation.attrib["id"].startswith(prefix)
        }

    @contextmanager
    def undisturbed(self, name: str, seconds: int) -> Iterator[None]:
        """Holds a database session through HAProxy for `seconds`. It must survive, and nothing may restart or move."""
        login = f"MYSQL_PWD={shlex.quote(PASSWORDS['DB_PASSWORD'])} mariadb -h{INTERNAL} -ukeystone"
        before, query = self.starts(), f"{login} -Ne 'SELECT SLEEP({seconds}) + 42' 2>&1 || true"
        with ThreadPoolExecutor() as pool:
            session = pool.submit(self.hosts.run, STORAGE, query)
            time.sleep(2)
            yield
            self.expect(session.result().strip() == "42", f"{name}: the database session survives")
        self.expect(before and before == self.starts(), f"{name}: no resource is restarted or moved")

    def slow_database(self) -> None:
        pause = "pid=$(pgrep -f 'galera-health [s]erve'); kill -STOP $pid; sleep 25; kill -CONT $pid"
        with self.under_load("all database health checks paused for 25 s"), self.undisturbed("late checks", 32):
            in_parallel(lambda host: self.hosts.run(host, pause), CONTROLLERS)

    def overload(self) -> None:
        # The kernel may share the CPU between sessions first, so each loop needs its own to compete with the services.
        burn = "for _ in $(seq $(nproc --all)); do setsid -w timeout 300 sh -c 'while :; do :; done' & done; wait"
        with self.under_load("five minutes of CPU overload"), self.undisturbed("overload", 310):
            in_parallel(lambda host: self.hosts.run(host, burn), CONTROLLERS)

    def guard_failure(self) -> None:
        """A guard that cannot start must not move cinder-volume, whereas a lost link must."""
        host, guard = self.cloud.location("cinder-volume"), "connection-guard"
        with self.under_load(f"connection guard broken on {self.described(host)}"):
            before = self.starts("cinder-volume")
            self.hosts.run(host, f"mount --bind /bin/false /usr/sbin/nft; rm $(find /run -name '*{guard}*' -type f)")
            wait_until("the guard has stopped", lambda: host not in self.cloud.locations(guard), 60, 1)
            time.sleep(10)
            self.cloud.rota("wait --timeout 600")
            self.expect(host not in self.cloud.locations(guard), "the guard fails to start")
            self.expect(before and before == self.starts("cinder-volume"), "cinder-volume is not restarted or moved")
            self.hosts.run(host, "umount /usr/sbin/nft")
        self.cut_link_of(host)
        self.expect(self.cloud.location("cinder-volume") != host, "cinder-volume has left the host without a link")

    def router_power_cut(self) -> None:
        self.cut_power(self.tenant.router_host())

    def kill_l3_agent(self) -> None:
        host, main_pid = self.tenant.router_host(), "systemctl show -P MainPID neutron-l3-agent"
        with self.under_load(f"L3 agent killed on {host}, the router's host") as workload, self.failover(workload):
            killed = int(self.hosts.run(host, main_pid))
            self.hosts.run(host, f"kill -9 {killed}")
            wait_until("the agent is restarted", lambda: int(self.hosts.run(host, main_pid)) not in (0, killed))

    def volume_power_cut(self) -> None:
        def await_volume(volume: str, size: int) -> None:
            def is_ready() -> bool:
                found = self.tenant.call(8776, "/v3/{project}/volumes/" + volume)["volume"]
                return bool(found["status"] == "available" and found["size"] == size)

            wait_until(f"the volume is available with {size} GiB", is_ready, 180)

        name = self.cloud.volume_mode
        volumes = [self.tenant.create_volume(name) for _ in range(3)]
        for volume in volumes:
            await_volume(volume, 1)
            storage.write_volume(self.hosts, volume, volume)
        first = self.tenant.call(8776, "/v3/{project}/volumes/" + volumes[0])["volume"]
        owner = first["os-vol-host-attr:host"].split("@")[0]
        with self.powered_off(owner if name == "active-active" else self.cloud.location("cinder-volume")):
            for volume in volumes:
                path = "/v3/{project}/volumes/" + volume
                self.tenant.call(8776, f"{path}/action", {"os-extend": {"new_size": 2}})
                await_volume(volume, 2)
                content = storage.read_volume(self.hosts, volume, len(volume))
                self.expect(content == (2, volume), f"{name}: an earlier volume is extended and has its data")
                self.tenant.call(8776, path, method="DELETE")
            wait_until("the volumes are deleted", lambda: not set(volumes) & set(self.tenant.volumes(name)), 180)
            images = self.hosts.run(STORAGE, "rbd ls")
            self.expect(all(volume not in images for volume in volumes), f"{name}: Ceph has deleted them")

    def active_active(self) -> None:
        if self.cloud.volume_mode != "active-active":
            self.cloud.switch_to_active_active()
        self.volume_power_cut()

    def gaps(self, fault: Fault, host: str) -> dict[str, float]:
        """The longest gap between finished requests of each kind. Failed requests are only reported."""
        workload = Workload(self.tenant, {"token": 0.5, "volume": 1})
        try:
            time.sleep(17)
            workload.await_successes(3)
            begun = time.monotonic()
            if fault == Fault.POWER_CUT:
                self.hosts.power_off(host)
            elif fault == Fault.SILENT_LINK:
                self.hosts.silence_link(host)
            time.sleep(COMPARISON_SECONDS)
            ended = time.monotonic()
            workload.await_successes(3)
        finally:
            workload.stop()
        # Before the failover is set, this also waits for the volumes that were requested during it.
        workload.await_pending()
        workload.failover = begun, ended
        workload.report()
        return {kind: longest_gap(workload.outcomes(kind)) for kind in workload.loads}

    def gather_on_writer(self) -> str:
        """Moves the VIPs to the database writer, and returns that host."""
        host = self.cloud.writer()
        for vip in "vip-public", "vip-internal":
            self.cloud.rota(f"resource move-with-constraint {vip} {host} --wait=600")
            self.cloud.rota(f"resource clear {vip} --wait=600")
        self.cloud.settle()
        places = {self.cloud.writer(), self.cloud.location("vip-public"), self.cloud.location("vip-internal")}
        self.expect(places == {host}, f"{host} has both VIPs and the database writer")
        return host

    def gaps_with_rota(self, fault: Fault) -> dict[str, float]:
        host = self.gather_on_writer()
        log(f"{fault.value} on {host}, with Rota")
        gaps = self.gaps(fault, host)
        if fault == Fault.POWER_CUT:
            self.cloud.leave_out(host)
            self.cloud.power_on(host)
        elif fault == Fault.SILENT_LINK:
            self.hosts.restore_link(host)
            self.cloud.settle()
        return gaps

    def gaps_without_rota(self, fault: Fault) -> dict[str, float]:
        host = baseline.gather_on_writer(self.cloud)
        log(f"{fault.value} on {host}, with Keepalived and systemd")
        self.expect(self.cloud.writer() == host, f"{host} has both VIPs and the database writer")
        gaps = self.gaps(fault, host)
        if fault == Fault.POWER_CUT:
            self.hosts.power_on(host)
            wait_until(f"{host} has booted", lambda: self.hosts.run(host, "systemctl is-active multi-user.target"))
            baseline.start_services(self.cloud, [host])
        elif fault == Fault.SILENT_LINK:
            self.hosts.restore_link(host)
            baseline.await_services(self.cloud)
        return gaps

    def side_by_side(self) -> None:
        """Each fault hits the host with both VIPs and the database writer. The lab is unusable afterwards."""
        if self.cloud.volume_mode != "active-active":
            self.cloud.switch_to_active_active()
        ours = {fault: [self.gaps_with_rota(fault) for _ in range(self.runs)] for fault in Fault}
        baseline.replace_rota(self.cloud)
        theirs = {fault: [self.gaps_without_rota(fault) for _ in range(self.runs)] for fault in Fault}
        for fault in Fault:
            for kind in ours[fault][0]:
                with_rota, without = (summary([run[kind] for run in side[fault]]) for side in (ours, theirs))
                log(f"  {fault.value}, {kind} gap: {with_rota} with Rota, {without} with Keepalived and systemd")

    def swift_power_cut(self) -> None:
        self.cut_power(self.cloud.location("vip-public"))

    def evacuation(self) -> None:
        controller = self.cloud.location("masakari-notifier")
        log(f"power cut of {self.described(controller)} with the notifier")
        self.cloud.cut_power(controller)
        self.evacuate(*COMPUTES)
        self.hosts.power_on(COMPUTES[1])
        self.cloud.power_on(controller)
        self.tenant.return_to_service(COMPUTES[1])

    def evacuate(self, other: str, victim: str) -> None:
        # Masakari evacuates only the marked server, and not the hundreds of the other scenarios.
        server = self.tenant.boot("evacuee", availability_zone=f"nova:{victim}", metadata={"HA_Enabled": "True"})

        def is_active_on(host: str) -> bool:
            found = self.tenant.server(server)
            return bool(found["status"] == "ACTIVE" and found["OS-EXT-SRV-ATTR:host"] == host)

        def ports() -> list[tuple[str, str, str]]:
            found = self.tenant.call(9696, f"/v2.0/ports?device_id={server}")["ports"]
            return [(one["id"], one["binding:host_id"], one["binding:vif_type"]) for one in found]

        for host in COMPUTES:
            errors = self.hosts.run(host, "sed -n '/Exception caught/p' /var/log/masakari/masakari-process-monitor.log")
            self.expect(not errors, f"the process monitor has not crashed on {host} {errors}")
        wait_until("the server is built", lambda: is_active_on(victim))
        ((port, _, _),) = ports()
        log(f"power cut of the compute host {victim}")
        begun = time.monotonic()
        self.cloud.cut_power(victim)
        log(f"  fenced after {time.monotonic() - begun:.0f} s")
        self.expect(is_active_on(victim), "the server is not evacuated before the fencing")
        wait_until("the server is evacuated", lambda: is_active_on(other), 600, 5)
        log(f"  ACTIVE on {other} after {time.monotonic() - begun:.0f} s")
        self.expect(ports() == [(port, other, "ovs")], "its port is bound on the new host")
        self.expect(self.tenant.server(server)["os-extended-volumes:volumes_attached"], "it has its volume")


SERVERS = {"cinder", "neutron", "glance", "placement", "nova"}
ROUTERS = {"neutron", "routers", "horizon"}
#: The services and the action of each scenario, in the order of a complete run.
SCENARIOS: dict[str, tuple[set[str], Callable[[Judge], None]]] = {
    "swift": ({"swift"}, Judge.swift_power_cut),
    "slow-database": ({"cinder"}, Judge.slow_database),
    "overload": ({"cinder"}, Judge.overload),
    "guard-failure": ({"cinder"}, Judge.guard_failure),
    "active-passive": ({"cinder"}, Judge.volume_power_cut),
    "kill-l3-agent": (ROUTERS, Judge.kill_l3_agent),
    "router-power-cut": (ROUTERS, Judge.router_power_cut),
    "no-fault": (SERVERS, Judge.no_fault),
    "power-cut": (SERVERS, Judge.power_cut),
    "power-cuts": (SERVERS, Judge.power_cuts),
    "kill-database": (SERVERS, Judge.kill_database),
    "kill-broker": (SERVERS, Judge.kill_broker),
    "cut-link": (SERVERS, Judge.cut_link),
    "silent-link": (SERVERS, Judge.silent_link),
    "standby": (SERVERS, Judge.standby),
    "evacuation": (SERVERS | {"masakari", "monitors"}, Judge.evacuation),
    "active-active": ({"cinder"}, Judge.active_active),
    "side-by-side": ({"cinder"}, Judge.side_by_side),
}
