"""The services of the collapsed topology, where a client finds them otherwise than in their own recipes."""

from kinds import sql
from kinds.galera import GaleraOwn
from kinds.plain import Vip
from harness.lab import ADDRESSES

VIP = Vip.addresses[0]


class Address(Vip):
    has_holder = True

    def holder(self, address):
        """Who has it on a link that is up."""
        node = next(node for node, own in ADDRESSES.items() if own == address)
        return {node} if self.lab.run(node, f"ip -o address show up to {VIP}") else None


class Database(GaleraOwn):
    """Through the VIP and HAProxy."""

    name = "database"

    def client(self, address):
        return sql.Connection(VIP)
