"""Faults and planned changes, each with what the API's users may notice."""

import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from itertools import count

from api import Api, Load
from cloud import STEPS, Cloud
from hosts import in_parallel, log, wait_until

BROKER = "pgrep -f -- '-s [r]abbit boot'"
SERVER_PROCESSES = f"pidof mariadbd; {BROKER}"


class Scenarios:
    def __init__(self, cloud: Cloud) -> None:
        self.cloud, self.hosts, self.api = cloud, cloud.hosts, Api(cloud.certificate)
        self.failures: list[str] = []
        self.spares = [host for host in self.hosts.names if host not in cloud.members]
        self.batches = (f"batch{number}" for number in count())
        self.image = self.hosts.run(cloud.members[0], "cat /etc/os-release").encode()

    def expect(self, holds: object, what: str) -> None:
        if not holds:
            log(f"FAILED: {what}")
            self.failures.append(what)

    def unusable(self, name: str, volumes: list[str], patience: float = 60) -> Counter[str]:
        """The states of the volumes that do not become available. All have this name."""

        def states() -> Counter[str]:
            listed = self.api.volumes(name)
            return Counter(listed.get(one, "missing") for one in volumes if listed.get(one) != "available")

        with suppress(TimeoutError):
            wait_until("the volumes are available", lambda: not states(), patience, 5)
            return Counter()
        return states()

    @contextmanager
    def under_load(self, name: str, planned: bool = False, volumes: bool = True) -> Iterator[None]:
        """Runs the clients until the cloud has recovered. A planned change may fail no token and spoil no volume."""
        log(name)
        loads, batch = {"token": Load(self.api.issue_token, 1)}, next(self.batches)
        if volumes and "cinder" in self.cloud.projects:
            loads["volume"] = Load(lambda: self.api.create_volume(batch), 4)
        try:
            time.sleep(3)
            yield
            self.cloud.settle()
            recovered = time.monotonic()
            wait_until("the APIs answer", lambda: all(one.has_succeeded_since(recovered) for one in loads.values()))
        finally:
            for load in loads.values():
                load.stop()
        for kind, load in loads.items():
            counts = f"{len(load.values())} succeeded, {len(load.errors())} failed"
            log(f"  {kind}: longest gap {load.longest_gap():.1f} s, {counts} {dict(Counter(load.errors())) or ''}")
        self.expect(not planned or not loads["token"].errors(), f"{name}: no token request fails")
        if "volume" in loads:
            unusable = self.unusable(batch, loads["volume"].values(), 60 if planned else 20)
            log(f"  unusable volumes: {dict(unusable) or 0}")
            # Cinder does not resume the requests that a failed process had taken from the queue.
            self.expect(not (unusable if planned else unusable["missing"]), f"{name}: no volume is lost")

    @contextmanager
    def queued_requests(self, name: str) -> Iterator[None]:
        """Keeps three requests in RabbitMQ, which must be carried out afterwards."""
        self.cloud.rota("resource disable cinder-volume --wait=300")
        batch = next(self.batches)
        volumes = [self.api.create_volume(batch) for _ in range(3)]
        queued = "SELECT COUNT(*) FROM cinder.volumes WHERE status = 'creating' AND host IS NOT NULL AND id IN "
        ids = ", ".join(f"'{one}'" for one in volumes)
        wait_until("they are scheduled", lambda: self.cloud.sql(self.cloud.writer(), f"{queued}({ids})") == "3", 120)
        yield
        wait_until("the cluster accepts commands", lambda: self.cloud.rota("resource enable cinder-volume") or True)
        self.cloud.settle()
        lost = self.unusable(batch, volumes, 120)
        log(f"{name}: {3 - lost.total()} of 3 queued requests were carried out")
        self.expect(not lost, f"{name}: no queued request is lost")

    def installation(self) -> None:
        self.expect(self.api.identity_url().startswith("https://"), "Keystone advertises HTTPS")
        if "cinder" in self.cloud.projects:
            self.expect(self.cloud.steps_run == set(STEPS), "every step of the walk-through has run")
            # Six downloads reach every server.
            images = {self.api.download_image() for _ in range(6)}
            self.expect(images == {self.image}, "every host serves the image")
            volumes = list(self.api.volumes())
            self.expect(volumes and not self.unusable("first", volumes), "the volume is available")
            schedulers = "SELECT COUNT(*) FROM cinder.services WHERE `binary` = 'cinder-scheduler'"
            self.expect(self.cloud.sql(self.cloud.writer(), schedulers) == "3", "each scheduler has its own name")
        self.cloud.check_hosts(self.cloud.members)
        self.expect("nothing to change" in self.cloud.topology_command("generate", "--apply"), "apply is idempotent")

    def nothing_lost(self) -> None:
        if "cinder" in self.cloud.projects:
            lost = self.api.acknowledged - set(self.api.volumes())
            log(f"{len(lost)} of {len(self.api.acknowledged)} acknowledged volumes are missing")
            self.expect(not lost, "every acknowledged volume exists")
            self.expect(self.api.download_image() == self.image, "the image is intact")

    def standby(self) -> None:
        for host in self.cloud.members:
            with self.under_load(f"standby and return of {self.described(host)}", planned=True):
                self.cloud.rota(f"node standby {host} --wait=600", host)
                self.cloud.rota(f"node unstandby {host}", host)

    def described(self, host: str) -> str:
        resources = ["vip-internal", "vip-public"] + ["cinder-volume"] * ("cinder" in self.cloud.projects)
        held = [one for one in resources if self.cloud.location(one) == host]
        held += ["database writer"] * (self.cloud.writer() == host)
        return f"{host} ({', '.join(held)})" if held else host

    def cut_power(self, host: str) -> None:
        with self.under_load(f"power cut of {self.described(host)}"):
            self.hosts.power_off(host)
            # Fencing switches it on again.
            wait_until(f"{host} has booted", lambda: self.hosts.run(host, "echo up"))

    def power_cuts(self) -> None:
        for host in self.cloud.members:
            self.cut_power(host)

    def stay_off(self) -> None:
        """A host that boots again resets its peers' stale connections. This one gives no such help."""
        host, batch = self.cloud.location("cinder-volume"), next(self.batches)
        self.cloud.rota("property set stonith-action=off")
        with self.under_load(f"power cut of {self.described(host)}, which stays off"):
            self.hosts.power_off(host)
            begun = time.monotonic()

            def serves() -> bool:
                return not self.unusable(batch, [self.api.create_volume(batch)], 30)

            wait_until("a new volume becomes available", serves, 300)
            log(f"  a new volume is available after {time.monotonic() - begun:.0f} s")
            self.hosts.power_on(host)
        self.cloud.rota("property set stonith-action=reboot")

    def tiers(self) -> None:
        self.cut_power(self.cloud.location("vip-public"))
        self.cut_power(self.cloud.writer())
        self.cut_power(self.cloud.tier("control")[0])

    def kill_database(self) -> None:
        host = self.cloud.writer()
        with self.under_load(f"mariadbd killed on {host}, the writer"):
            self.hosts.run(host, "kill -9 $(pidof mariadbd); sleep 2")

    def waiting_queue_leader(self) -> str:
        """The host that leads the queue with the three requests. RabbitMQ updates its counts every few seconds."""
        leaders = []

        def is_counted() -> bool:
            leaders[:] = [queue["leader"] for queue in self.cloud.quorum_queues() if queue["messages"] == 3]
            return len(leaders) == 1

        wait_until("one queue holds the three requests", is_counted, 60, 5)
        return str(leaders[0]).removeprefix("rabbit@")

    def kill_broker(self) -> None:
        with self.queued_requests("broker killed"):
            host = self.waiting_queue_leader()
            self.hosts.run(host, f"kill -9 $({BROKER}); sleep 2")
            wait_until("the broker is back", self.cloud.has_infrastructure)
        with self.under_load(f"broker killed on {host}"):
            self.hosts.run(host, f"kill -9 $({BROKER}); sleep 2")

    def cut_link(self) -> None:
        host = self.cloud.location("vip-public")
        with self.under_load(f"service link of {self.described(host)} down for 30 s"):
            self.hosts.run(host, "ip link set ring0 down; sleep 30; ip link set ring0 up")

    def cut_all(self) -> None:
        with self.queued_requests("power cut of all hosts"):
            with self.under_load("power cut of all hosts", volumes=False):
                in_parallel(self.hosts.power_off, self.cloud.members)
                in_parallel(self.hosts.power_on, self.cloud.members)
                wait_until("Cinder's API answers", lambda: self.api.volumes("first"), 900)
                self.cloud.rota("resource enable cinder-volume")

    @contextmanager
    def without_restarts(self, name: str, hosts: list[str]) -> Iterator[None]:
        before = [self.hosts.run(host, SERVER_PROCESSES) for host in hosts]
        with self.under_load(name):
            yield
        after = [self.hosts.run(host, SERVER_PROCESSES) for host in hosts]
        self.expect(before == after, f"{name}: Galera and RabbitMQ keep running")
        count, host = len(self.cloud.members), self.cloud.members[0]
        size = self.cloud.sql(host, "SHOW STATUS LIKE 'wsrep_cluster_size'").split()[1]
        self.expect(size == str(count), f"{name}: Galera has {count} members")
        brokers = "rabbitmqctl -q eval 'length(rabbit_nodes:all()).'"
        wait_until(f"RabbitMQ has {count} members", lambda: int(self.hosts.run(host, brokers)) == count, 120, 10)
        members = {f"rabbit@{host}" for host in self.cloud.members}

        def are_replicated() -> bool:
            queues = self.cloud.quorum_queues()
            return bool(queues) and all(set(queue["members"]) == members for queue in queues)

        wait_until("every quorum queue has a replica on each host", are_replicated, 120, 10)

    def apply_spec(self) -> None:
        self.cloud.write_spec()
        in_parallel(lambda host: self.cloud.topology_command("install", host=host), self.cloud.members)
        forecast = self.cloud.topology_command("generate", "--apply --dry-run")
        self.expect("Restart" not in forecast, f"the dry run shows no restart: {forecast}")
        self.cloud.topology_command("generate", "--apply")

    def add_hosts(self, number: int) -> None:
        """The procedure of docs/openstack/changes.md."""
        new = [self.spares.pop(0) for _ in range(number)]
        in_parallel(self.hosts.power_on, new)
        self.cloud.roles["control"] += new
        self.cloud.write_spec()
        self.cloud.prepare(new)
        self.cloud.step("unpack-keys", new)
        self.cloud.step("install", new)
        self.apply_spec()
        for host in new:
            self.cloud.join(host, self.cloud.members[0])
        self.cloud.topology_command("generate", "--apply")

    def reorder(self) -> None:
        self.cloud.roles["control"].reverse()
        self.cloud.write_spec()
        for host in self.cloud.members:
            self.expect("up to date" in self.cloud.topology_command("install", host=host), "reordering changes no file")
        applied = self.cloud.topology_command("generate", "--apply")
        self.expect("nothing to change" in applied, "reordering changes no resource")
        self.cloud.roles["control"].reverse()
        log("spec reordered")

    def grow(self) -> None:
        with self.without_restarts("two hosts added", self.cloud.members):
            self.add_hosts(2)

    def replace(self) -> None:
        old, *others = self.cloud.members
        with self.without_restarts(f"{self.described(old)} replaced", others):
            self.add_hosts(1)
            self.cloud.settle()
            self.cloud.rota(f"node standby {old} --wait=600", others[0])
            self.cloud.rota(f"cluster node remove {old}", others[0])
            self.hosts.power_off(old)
            self.cloud.roles["control"].remove(old)
            self.apply_spec()
            self.cloud.rota(f"stonith delete bmc-{old}")


COLLAPSED: dict[str, Callable[[Scenarios], None]] = {
    "standby": Scenarios.standby,
    "power-cuts": Scenarios.power_cuts,
    "stay-off": Scenarios.stay_off,
    "kill-database": Scenarios.kill_database,
    "kill-broker": Scenarios.kill_broker,
    "cut-link": Scenarios.cut_link,
    "cut-all": Scenarios.cut_all,
    "reorder": Scenarios.reorder,
    "replace": Scenarios.replace,
    "grow": Scenarios.grow,
}
TIERED: dict[str, Callable[[Scenarios], None]] = {"tiers": Scenarios.tiers}
