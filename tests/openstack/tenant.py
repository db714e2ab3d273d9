"""A user of the whole cloud, with what each service needs before its first request."""

import http.cookiejar
import json
import re
import ssl
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

from api import Api
from hosts import wait_until
from site_files import INTERNAL, PASSWORDS, PUBLIC
from whole_cloud import WholeCloud
from whole_files import CATALOG, COMPUTES, WIRE

GUEST_HOST = COMPUTES[0]


class Tenant(Api):
    def __init__(self, cloud: WholeCloud) -> None:
        super().__init__(cloud.certificate)
        self.cloud, self.hosts = cloud, cloud.hosts
        self.image = self.network = self.subnet = self.router = self.floating_ip = ""
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=cloud.certificate))
        cookies = urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar())
        self._browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls, cookies)

    def call(self, port: int, path: str, body: object = None, method: str | None = None) -> Any:
        """Sends and returns JSON or bytes. Nothing is retried."""
        kind = "application/octet-stream" if isinstance(body, bytes) else "application/json"
        headers = {"Content-Type": kind, "X-Auth-Token": self._token, "X-OpenStack-Nova-API-Version": "2.53"}
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        url = f"https://{PUBLIC}:{port}{path.format(project=self._project)}"
        try:
            response = self._opener.open(urllib.request.Request(url, data, headers, method=method), timeout=120)
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"HTTP {error.code} from port {port}: {error.read()[:250]!r}") from None
        with response:
            content = response.read()
            return json.loads(content) if content and "json" in response.headers.get_content_type() else content

    def create(self, port: int, prefix: str, kind: str, /, **fields: object) -> Any:
        return self.call(port, f"{prefix}/{kind}s", {kind: fields})[kind]

    def neutron(self, kind: str, /, **fields: object) -> Any:
        return self.create(9696, "/v2.0", kind, **fields)

    def register_services(self) -> None:
        project = self.create(5000, "/v3", "project", name="service", domain_id="default")["id"]
        user = self.create(5000, "/v3", "user", name="service", password=PASSWORDS["SERVICE_PASSWORD"])["id"]
        (admin,) = self.call(5000, "/v3/roles?name=admin")["roles"]
        self.call(5000, f"/v3/projects/{project}/users/{user}/roles/{admin['id']}", method="PUT")
        for kind, (name, tail) in CATALOG.items():
            service = self.create(5000, "/v3", "service", type=kind, name=name)["id"]
            place = {"interface": "internal", "region_id": "RegionOne", "url": f"http://{INTERNAL}:{tail}"}
            self.create(5000, "/v3", "endpoint", service_id=service, **place)
        self._token = self.issue_token()

    def create_image(self) -> None:
        image = self.call(9292, "/v2/images", {"name": "disk", "disk_format": "raw", "container_format": "bare"})
        self.call(9292, image["file"], bytes(1024), "PUT")
        self.image = image["id"]

    def await_agents(self, binary: str, count: int) -> None:
        path = f"/v2.0/agents?binary=neutron-{binary}-agent&alive=true"
        wait_until(f"{count} {binary} agents are alive", lambda: len(self.call(9696, path)["agents"]) >= count)

    def create_network(self) -> None:
        self.await_agents("openvswitch", len(COMPUTES))
        self.network = self.neutron("network", name="inside")["id"]
        self.subnet = self.neutron("subnet", network_id=self.network, cidr="10.30.0.0/20", ip_version=4)["id"]

    def discover_computes(self) -> None:
        def have_registered() -> bool:
            return len(self.call(8778, "/resource_providers")["resource_providers"]) == len(COMPUTES)

        wait_until("the compute hosts have registered", have_registered)
        self.hosts.run(self.cloud.members[0], "runuser -u nova -- nova-manage cell_v2 discover_hosts")
        self.create(8774, "/v2.1", "flavor", id="1", name="small", ram=64, vcpus=1, disk=1)

    def boot(self, name: str, **fields: object) -> str:
        """Requests a server with a port and a new volume."""
        root = {"source_type": "image", "destination_type": "local", "uuid": self.image, "boot_index": 0}
        volume = {"source_type": "blank", "destination_type": "volume", "volume_size": 1, "boot_index": -1}
        fields = {"networks": [{"uuid": self.network}], "block_device_mapping_v2": [root, volume]} | fields
        return str(self.create(8774, "/v2.1", "server", name=name, imageRef=self.image, flavorRef="1", **fields)["id"])

    def server(self, server: str) -> Any:
        return self.call(8774, f"/v2.1/servers/{server}")["server"]

    def create_segment(self) -> None:
        fields = {"name": "computes", "recovery_method": "auto", "service_type": "COMPUTE"}
        prefix = "/v1/{project}/segments/" + self.create(15868, "/v1/{project}", "segment", **fields)["uuid"]
        for host in COMPUTES:
            self.create(15868, prefix, "host", name=host, type="COMPUTE", control_attributes="SSH")

    def return_to_service(self, host: str) -> None:
        """Ends the maintenance that Masakari has put an evacuated host in."""
        (segment,) = self.call(15868, "/v1/{project}/segments")["segments"]
        path = f"/v1/{{project}}/segments/{segment['uuid']}/hosts"
        (uuid,) = (one["uuid"] for one in self.call(15868, path)["hosts"] if one["name"] == host)
        update = {"host": {"on_maintenance": False}}
        wait_until("Masakari has finished", lambda: self.call(15868, f"{path}/{uuid}", update, "PUT"))
        query = f"/v2.1/os-services?host={host}&binary=nova-compute"
        (service,) = self.call(8774, query)["services"]
        self.call(8774, f"/v2.1/os-services/{service['id']}", {"status": "enabled"}, "PUT")
        wait_until(f"Nova has {host} up", lambda: self.call(8774, query)["services"][0]["state"] == "up")

    def create_router(self) -> None:
        """A default router, and a guest behind a floating IP. The fake driver runs none, so it is a namespace."""
        for binary, count in ("l3", 3), ("dhcp", 3), ("openvswitch", 5):
            self.await_agents(binary, count)
        subprocess.run(["sh", "-ec", WIRE + "ip address add 10.20.0.1/24 dev wire"], check=True)
        flat = {"provider:network_type": "flat", "provider:physical_network": "wire", "router:external": True}
        outside = self.neutron("network", name="outside", **flat)["id"]
        self.neutron("subnet", network_id=outside, cidr="10.20.0.0/24", ip_version=4, enable_dhcp=False)
        self.router = self.neutron("router", external_gateway_info={"network_id": outside})["id"]
        self.call(9696, f"/v2.0/routers/{self.router}/add_router_interface", {"subnet_id": self.subnet}, "PUT")
        binding = {"device_owner": "compute:lab", "binding:host_id": GUEST_HOST}
        port = self.neutron("port", network_id=self.network, **binding)
        floating = self.neutron("floatingip", floating_network_id=outside, port_id=port["id"])
        self.floating_ip = floating["floating_ip_address"]
        self.hosts.run(
            GUEST_HOST,
            f"""ovs-vsctl add-port br-int guest -- set interface guest type=internal \
                external_ids:iface-id={port["id"]} external_ids:attached-mac={port["mac_address"]}
            ip netns add guest; ip link set guest netns guest
            ip -n guest link set guest address {port["mac_address"]} up
            ip -n guest address add {port["fixed_ips"][0]["ip_address"]}/20 dev guest
            ip -n guest route add default via 10.30.0.1""",
        )
        # The agent may have cached the port before it was bound. Any update makes it read the port again.
        self.call(9696, f"/v2.0/ports/{port['id']}", {"port": {"name": "guest"}}, "PUT")
        wait_until("the guest is reachable and gets a lease", lambda: self.ping() and self.lease())

    def router_host(self) -> str:
        addresses = f"ip -n qrouter-{self.router} -o address 2>&1 || true"
        (host,) = (one for one in self.cloud.members if f" {self.floating_ip}/" in self.hosts.run(one, addresses))
        return host

    def ping(self) -> str:
        return subprocess.check_output(["ping", "-c1", "-W3", self.floating_ip], text=True)

    def lease(self) -> str:
        return self.hosts.run(GUEST_HOST, "ip netns exec guest busybox udhcpc -i guest -nq -t 3 -s /bin/true 2>&1")

    def log_in(self) -> None:
        url = f"https://{PUBLIC}/horizon/auth/login/"
        self._browser.addheaders = [("Referer", url), ("X-Requested-With", "XMLHttpRequest")]
        page = self._browser.open(url, timeout=120).read().decode()
        form = {"username": "admin", "password": PASSWORDS["ADMIN_PASSWORD"], "region": "default"}
        form["csrfmiddlewaretoken"] = re.findall(r'csrfmiddlewaretoken" value="(\w+)', page)[0]
        form["next"] = "/horizon/api/keystone/user-session/"
        self._browser.open(url, urllib.parse.urlencode(form).encode(), timeout=120)

    def session_user(self) -> str:
        with self._browser.open(f"https://{PUBLIC}/horizon/api/keystone/user-session/", timeout=120) as response:
            return str(json.load(response)["username"])

    def store_object(self) -> None:
        self.call(8080, "/v1/AUTH_{project}/box", b"", "PUT")
        self.call(8080, "/v1/AUTH_{project}/box/object", b"content", "PUT")

    def fetch_object(self) -> str:
        if (content := self.call(8080, "/v1/AUTH_{project}/box/object")) != b"content":
            raise AssertionError(f"the object contains {content!r}")
        return "content"
