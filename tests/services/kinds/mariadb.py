"""MariaDB with GTID replication: a write is answered when a replica has it (semi-synchronous)."""

from kinds import sql
from kinds.guide import run_step
from kinds.service import Service
from harness.lab import NODES
from harness.polling import wait_until

LOG = "/var/log/mysql/error.log"


class MariaDb(Service):
    name, page = "mariadb", "mariadb-replication.md"
    addresses = ["10.10.0.103"]
    process = "cat /run/mysqld/mysqld.pid"
    steps = ["kill -9", "moved", "power-cut", "isolated", "all cut"]

    def move(self, host):
        others = [node for node in NODES if node != host]
        self.stack.command(f"rota resource move mariadb-clone {others[0]} --promoted")

    def prepare(self):
        for number, node in enumerate(NODES, 1):
            self.lab.write(node, sql.LAB_FILE, sql.SMALL_BUFFERS)
            run_step(self.lab, node, self.page, "configure", id=number)
        run_step(self.lab, "node1", self.page, "primary")
        self.lab.run("node1", "mariadb", f"{sql.USER}{sql.TABLE}".encode())
        for node in NODES[1:]:
            run_step(self.lab, node, self.page, "copy")
        run_step(self.lab, "node1", self.page, "stop")

    def connect(self, address):
        return sql.Connection(address)

    def there(self):
        return self.connect(self.addresses[0]).there()

    def holder(self, address):
        return {address} if self.connect(address).ask("SELECT @@read_only")[0][0] == 0 else None

    def come_back(self, host):
        """The old primary may hold a write that no replica had: it cannot follow, and is made anew."""
        refused = f"grep -q 'fatal error 1236' {LOG}"
        wait_until(
            "the old primary follows or is refused", self.patience_s,
            lambda: self.is_whole() or self.lab.run(host, refused) == b"",
        )
        self.stack.settle(self.patience_s)
        if self.is_whole():
            return False
        self.lab.run(host, f": > {LOG}")
        run_step(self.lab, host, self.page, "copy", primary=self.addresses[0])
        self.stack.command(f"rota resource cleanup mariadb node={host}")
        return True

    def is_whole(self):
        return int(self.connect(self.addresses[0]).status("Rpl_semi_sync_master_clients")) == len(NODES) - 1
