"""Galera: every node takes writes, and all are one cluster."""

import itertools

from kinds import sql
from kinds.guide import run_step
from kinds.service import Service
from harness.lab import ADDRESSES, NODES


class Galera(Service):
    name, page = "galera", "galera.md"
    addresses = list(ADDRESSES.values())
    process = "pidof mariadbd"
    patience_s = 240
    steps = ["kill -9", "power-cut", "left off", "isolated", "data lost", "all cut"]
    data = "/var/lib/mysql"
    _founded = 0

    def prepare(self):
        # What the founder tells the others before its promotion has ended is an invitation to begin
        # too early; the slower tool gives them time to accept it.
        self.stack.slow_tool("crm_attribute", "*galera-bootstrap\\ -D*", 2)
        self.fill()

    def fill(self):
        for node in NODES:
            configure(self.lab, node)

    def begin(self):
        self.lab.run("node1", "mariadb", f"{sql.USER}{sql.TABLE}".encode())

    def connect(self, address):
        return sql.Connection(address)

    def there(self):
        """What is on all of them: a row that one lacks is lost as well."""
        return set.intersection(*(self.connect(address).there() for address in self.addresses))

    def holder(self, address):
        node = self.connect(address)
        is_member = node.status("wsrep_cluster_status") == "Primary" and node.status("wsrep_ready") == "ON"
        return set(node.status("wsrep_incoming_addresses").split(",")) if is_member else None

    def founders(self):
        """By the servers' own logs."""
        count = "cat /var/log/mysql/*.log | grep -ac 'Connecting with bootstrap option: 1' || true"
        before, self._founded = self._founded, sum(int(self.lab.run(node, count)) for node in NODES)
        return self._founded - before

    def is_whole(self):
        nodes = [self.connect(address) for address in self.addresses]
        words = itertools.chain.from_iterable(
            (node.status("wsrep_cluster_size"), node.status("wsrep_local_state_comment")) for node in nodes
        )
        return list(words) == [str(len(NODES)), "Synced"] * len(NODES)


class GaleraOwn(Galera):
    """With our own agent."""

    name, block = "galera-own", 1
    steps = ["kill -9", "hung", "power-cut", "left off", "isolated", "data lost", "all cut"]

    def prepare(self):
        self.own_agent("galera")
        self.fill()


def configure(lab, node, *provider_options):
    """Prepares a node as the guide says, with small buffers."""
    run_step(lab, node, Galera.page, "configure", address=ADDRESSES[node])
    options = "; ".join(["gcache.size=32M", *provider_options])
    lab.write(node, sql.LAB_FILE, f'{sql.SMALL_BUFFERS}wsrep_provider_options = "{options}"\n')


FILL = """set -e
install -d -o mysql -g adm /var/log/mysql
rm -rf /var/lib/mysql; install -d -o mysql -g mysql /var/lib/mysql
mariadb-install-db --user=mysql --wsrep-on=OFF --skip-test-db >/dev/null
"""
