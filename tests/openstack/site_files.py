"""What the operator writes: the spec, and OpenStack's settings that high availability does not depend on."""

import json
from pathlib import Path

from hosts import BOOTED_LAB, address

INTERNAL, PUBLIC = "10.10.0.100", "10.10.0.101"
# The first two contain characters that are special in URLs and in oslo.config.
PASSWORDS = {
    "DB_PASSWORD": "db$pass/#1",
    "RABBITMQ_PASSWORD": "mq@$pass#,1",
    "ADMIN_PASSWORD": "admin",
    "SERVICE_PASSWORD": "service",
}


def spec(roles: dict[str, list[str]], projects: list[str]) -> str:
    lines = "\n".join(
        f"{role} = {{ names = {json.dumps(hosts)}, addresses = {json.dumps([address(host) for host in hosts])}, "
        f"bmcs = {json.dumps([address(host, 9) for host in hosts])} }}"
        for role, hosts in roles.items()
    )
    return f"""name = "cloud"
distribution = "debian"
release = "{"2025.1" if BOOTED_LAB else "zed"}"
agents = "rota"
openstack = {json.dumps(projects)}
[networks]
internal = "10.10.0.0/24"
[vips]
internal = "{INTERNAL}"
public = "{PUBLIC}"
[tls]
public = "/etc/haproxy/public.pem"
[hosts]
{lines}
[bmc]
agent = "fence_rota_ipmi"
username = "admin"
password = "password"
options = {{ cipher = 3 }}
[database]
sst = "mariabackup"
provider-options = {{ gcache.size = "32M" }}
[queue]
type = "quorum"
[passwords]
database = "{PASSWORDS["DB_PASSWORD"]}"
rabbitmq = "{PASSWORDS["RABBITMQ_PASSWORD"]}"
[timeouts]
vip-drain = 5
[append]
"/etc/mysql/mariadb.conf.d/60-rota.cnf" = "innodb_log_file_size = 16M"
"""


AUTHTOKEN = f"""[keystone_authtoken]
auth_type = password
auth_url = http://{INTERNAL}:5000/v3
www_authenticate_uri = https://{PUBLIC}:5000
username = service
password = {PASSWORDS["SERVICE_PASSWORD"]}
project_name = service
user_domain_name = Default
project_domain_name = Default
"""

# One scheduler thread, without busy waiting.
RABBITMQ = {
    "/etc/rabbitmq/rabbitmq-env.conf": """\
SERVER_ADDITIONAL_ERL_ARGS="+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"
CTL_ERL_ARGS="+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"
""",
}


def configuration(images: Path) -> dict[str, str]:
    """Files by path. All hosts share a few cores, so each service gets one worker."""
    return {
        "/etc/keystone/keystone.conf": """[DEFAULT]
log_dir = /var/log/keystone
[identity]
password_hash_rounds = 4
[token]
expiration = 14400
""",
        "/etc/cinder/cinder.conf": f"""[DEFAULT]
enabled_backends = fake
state_path = /var/lib/cinder
quota_volumes = -1
quota_gigabytes = -1
osapi_max_limit = 10000
scheduler_default_filters = AvailabilityZoneFilter
# An overloaded machine takes minutes to restart everything.
service_down_time = 600
[oslo_concurrency]
lock_path = /var/lib/cinder/locks
[fake]
volume_driver = cinder.tests.fake_driver.FakeLoggingVolumeDriver
target_helper = fake
volume_backend_name = fake
{AUTHTOKEN}""",
        "/etc/glance/glance-api.conf": f"""[DEFAULT]
workers = 1
[paste_deploy]
flavor = keystone
[glance_store]
filesystem_store_datadir = {images}
{AUTHTOKEN}""",
        **RABBITMQ,
    }


# The lab's hosts have no AppArmor.
UWSGI = (
    "sed -i 's/^processes.*/processes = 1/; s/,apparmor//; /^apparmor/d' "
    "/etc/keystone/*-uwsgi.ini /etc/cinder/*-uwsgi.ini"
)
