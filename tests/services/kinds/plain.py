"""What keeps no data: an address, a load balancer, a cache. A write is a question that is answered."""

import socket

from kinds.guide import append, run_step
from kinds.service import Service
from harness.lab import ADDRESSES, NODES

#: Each host of the lab tells its name here, on all its addresses.
NAMES = 7777


class Vip(Service):
    name, page = "vip", "vip.md"
    addresses = ["10.10.0.100"]
    port = NAMES
    has_holder = False

    def crash(self, host):
        self.lab.run(host, f"ip address del {self.addresses[0]}/24 dev ring0")

    def connect(self, address):
        return Question(address, self.port)

    def missing(self, answered):
        return set()

    def victim(self):
        return ask(self.addresses[0], NAMES)

    def is_whole(self):
        return ask(self.addresses[0], self.port) in NODES


class HaProxy(Vip):
    name, page = "haproxy", "haproxy.md"
    addresses = ["10.10.0.105"]
    process = "pidof haproxy"
    port = 80

    def crash(self, host):
        Service.crash(self, host)

    def prepare(self):
        servers = "".join(f" server {node} {ADDRESSES[node]}:{NAMES} check inter 1s\n" for node in NODES)
        for node in NODES:
            run_step(self.lab, node, self.page, "disable")
            append(self.lab, node, "/etc/haproxy/haproxy.cfg", CONFIGURATION + servers)


class Memcached(Service):
    """One on each host; clients ask any."""

    name, page = "memcached", "memcached.md"
    addresses = list(ADDRESSES.values())
    process = "cat /run/memcached/memcached.pid"
    has_holder = False

    def prepare(self):
        for node in NODES:
            run_step(self.lab, node, self.page, "configure", address=ADDRESSES[node])

    def connect(self, address):
        return Question(address, 11211, "set key 0 0 1\r\n1\r\nquit\r\n")

    def missing(self, answered):
        return set()

    def victim(self):
        return NODES[0]

    def is_whole(self):
        return all(ask(address, 11211, "version\r\nquit\r\n") for address in self.addresses)


class Question:
    def __init__(self, address, port, said=""):
        self._what = address, port, said

    def write(self, number):
        ask(*self._what)


def ask(address, port, said=""):
    """What is answered until the other side ends: the host's name, where nothing is said."""
    with socket.create_connection((address, port), 0.25) as link:
        link.sendall(said.encode())
        answer = link.makefile().read().strip()
    if not answer:
        raise ConnectionError("nobody behind it")
    return answer


CONFIGURATION = """listen names
 mode tcp
 option tcplog
 timeout connect 1s
 bind 10.10.0.105:80
"""
