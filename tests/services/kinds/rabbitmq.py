"""RabbitMQ with a quorum queue: a message is answered when a majority has it."""

import json
import time

import pika

from kinds.guide import run_step
from kinds.service import Service
from harness.lab import ADDRESSES, NODES
from harness.polling import wait_until

USER, POLICY = "cinder", "short-queues"


class RabbitMq(Service):
    """Each host's own service; the nodes find each other by their configuration."""

    name, page = "rabbitmq", "rabbitmq.md"
    addresses = list(ADDRESSES.values())
    process = "cat /run/rabbitmq/*pid"
    # Raft decides who leads a quorum queue. That all are one cluster is asked in `is_whole`.
    has_holder = False
    patience_s = 400
    # Each question starts an Erlang machine, which is what slows the agent down, too.
    look_s = 5
    configuration = "loopback_users = none\n"
    uses_peer_discovery = True

    def __init__(self, lab, stack):
        super().__init__(lab, stack)
        self._taken = set()

    def prepare(self):
        for node in NODES:
            self.lab.write(node, "/etc/rabbitmq/rabbitmq.conf", self.configuration)
            run_step(self.lab, node, self.page, "configure")
            if node != NODES[0]:
                run_step(self.lab, node, self.page, "move-data")
            if self.uses_peer_discovery:
                run_step(self.lab, node, self.page, "peers")

    def begin(self):
        self.lab.run(NODES[0], f"rabbitmqctl -q list_users | grep -q {USER} || rabbitmqctl add_user {USER} secret")
        self.lab.run(NODES[0], f"""rabbitmqctl set_policy {POLICY} ^short- '{{"max-length":10}}'""")

    def come_back(self, host):
        """Users and policies are to be there still; who has lost them gets them from the administrator."""
        # A node that boots knows nobody.
        wait_until("RabbitMQ is one cluster", self.patience_s, self.is_whole, self.look_s)
        said = self.lab.run(NODES[0], "rabbitmqctl -q list_users; rabbitmqctl -q list_policies").decode()
        if USER in said and POLICY in said:
            return False
        self.begin()
        return True

    def connect(self, address):
        return Connection(address)

    def missing(self, answered):
        """Takes out what was written until now; more is being written meanwhile."""
        # A broker whose replica has crashed delivers nothing, although the others have the messages.
        for address in self.addresses:
            self._consume(address, answered)
            if answered <= self._taken:
                break
        return answered - self._taken

    def _consume(self, address, answered):
        channel, last = Connection(address).channel, max(answered)
        # What an earlier look was sent and did not take comes again, behind newer messages.
        late = None
        for delivery, _, body in channel.consume("numbers", inactivity_timeout=10):
            if delivery is None:
                break
            self._taken.add(int(body))
            channel.basic_ack(delivery.delivery_tag)
            if int(body) >= last:
                late = late or time.monotonic() + 10
                if answered <= self._taken or time.monotonic() > late:
                    break
        channel.connection.close()

    def victim(self):
        """Who leads the queue."""
        said = self.lab.run(self.lab.by_age[0], "rabbitmqctl -s list_queues name leader").decode()
        return said.split("rabbit@")[1].split()[0]

    def is_whole(self):
        return all(len(self._running(node)) == len(NODES) for node in NODES)

    def _running(self, node):
        said = self.lab.run(node, "rabbitmqctl -q cluster_status --formatter json")
        return json.loads(said)["running_nodes"]


class RabbitMqOwn(RabbitMq):
    """With our own agent, which makes the cluster itself."""

    name, block = "rabbitmq-own", 1
    steps = ["kill -9", "hung", "power-cut", "left off", "isolated", "data lost", "all cut"]
    data = "/var/lib/rabbitmq/mnesia"
    process = "pgrep beam.smp"
    uses_peer_discovery = False

    def prepare(self):
        self.own_agent("rabbitmq")
        super().prepare()

    def is_whole(self):
        """All take clients, and one of them, asked once, sees all in its cluster."""
        return all(map(self.connect, self.addresses)) and len(self._running(NODES[0])) == len(NODES)


class Connection:
    def __init__(self, address):
        parameters = pika.ConnectionParameters(
            address, socket_timeout=2, stack_timeout=4, blocked_connection_timeout=4, heartbeat=4,
            tcp_options={"TCP_USER_TIMEOUT": 2500},
        )
        self.channel = pika.BlockingConnection(parameters).channel()
        self.channel.queue_declare("numbers", durable=True, arguments={"x-queue-type": "quorum"})
        self.channel.confirm_delivery()

    def write(self, number):
        lasting = pika.BasicProperties(delivery_mode=2)
        self.channel.basic_publish("", "numbers", str(number), lasting, mandatory=True)
