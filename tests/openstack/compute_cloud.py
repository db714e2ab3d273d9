"""Three members, one copy of each OpenStack service, and two compute hosts that are remote nodes."""

import json
import re
import shlex
from typing import Any

import compute_files as files
import site_files
from cloud import links
from compute_files import CONTROLLER
from hosts import ROOT, Hosts, address, in_parallel, log, wait_until
from keystoneauth1 import identity, session

MEMBERS, COMPUTES = [CONTROLLER, "node2", "node3"], ["node4", "node5"]
GUIDE = (ROOT / "docs/openstack/evacuation.md").read_text()
STEPS = dict(re.findall(r"<!-- step: (\S+) -->\n```\w+\n(.*?)```", GUIDE, re.DOTALL))


class ComputeCloud:
    def __init__(self, hosts: Hosts) -> None:
        self.hosts = hosts
        names = dict(username="admin", project_name="admin", user_domain_id="default", project_domain_id="default")
        self._admin = identity.V3Password(files.IDENTITY, password=files.PASSWORD, **names)
        self._session = session.Session(self._admin, timeout=120)
        self._session.session.trust_env = False

    def request(self, service: str, path: str, body: object = None, method: str = "POST") -> Any:
        """Without a body, the method is GET."""
        headers = {"OpenStack-API-Version": "compute 2.53"} if service == "compute" else {}
        if isinstance(body, bytes):
            headers["Content-Type"] = "application/octet-stream"
        content = {"data" if isinstance(body, bytes) else "json": body}
        url = self._session.get_endpoint(service_type=service, interface="public") + path
        response = self._session.request(url, method if body else "GET", headers=headers, **content)
        return response.json() if response.content else None

    def rota(self, arguments: str) -> str:
        return self.hosts.run(CONTROLLER, f"rota {arguments}")

    def status(self) -> Any:
        return json.loads(self.rota("status --output-format json"))

    def remote(self, host: str) -> Any:
        return next(node for node in self.status()["remotes"] if node["name"] == host)

    def compute_service(self, host: str) -> Any:
        return self.request("compute", f"/os-services?binary=nova-compute&host={host}")["services"][0]

    def install(self, timing: str) -> None:
        self.prepare_hosts()
        self.create_schemas()
        self.start_keystone()
        self.start_services()
        self.create_cluster(timing)
        self.add_computes()
        self.create_segment()
        self.create_instance()

    def prepare_hosts(self) -> None:
        log("installing the packages rota and rota-remote")
        in_parallel(self.hosts.build_package, ["rota", "rota-remote"])

        def prepare(host: str) -> None:
            package = "rota" if host in MEMBERS else "rota-remote"
            self.hosts.run(
                host,
                f"""until [ -S /run/systemd/private ]; do sleep 1; done
                systemctl is-system-running --wait || true
                dpkg --force-unsafe-io --no-triggers -i {self.hosts.shared}/{package}_*.deb""",
            )
            for path, text in (files.MEMBER_FILES if host in MEMBERS else files.COMPUTE_FILES).items():
                self.hosts.write(host, path, text)

        in_parallel(prepare, MEMBERS + COMPUTES)
        for path, text in (files.CONTROLLER_FILES | site_files.RABBITMQ).items():
            self.hosts.write(CONTROLLER, path, text)

    def create_schemas(self) -> None:
        log("creating the schemas")
        databases = "".join(f"CREATE DATABASE {name} CHARACTER SET utf8;" for name in files.DATABASES)
        self.hosts.run(
            CONTROLLER,
            f"""systemctl start mariadb rabbitmq-server
            mariadb -e "{databases} GRANT ALL ON *.* TO openstack IDENTIFIED BY 'openstack'" """,
        )
        bootstrap = (
            f"bootstrap --bootstrap-password {shlex.quote(files.PASSWORD)} --bootstrap-region-id RegionOne "
            f"--bootstrap-public-url {files.IDENTITY}"
        )
        commands = {
            "keystone": ["fernet_setup", "db_sync", bootstrap],
            "glance": ["db_sync"],
            "placement": ["db sync"],
            "nova": ["api_db sync", "cell_v2 map_cell0", "cell_v2 create_cell", "db sync"],
            "masakari": ["db sync"],
        }
        in_parallel(lambda project: self.manage(project, *commands[project]), commands)

    def manage(self, project: str, *commands: str) -> None:
        for command in commands:
            self.hosts.run(CONTROLLER, f"runuser -u {project} -- {project}-manage {command}")

    def start_keystone(self) -> None:
        log("starting Keystone")
        # The lab's hosts have no AppArmor. uwsgi closes each connection, and clients that are not told may reuse it.
        edits = r"s/^(processes|threads) .*/\1 = 1/; s/,apparmor//; /^(apparmor|add-header)/d; "
        edits += "$a add-header = Connection: close"
        self.hosts.run(CONTROLLER, f"sed -Ei '{edits}' /etc/*/*-uwsgi.ini; systemctl start keystone")
        wait_until("Keystone issues a token", self._session.get_token)
        for kind, (name, url) in files.CATALOG.items():
            service = self.request("identity", "/services", {"service": {"type": kind, "name": name}})["service"]
            endpoint = {"service_id": service["id"], "interface": "public", "region_id": "RegionOne", "url": url}
            self.request("identity", "/endpoints", {"endpoint": endpoint})
        # The catalog comes with the token.
        self._admin.invalidate()

    def start_services(self) -> None:
        log("starting Glance, Placement, Nova and Masakari")
        self.hosts.run(CONTROLLER, files.MASAKARI_FIX)
        self.hosts.run(CONTROLLER, "systemctl start placement-api neutron-stub glance-api masakari-api masakari-engine")
        wait_until("Placement answers", lambda: self.request("placement", "/resource_providers"))
        self.hosts.run(CONTROLLER, "systemctl start nova-conductor nova-scheduler nova-api")
        wait_until("Nova answers", lambda: self.request("compute", "/servers"))

    def create_cluster(self, timing: str) -> None:
        log("creating the cluster")
        self.rota(f"cluster init cloud {links(CONTROLLER)}")
        self.rota(f"cluster timing {timing}")
        for host in MEMBERS[1:]:
            self.hosts.run(host, f"rota cluster join {self.rota('cluster token').split()[-1]} {links(host)}")
        # The scenarios lose both compute hosts within ten minutes.
        self.rota(f"property set remote-timeout={timing} remote-max-lost=100%")
        for host in MEMBERS + COMPUTES:
            bmc = f"ip={address(host, 9)} username=admin password=password cipher=3"
            self.rota(f"stonith create fence-{host} fence_rota_ipmi {bmc} pcmk_host_list={host}")

    def add_computes(self) -> None:
        log("adding the compute hosts")
        for host in COMPUTES:
            printed = self.rota(f"cluster node add-remote {host} {address(host)}")
            (join,) = re.findall(r"rota-remoted join \S+", printed)
            self.hosts.run(host, join)
        self.hosts.run(CONTROLLER, STEPS["compute"])

    def create_segment(self) -> None:
        wait_until(
            "the compute hosts have registered with Placement",
            lambda: len(self.request("placement", "/resource_providers")["resource_providers"]) == len(COMPUTES),
        )
        self.manage("nova", "cell_v2 discover_hosts")
        segment = {"name": "computes", "recovery_method": "auto", "service_type": "COMPUTE"}
        uuid = self.request("instance-ha", "/segments", {"segment": segment})["segment"]["uuid"]
        for host in COMPUTES:
            entry = {"name": host, "type": "COMPUTE", "control_attributes": "SSH"}
            self.request("instance-ha", f"/segments/{uuid}/hosts", {"host": entry})

    def create_instance(self) -> None:
        log("creating an instance")
        image = self.request("image", "/v2/images", {"name": "disk", "disk_format": "raw", "container_format": "bare"})
        self.request("image", image["file"], bytes(1024), "PUT")
        flavor = self.request("compute", "/flavors", {"flavor": {"name": "small", "ram": 64, "vcpus": 1, "disk": 1}})
        server = {"name": "instance", "imageRef": image["id"], "flavorRef": flavor["flavor"]["id"], "networks": "none"}
        self.request("compute", "/servers", {"server": server})
        wait_until("the instance is built", lambda: self.instance()[0] != "BUILD")

    def instance(self) -> tuple[str, str]:
        """The status and host of the only instance."""
        (server,) = self.request("compute", "/servers/detail")["servers"]
        return server["status"], server["OS-EXT-SRV-ATTR:host"]

    def segment_host(self, host: str) -> Any:
        (segment,) = self.request("instance-ha", "/segments")["segments"]
        entries = self.request("instance-ha", f"/segments/{segment['uuid']}/hosts")["hosts"]
        return next(entry for entry in entries if entry["name"] == host)

    def notifications(self) -> list[Any]:
        """Masakari's notifications of stopped hosts, oldest first."""
        found = self.request("instance-ha", "/notifications?sort_key=id&sort_dir=asc")["notifications"]
        return [one for one in found if one["payload"]["event"] == "STOPPED"]

    def migrations(self) -> list[Any]:
        """Nova's records of moved instances, oldest first."""
        return sorted(self.request("compute", "/os-migrations")["migrations"], key=lambda one: one["id"])

    def return_to_service(self, host: str) -> None:
        """Boots an evacuated host. systemd starts rota-remoted, and the cluster starts nova-compute."""
        self.hosts.power_on(host)
        wait_until(f"nova-compute is up on {host}", lambda: self.compute_service(host)["state"] == "up")
        self.request("compute", f"/os-services/{self.compute_service(host)['id']}", {"status": "enabled"}, "PUT")
        entry = self.segment_host(host)
        path = f"/segments/{entry['failover_segment_id']}/hosts/{entry['uuid']}"
        self.request("instance-ha", path, {"host": {"on_maintenance": False}}, "PUT")
