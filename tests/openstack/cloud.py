"""A control plane that is installed with the commands of docs/openstack/install.md."""

import csv
import json
import re
import shlex
import subprocess
from typing import Any
from xml.etree import ElementTree

import site_files
from hosts import ROOT, Hosts, address, in_parallel, log, wait_until
from site_files import INTERNAL, PASSWORDS, PUBLIC


def documented_steps(page: str) -> dict[str, str]:
    text = (ROOT / "docs/openstack" / page).read_text()
    return dict(re.findall(r"<!-- step: (\S+) -->\n```sh\n(.*?)```", text, re.DOTALL))


STEPS = documented_steps("install.md")


class Cloud:
    def __init__(
        self, hosts: Hosts, topology: str, roles: dict[str, list[str]], projects: list[str], timing: str
    ) -> None:
        self.hosts, self.topology, self.roles, self.projects, self.timing = hosts, topology, roles, projects, timing
        self.certificate = hosts.shared / "public.crt"
        # /root does not survive a power cut in the lab, so the walk-through's files are kept here.
        self.home = hosts.shared / "home"
        self.steps_run: set[str] = set()

    @property
    def members(self) -> list[str]:
        return [host for hosts in self.roles.values() for host in hosts]

    @property
    def clusters(self) -> list[list[str]]:
        return list(self.roles.values()) if self.topology == "segregated" else [self.members]

    def tier(self, role: str) -> list[str]:
        return self.roles.get(role, self.roles["control"])

    def step(self, name: str, hosts: list[str]) -> None:
        log(f"{name} on {' '.join(hosts)}")
        variables = PASSWORDS | {
            "TOPOLOGY": self.topology,
            "PROJECTS": " ".join(self.projects),
            "INTERNAL": f"http://{INTERNAL}",
            "PUBLIC": f"https://{PUBLIC}",
            "OS_CACERT": str(self.certificate),
            "SYSTEMCTL_SKIP_SYSV": "1",
        }
        exports = "".join(f"export {key}={shlex.quote(value)}\n" for key, value in variables.items())
        script = exports + (STEPS | documented_steps("cloud.md"))[name].replace("/root/", f"{self.home}/")
        in_parallel(lambda host: self.hosts.run(host, script), hosts)
        self.steps_run.add(name)

    def rota(self, arguments: str, host: str | None = None) -> str:
        return self.hosts.run(host or self.members[0], f"rota {arguments}")

    def topology_command(self, verb: str, options: str = "", host: str | None = None) -> str:
        return self.rota(f"topology {verb} {self.topology} --spec {self.home}/cloud.toml {options}", host)

    def write_spec(self) -> None:
        (self.home / "cloud.toml").write_text(site_files.spec(self.roles, self.projects))

    def create_shared_files(self) -> None:
        shared = self.hosts.shared
        self.home.mkdir()
        (shared / "images").mkdir()
        (shared / "images").chmod(0o777)
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=cloud".split()
        request += ["-addext", f"subjectAltName=IP:{PUBLIC}", "-out", str(self.certificate)]
        subprocess.run([*request, "-keyout", shared / "public.key"], check=True, capture_output=True)
        self.hosts.build_package("rota")
        self.write_spec()

    def prepare(self, hosts: list[str]) -> None:
        """Steps 2 and 4. OpenStack's packages are those of this machine."""
        shared = self.hosts.shared

        def prepare_host(host: str) -> None:
            self.hosts.run(host, "systemctl is-system-running --wait || true")
            self.hosts.run(
                host,
                f"""dpkg --force-unsafe-io --no-triggers -i {shared}/rota_*.deb
                cat {self.certificate} {shared}/public.key >/etc/haproxy/public.pem
                mkdir -p /var/log/journal
                systemctl enable epmd.socket
                {site_files.UWSGI}""",
            )
            for path, text in site_files.configuration(shared / "images").items():
                self.hosts.write(host, path, text)

        in_parallel(prepare_host, hosts)
        self.step("stop", hosts)

    def check_hosts(self, hosts: list[str]) -> None:
        """The shared image directory is on a local file system, which the check must report, and nothing else."""

        def check_host(host: str) -> None:
            found = self.topology_command("check", "2>&1 || true", host).splitlines()
            has_glance = "glance" in self.projects and host in self.tier("control")
            expected = ["Glance stores images in", "has 1 problem"] if has_glance else ["no problems found"]
            if len(found) != len(expected) or not all(map(str.__contains__, found, expected)):
                raise AssertionError(f"rota topology check on {host}: {found}")

        in_parallel(check_host, hosts)

    def join(self, host: str, member: str) -> None:
        token = self.rota("cluster token", member).split()[-1]
        self.rota(f"cluster join {token} {links(host)}", host)
        self.rota("cluster enable", host)

    def install(self) -> None:
        control = self.tier("control")
        self.create_shared_files()
        self.prepare(self.members)
        self.step("create-keys", control[:1])
        self.step("unpack-keys", [host for host in self.members if host != control[0]])
        self.start_cluster()

    def start_cluster(self) -> None:
        self.step("install", self.members)
        self.check_hosts(self.members)
        for first, *others in self.clusters:
            self.rota(f"cluster init cloud-{first} {links(first)}", first)
            self.rota("cluster enable", first)
            self.rota(f"cluster timing {self.timing}", first)
            for host in others:
                self.join(host, first)
        self.step("apply", [cluster[0] for cluster in self.clusters])
        wait_until("the infrastructure runs", self.has_infrastructure)
        self.bootstrap()

    def bootstrap(self) -> None:
        control = self.tier("control")[:1]
        self.step("databases", self.tier("database")[:1])
        self.step("rabbitmq", self.tier("queue")[:1])
        self.step("keystone", control)
        if "cinder" in self.projects:
            self.step("schemas", control)
        self.step("enable", control)
        self.settle()
        if "cinder" in self.projects:
            self.step("try", control)

    def resources(self, host: str) -> list[ElementTree.Element]:
        status = ElementTree.fromstring(self.rota("compat crm_mon -1 -r --output-as=xml", host))
        return status.findall("resources//resource")

    def location(self, resource: str) -> str:
        nodes = (
            node.attrib["name"]
            for cluster in self.clusters
            for instance in self.resources(cluster[0])
            if instance.get("id") == resource
            for node in instance.findall("node")
        )
        return next(nodes)

    def sql(self, host: str, statement: str) -> str:
        return self.hosts.run(host, "mariadb --batch --skip-column-names", statement.encode()).strip()

    def writer(self) -> str:
        """The database host that HAProxy selects."""
        password = shlex.quote(PASSWORDS["DB_PASSWORD"])
        query = f"MYSQL_PWD={password} mariadb -h{INTERNAL} -ukeystone -Ne 'SELECT @@wsrep_node_name'"
        return self.hosts.run(self.tier("control")[0], query).strip()

    def quorum_queues(self) -> list[dict[str, Any]]:
        command = "rabbitmqctl -q list_queues --formatter json name type messages leader members"
        queues = json.loads(self.hosts.run(self.tier("queue")[0], command))
        return [queue for queue in queues if queue["type"] == "quorum"]

    def has_infrastructure(self) -> bool:
        for host in self.tier("queue"):
            if not self.hosts.run(host, "ss -Hltn sport = :5672"):
                return False
        return all(status == "UP" for section, status in self.servers() if section == "galera")

    def servers(self) -> list[tuple[str, str]]:
        """The section and state of each server, on all load balancers."""
        found = []
        for host in self.tier("balancer"):
            table = self.hosts.run(host, "socat - /run/haproxy/admin.sock", b"show stat -1 4 -1\n")
            for row in csv.DictReader(table.splitlines()):
                if row["status"] == "no check":
                    continue
                # A server counts as up before its first check.
                found.append((row["# pxname"], row["status"] if row["check_status"].endswith("OK") else "DOWN"))
        return found

    def is_healthy(self) -> bool:
        if not self.has_infrastructure() or any(status != "UP" for _, status in self.servers()):
            return False
        for cluster in self.clusters:
            self.rota("wait --timeout 5", cluster[0])
            if f"{len(cluster)} of {len(cluster)} nodes online" not in self.rota("status", cluster[0]):
                return False
        singles = ["vip-internal", "vip-public"] + ["cinder-volume"] * ("cinder" in self.projects)
        return all(map(self.location, singles))

    def settle(self) -> None:
        """Waits until every host is online, and every server is up in every HAProxy."""
        wait_until("the cloud is healthy", self.is_healthy, 900, 5)


def links(host: str) -> str:
    return f"--link {address(host)} --link {address(host, 1)}"
