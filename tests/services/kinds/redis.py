"""Redis: a write is answered when a replica has it."""

import redis

from kinds.guide import run_step
from kinds.service import Service
from harness.lab import ADDRESSES, NODES


class Redis(Service):
    name, page = "redis", "redis.md"
    addresses = ["10.10.0.101"]
    process = "cat /run/redis/redis-server.pid"
    steps = ["kill -9", "moved", "power-cut", "isolated", "all cut"]

    def move(self, host):
        others = [node for node in NODES if node != host]
        self.stack.command(f"rota resource move redis-clone {others[0]} --promoted")

    def prepare(self):
        for node in NODES:
            run_step(self.lab, node, self.page, "configure")

    def connect(self, address):
        return Connection(address)

    def there(self):
        return {int(key) for key in connected(self.addresses[0]).scan_iter(count=5000)}

    def holder(self, address):
        return {address} if connected(address).info("replication")["role"] == "master" else None

    def is_whole(self):
        replicas = connected(self.addresses[0]).info("replication")
        return all(replicas[f"slave{number}"]["state"] == "online" for number in range(len(ADDRESSES) - 1))


class Connection:
    def __init__(self, address):
        self._redis = connected(address)

    def write(self, number):
        self._redis.set(number, 1)
        if self._redis.wait(1, 500) < 1:
            raise TimeoutError("no replica has it")


def connected(address):
    limits = {"socket_timeout": 2, "socket_connect_timeout": 1}
    return redis.Redis(address, password=PASSWORD, single_connection_client=True, **limits)


PASSWORD = "CHANGE-ME"
