"""An address, HAProxy behind it, and Galera behind that, all with our own agents."""

from kinds import sql
from kinds.galera import GaleraOwn
from kinds.plain import NAMES, ask
from lab import ADDRESSES, NODES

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
        servers = "".join(f" server {node} {ADDRESSES[node]}:3306 {CHECK}\n" for node in NODES)
        peers = "".join(f" peer {node} {ADDRESSES[node]}:1024\n" for node in NODES)
        for node in NODES:
            self.lab.write(node, "/etc/haproxy/haproxy.cfg", CONFIGURATION.format(peers=peers, servers=servers))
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


# As `rota topology generate` writes it.
CHECK = "check port 9200 inter 300ms fastinter 100ms fall 2 on-marked-down shutdown-sessions"
CONFIGURATION = f"""global
 user haproxy
 group haproxy
defaults
 mode tcp
 timeout connect 1s
 timeout client 1h
 timeout server 1h
peers balancers
{{peers}}listen galera
 bind :{PORT}
 option httpchk
 timeout check 3s
 stick-table type integer size 1 peers balancers
 stick on int(1)
{{servers}}"""
