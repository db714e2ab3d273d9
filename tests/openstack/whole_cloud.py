"""Three controllers and two compute hosts with all services, installed from the unedited generated files."""

import json
import re
from collections.abc import Iterable

import schemas
import storage
import whole_files as files
from cloud import Cloud
from compute_files import MASAKARI_FIX
from hosts import Hosts, in_parallel, log, wait_until
from site_files import PASSWORDS
from whole_files import COMPUTES, CONTROLLERS, STORAGE

#: The resources that a stage can turn on. Keystone and the infrastructure always run.
SERVICES = {
    "cinder": "cinder-api cinder-scheduler cinder-volume etcd",
    "neutron": "neutron-api neutron-rpc-server compute-neutron-openvswitch-agent",
    "glance": "glance-api",
    "placement": "placement-api",
    "nova": "nova-api nova-conductor nova-scheduler nova-compute",
    "routers": "neutron-openvswitch-agent neutron-l3-agent neutron-dhcp-agent",
    "horizon": "apache2",
    "masakari": "masakari-api masakari-engine masakari-notifier",
    "monitors": "masakari-process-monitor",
    "swift": "swift-proxy",
}
#: The topics that each controller serves.
RPC_TOPICS = {
    "cinder": "cinder-scheduler",
    "neutron": "q-plugin",
    "nova": "conductor scheduler",
    "masakari": "ha_engine",
}


def resources_of(services: Iterable[str]) -> set[str]:
    return {resource for service in services for resource in SERVICES[service].split()}


class WholeCloud(Cloud):
    def __init__(self, hosts: Hosts, timing: str) -> None:
        super().__init__(hosts, "collapsed", {"control": list(CONTROLLERS)}, files.PROJECTS, timing)
        self.volume_mode = "active-passive"
        self.running: set[str] = set()

    def write_spec(self) -> None:
        (self.home / "cloud.toml").write_text(files.spec(self.volume_mode))

    def prepare(self, hosts: list[str]) -> None:
        super().prepare(hosts + COMPUTES)
        schemas.fill_cache(self.hosts, STORAGE)

        def configure(host: str) -> None:
            for path, text in files.configuration(host, self.hosts.shared / "images").items():
                self.hosts.write(host, path, text)
            self.hosts.run(host, f"{files.ADAPT_PACKAGES}\n{MASAKARI_FIX}\n{files.ETCD3GW_FIX}")

        in_parallel(configure, hosts + COMPUTES)

    def bootstrap(self) -> None:
        self.add_computes()
        self.load_schemas()
        for step in "rabbitmq", "keystone", "cells", "sessions":
            self.step(step, CONTROLLERS[:1])
        self.rota("resource enable keystone-clone")
        storage.start_ceph(self.hosts)
        self.settle()

    def add_computes(self) -> None:
        for host in COMPUTES:
            self.topology_command("install", host=host)
            (join,) = re.findall(r"rota-remoted join \S+", self.rota(f"cluster token --remote {host}"))
            self.hosts.run(host, join)
        self.check_hosts(COMPUTES)

    def load_schemas(self) -> None:
        log("loading the schemas")
        for name in [*schemas.MIGRATIONS, "nova_cell0", "horizon"]:
            account = f"'{name.split('_')[0]}'@'%' IDENTIFIED BY '{PASSWORDS['DB_PASSWORD']}'"
            create = f"CREATE DATABASE {name} CHARACTER SET utf8; GRANT ALL ON {name}.* TO {account}; USE {name};\n"
            self.sql(CONTROLLERS[0], create + ("" if name == "horizon" else schemas.dump_path(name).read_text()))

    def top_level(self, resources: set[str]) -> list[str]:
        """The clone or primitive of each resource that is configured."""
        configured = set(re.findall(r'<(?:clone|primitive)[^>]* id="([^"]+)"', self.rota("cluster cib")))
        return sorted(f"{one}-clone" if f"{one}-clone" in configured else one for one in resources & configured)

    def run_only(self, services: set[str]) -> None:
        """Starts one project after the other, so that they do not starve each other of CPU."""
        if surplus := self.top_level(resources_of(self.running - services)):
            self.rota(f"resource disable {' '.join(surplus)} --wait=600")
        self.running &= services
        for service in (one for one in SERVICES if one in services - self.running):
            log(f"starting {service}")
            self.rota(f"resource enable {' '.join(self.top_level(resources_of([service])))}")
            self.running.add(service)
            self.settle()

    def is_healthy(self) -> bool:
        """Whether the hosts that should be on run all selected services."""
        wanted = resources_of(self.running) | {"keystone", "galera"}
        up = [section for section, status in self.servers() if status == "UP"]
        sections = {section for section, _ in self.servers()} & wanted
        if any(up.count(section) < len(self.members) ** 2 for section in sections):
            return False
        self.rota("wait --timeout 5")
        active = [one.get("id") for one in self.resources(self.members[0]) if one.get("active") == "true"]
        has_guards = active.count("connection-guard") == len(self.members) + sum(map(self.hosts.has_power, COMPUTES))
        has_brokers = all(self.hosts.run(host, "ss -Hltn sport = :5672") for host in self.members)
        return has_guards and has_brokers and wanted - {"etcd"} <= set(active) and self.has_consumers()

    def has_consumers(self) -> bool:
        """Whether the RPC servers listen. A unit is active much earlier, and a cast to an undeclared queue is lost."""
        topics = [topic for service in self.running for topic in RPC_TOPICS.get(service, "").split()]
        if not topics:
            return True
        queues = json.loads(self.hosts.run(self.members[0], "rabbitmqctl -q list_consumers --formatter json"))
        consumed = {one["queue_name"] for one in queues}
        return all(f"{topic}.{host}" in consumed for topic in topics for host in self.members)

    def leave_out(self, host: str) -> None:
        """Sends no further commands to a controller."""
        self.roles["control"].remove(host)

    def take_back(self, host: str) -> None:
        self.roles["control"].append(host)

    def cut_power(self, host: str) -> None:
        """Returns when the cluster has fenced the host and finished its recovery."""
        if host in CONTROLLERS:
            self.leave_out(host)
        self.hosts.power_off(host)
        self.await_failover(host)

    def await_failover(self, host: str) -> None:
        wait_until(f"the cluster has given up {host}", lambda: host not in self.locations("connection-guard"), 300, 1)
        self.rota("wait --timeout 600")
        wait_until("the database answers", self.writer, 300, 1)

    def locations(self, resource: str) -> set[str]:
        instances = [one for one in self.resources(self.members[0]) if one.get("id") == resource]
        return {node.attrib["name"] for instance in instances for node in instance.findall("node")}

    def power_on(self, host: str) -> None:
        if self.hosts.has_power(host):
            raise AssertionError(f"fencing did not leave {host} off")
        self.hosts.power_on(host)
        if host in CONTROLLERS:
            self.take_back(host)
        self.settle()

    def switch_to_active_active(self) -> None:
        """The procedure of docs/openstack/changes.md."""
        self.rota("resource disable cinder-volume cinder-api-clone cinder-scheduler-clone --wait=600")
        self.rota("resource delete cinder-volume")
        self.running.remove("cinder")
        owners = f"--currenthost cloud@ceph --newhost {self.members[0]}@ceph"
        self.hosts.run(self.members[0], f"runuser -u cinder -- cinder-manage volume update_host {owners}")
        self.hosts.run(self.members[0], "runuser -u cinder -- cinder-manage service remove cinder-volume cloud@ceph")
        self.volume_mode = "active-active"
        self.write_spec()
        in_parallel(lambda host: self.topology_command("install", host=host), self.members)
        self.topology_command("generate", "--apply")
        self.run_only(self.running | {"cinder"})
