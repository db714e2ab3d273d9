"""An address, HAProxy behind it, and Galera behind that, all with our own agents."""

from kinds import sql
from kinds.galera import GaleraOwn
from kinds.guide import run_step
from kinds.plain import NAMES, ask
from harness.lab import NODES

PORT = 3307


class Balancer(GaleraOwn):
    """All writes go through the address, and to one node of Galera."""

    name = "balancer"
    steps = ["kill -9", "power-cut", "left off", "moved", "reloaded", "all cut"]
    address = "10.10.0.106"

    def blocks(self):
        return [("galera.md", 1), ("haproxy.md", 3), ("haproxy.md", 1)]

    def prepare(self):
        for name in ("galera-health", "haproxy", "vip"):
            self.own_agent(name)
        for node in NODES:
            run_step(self.lab, node, "haproxy.md", "disable")
            run_step(self.lab, node, "haproxy.md", "galera")
        super().prepare()

    def client(self, address=None):
        return sql.Connection(self.address, PORT)

    def victim(self):
        return ask(self.address, NAMES)

    def crash(self, host):
        """The server that gets the writes dies."""
        super().crash(self._writer())

    def before(self, step):
        """The worst that one host can take along: the address, and the server that gets the writes."""
        if step == "left off" and self.victim() != self._writer():
            self.stack.command(f"rota resource move proxy-ip {self._writer()}")
            self.stack.settle(self.patience_s)

    def _writer(self):
        return self.client().ask("SELECT @@wsrep_node_name")[0][0]

    def move(self, host):
        self.stack.command("rota resource move proxy-ip")

    def reload(self, host):
        self.stack.command("rota resource update proxy revision=2")

    def is_whole(self):
        return super().is_whole() and self.client().ask("SELECT 1")
