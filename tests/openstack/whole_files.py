"""The operator's part of the whole cloud: drivers, credentials and worker counts. Timeouts keep their defaults."""

from pathlib import Path

import site_files
from hosts import address
from site_files import AUTHTOKEN, INTERNAL, PASSWORDS

CONTROLLERS, COMPUTES, STORAGE = ["node1", "node2", "node3"], ["node4", "node5"], "node6"
PROJECTS = ["keystone", "glance", "placement", "nova", "neutron", "cinder", "horizon"]
#: The name, port and path of each service type.
CATALOG = {
    "image": ("glance", "9292"),
    "volumev3": ("cinder", "8776/v3/%(project_id)s"),
    "placement": ("placement", "8778"),
    "compute": ("nova", "8774/v2.1"),
    "network": ("neutron", "9696"),
    "instance-ha": ("masakari", "15868/v1/%(project_id)s"),
}
LOGIN = AUTHTOKEN.split("\n", 1)[1]


def spec(volume_mode: str) -> str:
    return f"""{site_files.spec({"control": CONTROLLERS, "compute": COMPUTES}, PROJECTS)}
[units]
nova-novncproxy = false
nova-api-metadata = false
neutron-metadata-agent = false
[keys]
horizon = "a$key#for/the%lab"
metadata = "meta$data"
[compute]
remote = true
managed = true
[fencing]
control = "off"
[volumes]
mode = "{volume_mode}"
[masakari]
# The instance monitor exits without libvirtd, which these hosts lack.
monitors = ["process"]
[swift]
"""


# A VXLAN device is the provider network's cable. Address 200 is the client.
WIRE = """ip link add wire type vxlan id 99 dstport 4790
for peer in 11 12 13 14 15 200; do
    ip -o address | grep -q " 10.10.0.$peer/" || bridge fdb append 00:00:00:00:00:00 dev wire dst 10.10.0.$peer
done
ip link set wire up
"""

NEUTRON = {
    "/etc/lab-wire": f"mkdir -p /dev/net; mknod /dev/net/tun c 10 200\n{WIRE}",
    # The userspace datapath needs no kernel module.
    "/etc/systemd/system/ovs-vswitchd.service.d/lab.conf": """[Service]
ExecStartPre=-/bin/sh /etc/lab-wire
ExecStartPre=ovs-vsctl --no-wait set-manager ptcp:6640:127.0.0.1 -- --may-exist add-br br-ex \\
    -- set bridge br-ex datapath_type=netdev -- --may-exist add-port br-ex wire
""",
    # rootwrap would start a Python interpreter for each command.
    "/etc/sudoers.d/lab": "neutron ALL = (root) NOPASSWD: ALL\n",
    "/etc/neutron/neutron.conf": f"""[DEFAULT]
core_plugin = ml2
service_plugins = router
interface_driver = openvswitch
state_path = /var/lib/neutron
global_physnet_mtu = 1400
api_workers = 1
rpc_workers = 1
rpc_state_report_workers = 0
notify_nova_on_port_status_changes = false
notify_nova_on_port_data_changes = false
[agent]
root_helper = sudo
[quotas]
quota_port = -1
[oslo_concurrency]
lock_path = /var/lib/neutron/locks
{AUTHTOKEN}""",
    "/etc/neutron/plugins/ml2/ml2_conf.ini": """[ml2]
type_drivers = flat,vlan
tenant_network_types = vlan
mechanism_drivers = openvswitch
[ml2_type_vlan]
network_vlan_ranges = wire:100:199
""",
    "/etc/neutron/plugins/ml2/openvswitch_agent.ini": """[ovs]
datapath_type = netdev
bridge_mappings = wire:br-ex
[securitygroup]
firewall_driver = noop
""",
    "/etc/neutron/l3_agent.ini": "[DEFAULT]\nenable_metadata_proxy = false\n",
    "/etc/neutron/dhcp_agent.ini": "[DEFAULT]\n",
}

NOVA = {
    "/etc/placement/placement.conf": AUTHTOKEN,
    "/etc/nova/nova.conf": f"""[DEFAULT]
state_path = /var/lib/nova
[oslo_concurrency]
lock_path = /var/lib/nova/locks
[conductor]
workers = 1
[scheduler]
workers = 1
[quota]
instances = -1
cores = -1
[vnc]
enabled = false
[service_user]
send_service_user_token = true
{LOGIN}[cinder]
catalog_info = volumev3::internalURL
{LOGIN}[placement]
{LOGIN}[neutron]
{LOGIN}{AUTHTOKEN}""",
    "/etc/nova/nova-compute.conf": "[DEFAULT]\ncompute_driver = fake.FakeDriver\n",
    "/etc/masakari/masakari.conf": f"""[DEFAULT]
nova_catalog_admin_info = compute:nova:internalURL
os_privileged_user_auth_url = http://{INTERNAL}:5000/v3
os_privileged_user_name = service
os_privileged_user_password = {PASSWORDS["SERVICE_PASSWORD"]}
os_privileged_user_tenant = service
[host_failure]
evacuate_all_instances = false
{AUTHTOKEN}""",
    "/etc/masakarimonitors/masakarimonitors.conf": f"[api]\napi_interface = internal\nregion = RegionOne\n{LOGIN}",
}

CINDER = f"""[DEFAULT]
enabled_backends = ceph
state_path = /var/lib/cinder
use_default_quota_class = false
quota_volumes = -1
quota_gigabytes = -1
scheduler_default_filters = AvailabilityZoneFilter
[oslo_concurrency]
lock_path = /var/lib/cinder/locks
[ceph]
volume_driver = cinder.volume.drivers.rbd.RBDDriver
rbd_ceph_conf = /etc/ceph/ceph.conf
rbd_user = admin
[nova]
interface = internal
{LOGIN}{AUTHTOKEN}service_token_roles = admin
"""

HORIZON = f"""OPENSTACK_KEYSTONE_URL = "http://{INTERNAL}:5000/v3"
OPENSTACK_ENDPOINT_TYPE = "internalURL"
ALLOWED_HOSTS = ["*"]
"""

# The lab's hosts have no AppArmor, and share a few cores.
ADAPT_PACKAGES = """sed -i 's/^processes.*/processes = 1/; s/,apparmor//; /^apparmor/d' /etc/*/*-uwsgi.ini
rm -f /etc/apache2/sites-enabled/default-ssl.conf
systemctl daemon-reload
SYSTEMCTL_SKIP_SYSV=1 systemctl enable --now openvswitch-switch"""

# tooz 3.1 passes api_path, which etcd3gw accepts only from 2.1 on. This changes only the lab host's copy of the file.
ETCD3GW_FIX = "echo 'client = Etcd3Client' >>/usr/lib/python3/dist-packages/etcd3gw/client.py"


def configuration(host: str, images: Path) -> dict[str, str]:
    """The files of a controller or compute host, by path."""
    proxy = f"""[DEFAULT]
bind_ip = {address(host)}
bind_port = 8080
workers = 1
[pipeline:main]
pipeline = healthcheck cache authtoken keystoneauth proxy-server
[app:proxy-server]
use = egg:swift#proxy
account_autocreate = true
[filter:healthcheck]
use = egg:swift#healthcheck
[filter:cache]
use = egg:swift#memcache
[filter:keystoneauth]
use = egg:swift#keystoneauth
[filter:authtoken]
paste.filter_factory = keystonemiddleware.auth_token:filter_factory
cache = swift.cache
{LOGIN}"""
    others = {
        "/etc/cinder/cinder.conf": CINDER,
        "/etc/openstack-dashboard/local_settings.d/_0100_site.py": HORIZON,
        "/etc/swift/proxy-server.conf": proxy,
    }
    return site_files.configuration(images) | NEUTRON | NOVA | others
