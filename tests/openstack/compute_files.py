"""The configuration of the smallest cloud that can evacuate an instance."""

from hosts import address

CONTROLLER = "node1"
SERVER = address(CONTROLLER)
# In oslo.config's syntax, quotes are optional and a dollar sign is doubled.
PASSWORD, CONFIGURED_PASSWORD = "pa$s#1", '"pa$$s#1"'
IDENTITY = f"http://{SERVER}:5000/v3"
#: The name and URL of each service type.
CATALOG = {
    "image": ("glance", f"http://{SERVER}:9292"),
    "placement": ("placement", f"http://{SERVER}:8778"),
    "compute": ("nova", f"http://{SERVER}:8774/v2.1"),
    "network": ("neutron", f"http://{SERVER}:9696"),
    "instance-ha": ("masakari", f"http://{SERVER}:15868/v1/$(tenant_id)s"),
}
DATABASES = ["keystone", "glance", "placement", "nova_api", "nova", "nova_cell0", "masakari"]
MONITORS_CONF = "/etc/masakarimonitors/masakarimonitors.conf"
#: Seconds without a report, after which Nova considers a compute service down.
SERVICE_DOWN_TIME = 20

CREDENTIALS = f"""auth_type = password
auth_url = {IDENTITY}
username = admin
password = {CONFIGURED_PASSWORD}
project_name = admin
user_domain_name = Default
project_domain_name = Default"""
AUTHTOKEN = f"[keystone_authtoken]\ninterface = public\n{CREDENTIALS}"
TRANSPORT = f"transport_url = rabbit://openstack:openstack@{SERVER}"


def connection(database: str) -> str:
    return f"connection = mysql+pymysql://openstack:openstack@{SERVER}/{database}"


NOVA = f"""[DEFAULT]
{TRANSPORT}
state_path = /var/lib/nova
report_interval = 5
service_down_time = {SERVICE_DOWN_TIME}
[oslo_concurrency]
lock_path = /var/lib/nova/locks
[vnc]
enabled = false
[placement]
{CREDENTIALS}
[neutron]
{CREDENTIALS}
"""

COMPUTE_FILES = {
    "/etc/nova/nova.conf": NOVA,
    "/etc/nova/nova-compute.conf": "[DEFAULT]\ncompute_driver = fake.FakeDriver\n",
}

MEMBER_FILES = {MONITORS_CONF: f"[api]\n{CREDENTIALS}\n[host]\nmonitoring_interval = 2\n"}

CONTROLLER_FILES = {
    "/etc/mysql/mariadb.conf.d/90-lab.cnf": f"""[mysqld]
bind-address = {SERVER}
skip-name-resolve
innodb_flush_log_at_trx_commit = 0
""",
    "/etc/rabbitmq/rabbitmq.conf": "default_user = openstack\ndefault_pass = openstack\n",
    "/etc/keystone/keystone.conf": f"""[database]
{connection("keystone")}
[identity]
password_hash_rounds = 4
""",
    "/etc/glance/glance-api.conf": f"""[DEFAULT]
workers = 1
[database]
{connection("glance")}
[paste_deploy]
flavor = keystone
[glance_store]
filesystem_store_datadir = /var/lib/glance/images
{AUTHTOKEN}
""",
    "/etc/placement/placement.conf": f"[placement_database]\n{connection('placement')}\n{AUTHTOKEN}\n",
    "/etc/nova/nova.conf": f"""{NOVA}[database]
{connection("nova")}
[api_database]
{connection("nova_api")}
[conductor]
workers = 1
[scheduler]
workers = 1
{AUTHTOKEN}
""",
    "/etc/masakari/masakari.conf": f"""[DEFAULT]
{TRANSPORT}
os_privileged_user_auth_url = {IDENTITY}
os_privileged_user_name = admin
os_privileged_user_password = {CONFIGURED_PASSWORD}
os_privileged_user_tenant = admin
# Nova already considers the host down when the scenarios let the fencing succeed.
wait_period_after_service_update = 1
# The scenarios fail the same host within minutes, and must see any duplicate.
duplicate_notification_detection_interval = 0
[database]
{connection("masakari")}
{AUTHTOKEN}
""",
    # Nova queries Neutron even for an instance without a network. Static files give the empty answers.
    "/etc/systemd/system/neutron-stub.service": """[Service]
ExecStart=/usr/bin/python3 -m http.server --directory /var/lib/neutron-stub 9696
""",
    **{f"/var/lib/neutron-stub/v2.0/{kind}": f'{{"{kind}": []}}' for kind in ("ports", "networks", "extensions")},
}

# oslo.messaging 14.0.3 copies request contexts without read_deleted, and Masakari 14.0.2 then fails with HTTP 500.
# This changes only the lab host's copy of the file.
MASAKARI_FIX = (
    """sed -i 's/self.read_deleted = read_deleted$/& or "no"/' /usr/lib/python3/dist-packages/masakari/context.py"""
)
