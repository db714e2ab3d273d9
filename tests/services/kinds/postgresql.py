"""PostgreSQL with PAF: a write is answered when a standby has it."""

import time

import psycopg2

from kinds.plain import NAMES, ask
from kinds.service import Service
from lab import ADDRESSES, NODES, wait_until

PROGRAMS = "/usr/lib/postgresql/15/bin"
DATA = "/var/lib/postgresql/15/main"
LOG = "/var/log/postgresql/hand.log"


class PostgreSql(Service):
    name, page = "postgresql", "postgresql.md"
    addresses = ["10.10.0.104"]
    # What scores say of the standbys is as old as the primary's last monitor.
    pause_s = 17
    process = f"head -n 1 {DATA}/postmaster.pid"
    steps = ["kill -9", "moved", "power-cut", "isolated", "all cut"]

    def move(self, host):
        others = [node for node in NODES if node != host]
        self.stack.command(f"rota resource move pgsqld-clone {others[0]} --promoted")

    def prepare(self):
        for node in NODES:
            self.lab.run(node, f"rm -rf {DATA}; install -d -o postgres -g postgres -m 700 {DATA}")
        self._as_postgres("node1", f"{PROGRAMS}/initdb -A trust {DATA}")
        self._make_own("node1")
        # Nobody is there yet to confirm a write.
        self._as_postgres("node1", f"{PROGRAMS}/pg_ctl -D {DATA} -o \"-c synchronous_standby_names=''\" -l {LOG} -w start")
        self._as_postgres("node1", "psql -c 'CREATE TABLE w (id bigint PRIMARY KEY)'")
        for node in NODES[1:]:
            self._follow(node, ADDRESSES["node1"])
        self._as_postgres("node1", f"{PROGRAMS}/pg_ctl -D {DATA} -m fast -w stop")

    def _as_postgres(self, host, line):
        self.lab.run(host, "install -d -o postgres -g postgres /run/postgresql")
        self.lab.run(host, "cd /; runuser -u postgres -- sh", f"set -e\n{line}\n".encode())

    def _make_own(self, host):
        """The part of the configuration that differs from host to host."""
        self.lab.write(host, f"{DATA}/postgresql.auto.conf", CONFIGURATION.format(node=host, address=self.addresses[0]))
        access = ACCESS.format(own=ADDRESSES[host], address=self.addresses[0])
        self.lab.write(host, f"{DATA}/pg_hba.conf", access)

    def _follow(self, host, primary):
        self.lab.run(host, f"rm -rf {DATA}")
        self._as_postgres(host, f"{PROGRAMS}/pg_basebackup -h {primary} -D {DATA} -X stream\ntouch {DATA}/standby.signal")
        self._make_own(host)

    def connect(self, address):
        return Connection(address)

    def there(self):
        return {number for number, in self.connect(self.addresses[0]).ask("SELECT id FROM w")}

    def holder(self, address):
        return None if self.connect(address).ask("SELECT pg_is_in_recovery()")[0][0] else {address}

    def is_whole(self):
        streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
        if self.connect(self.addresses[0]).ask(streaming)[0][0] != len(NODES) - 1:
            return False
        # A standby without a score cannot be promoted: the primary's monitor gives it.
        scores = self.stack.attributes("master-pgsqld")
        return len(scores) == len(NODES) and all(int(score) > 0 for score in scores)

    def come_back(self, host):
        """The old primary's data may hold what nobody else has: it is made anew."""
        self.stack.settle(self.patience_s)
        if ask(self.addresses[0], NAMES) == host:
            # Nobody took over, and it is the primary again.
            return False
        # It may have come back as a standby by itself: its data is in use then.
        streaming = f"SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name = '{host}'"
        for _ in range(10):
            if self.connect(self.addresses[0]).ask(streaming)[0][0]:
                return False
            time.sleep(1)
        # A stop that fails there has it fenced, perhaps once more and in the middle of this.
        wait_until("it is made anew", self.patience_s, lambda: self._follow(host, self.addresses[0]) is None, 2)
        self.stack.command(f"rota resource cleanup pgsqld node={host}")
        return True


class Connection:
    def __init__(self, address):
        connection = psycopg2.connect(
            host=address, user="postgres", connect_timeout=2, tcp_user_timeout=2500,
            # Else it waits two hours for the answer of a host that lost its power with a request in hand.
            keepalives_idle=1, keepalives_interval=1,
            options="-c statement_timeout=3000",
        )
        connection.autocommit = True
        self._cursor = connection.cursor()

    def write(self, number):
        self._cursor.execute("INSERT INTO w VALUES (%s)", (number,))

    def ask(self, question):
        self._cursor.execute(question)
        return self._cursor.fetchall()


CONFIGURATION = """listen_addresses = '*'
shared_buffers = 32MB
wal_keep_size = 256
synchronous_standby_names = 'ANY 1 (node1, node2, node3)'
primary_conninfo = 'host={address} user=postgres application_name={node} connect_timeout=5'
wal_receiver_timeout = 10s
"""

ACCESS = """local replication all reject
host replication all {own}/32 reject
host replication all {address}/32 reject
local all all trust
host all all 10.10.0.0/24 trust
host replication all 10.10.0.0/24 trust
"""
