"""PostgreSQL with PAF: a write is answered when a standby has it."""

import time

import psycopg2

from kinds.guide import POSTGRESQL_VERSION, append, run_step
from kinds.plain import NAMES, ask
from kinds.service import Service
from harness.lab import NODES
from harness.polling import wait_until

CONFIG = f"/etc/postgresql/{POSTGRESQL_VERSION}/main"
DATA = f"/var/lib/postgresql/{POSTGRESQL_VERSION}/main"
# No standby runs yet that could confirm the write.
TABLE = "SET synchronous_commit = local; CREATE TABLE w (id bigint PRIMARY KEY)"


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
            run_step(self.lab, node, self.page, "configure")
            self.lab.write(node, f"{CONFIG}/conf.d/lab.conf", "shared_buffers = 32MB\n")
            append(self.lab, node, f"{CONFIG}/pg_hba.conf", "host postgres postgres 10.10.0.0/24 trust\n")
        run_step(self.lab, "node1", self.page, "primary")
        self.lab.run("node1", f"runuser -u postgres -- psql -c '{TABLE}'")
        for node in NODES[1:]:
            self._follow(node, "node1")
        run_step(self.lab, "node1", self.page, "stop")

    def _follow(self, host, primary):
        run_step(self.lab, host, self.page, "copy", primary=primary)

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
