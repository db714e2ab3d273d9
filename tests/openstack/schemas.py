"""The projects' migrated, empty databases. Migrations take minutes, so their result is kept between runs."""

import hashlib
import os
import subprocess
from pathlib import Path

from hosts import ROOT, Hosts, in_parallel, log

#: The package and migration command of each database.
MIGRATIONS = {
    "keystone": ("keystone", "keystone-manage {} db_sync"),
    "glance": ("glance", "glance-manage {} db_sync"),
    "placement": ("placement", "placement-manage {} db sync"),
    "nova_api": ("nova", "nova-manage {} api_db sync"),
    "nova": ("nova", "nova-manage {} db sync --local_cell"),
    "neutron": ("neutron", "neutron-db-manage {} upgrade heads"),
    "cinder": ("cinder", "cinder-manage {} db sync"),
    "masakari": ("masakari", "masakari-manage {} db sync"),
}
CACHE = Path(os.environ.get("ROTA_SCHEMA_CACHE", ROOT / "target/openstack-schemas"))


def dump_path(database: str) -> Path:
    database = database.removesuffix("_cell0")
    version = subprocess.check_output(["dpkg-query", "-W", f"python3-{MIGRATIONS[database][0]}"])
    return CACHE / f"{database}-{hashlib.sha256(version).hexdigest()[:12]}.sql"


def fill_cache(hosts: Hosts, host: str) -> None:
    """Migrates the missing databases on a temporary server. The host must not have the generated files yet."""
    missing = [database for database in MIGRATIONS if not dump_path(database).exists()]
    if not missing:
        return
    CACHE.mkdir(parents=True, exist_ok=True)
    server, client = "--no-defaults --user=mysql --datadir=/tmp/schemas", "--socket=/tmp/schemas/socket"
    hosts.run(
        host,
        f"""mariadb-install-db {server}
        mariadbd {server} {client} --skip-networking >/var/log/schemas.log 2>&1 &
        timeout 300 sh -c 'until mariadb-admin {client} ping; do sleep 1; done'""",
    )

    def migrate(database: str) -> None:
        log(f"migrating the database {database}")
        url = f"mysql+pymysql://root@localhost/{database}?unix_socket=/tmp/schemas/socket"
        sections = "database", "api_database", "placement_database"
        hosts.write(host, f"/tmp/{database}.conf", "".join(f"[{name}]\nconnection = {url}\n" for name in sections))
        hosts.run(host, f"mariadb {client} -e 'CREATE DATABASE {database} CHARACTER SET utf8'")
        hosts.run(host, MIGRATIONS[database][1].format(f"--config-file /tmp/{database}.conf"))
        dump = hosts.run(host, f"mariadb-dump {client} --compact {database}")
        dump_path(database).write_text(f"SET foreign_key_checks = 0;\n{dump}")

    in_parallel(migrate, missing)
    hosts.run(host, f"mariadb-admin {client} shutdown; rm -r /tmp/schemas")
