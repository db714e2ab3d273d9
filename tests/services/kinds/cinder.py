"""cinder-volume, of which there is one. Its database is a file that all hosts see, and outlives them."""

import os
import sqlite3
import time

from kinds.guide import append, run_step
from kinds.service import Service
from harness.lab import ADDRESSES, NODES

ROWS = "SELECT updated_at FROM services WHERE binary = 'cinder-volume' AND deleted = 0"


class CinderVolume(Service):
    """A write is answered when the service has reported to its database once more."""

    name, page, block = "cinder-volume", "cinder-volume.md", 1
    steps = ["kill -9", "power-cut", "isolated", "moved", "all cut"]
    addresses = ["anywhere"]
    process = "pgrep -x cinder-volume"
    patience_s = 240

    def prepare(self):
        self.own_agent("cinder-volume")
        directory = f"{self.lab.files}/database"
        os.mkdir(directory)
        os.chmod(directory, 0o777)
        self._database = f"{directory}/cinder.sqlite"
        for node in NODES:
            text = CONFIGURATION.format(database=self._database)
            append(self.lab, node, "/etc/cinder/cinder.conf", text)
            run_step(self.lab, node, self.page, "configure")
        self.lab.run(NODES[0], "runuser -u cinder -- cinder-manage db sync")

    def rows(self):
        """When each service of this kind has reported last: there is to be one."""
        with sqlite3.connect(f"file:{self._database}?mode=ro", uri=True, timeout=5) as database:
            return [at for at, in database.execute(ROWS)]

    def connect(self, address):
        return Reports(self)

    def missing(self, answered):
        return set()

    def holder(self, address):
        """By its processes: a second one would work on the same volumes without a word."""
        node = next(node for node, own in ADDRESSES.items() if own == address)
        return {node} if self.lab.run(node, f"{self.process} || true") else None

    def move(self, host):
        self.stack.command("rota resource move cinder-volume")

    def is_whole(self):
        return len(self.rows()) == 1 and bool(self.victim())


class Reports:
    def __init__(self, service):
        self._service, self._last = service, service.rows()

    def write(self, number):
        while (now := self._service.rows()) == self._last:
            time.sleep(0.2)
        self._last = now


CONFIGURATION = """[DEFAULT]
transport_url = fake://
enabled_backends = fake
state_path = /var/lib/cinder
report_interval = 2
service_down_time = 20
[database]
connection = sqlite:///{database}
[fake]
volume_driver = cinder.tests.fake_driver.FakeLoggingVolumeDriver
volume_backend_name = fake
"""
