"""A sandbox cluster for each test. ROTA_BIN_DIR names the directory of the programs."""

import contextlib
import http.client
import os
import signal
import subprocess
import tempfile
import tomllib
import unittest
from pathlib import Path

from harness.polling import poll

NODES = ["n1", "n2", "n3"]
AGENT = "ocf:rota-sandbox:web"
TIMEOUT_S = 180


class ClusterTest(unittest.TestCase):
    maxDiff = None
    programs = Path(os.environ["ROTA_BIN_DIR"]).resolve()

    def start(self, *options):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="rota", dir="/tmp"))) / "sandbox"
        self.addCleanup(self.sandbox, "down")
        self.sandbox("up", *options)
        # A busy machine must not cause fencing.
        self.rota("cluster", "timing", "5s")

    def attempt(self, *arguments):
        environment = os.environ | {"ROTA_SANDBOX": str(self.directory), "ROTA_BIN_DIR": str(self.programs)}
        command = [self.programs / "rota", "sandbox", *arguments]
        return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=TIMEOUT_S)

    def sandbox(self, *arguments):
        result = self.attempt(*arguments)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}")
        return result.stdout

    def rota(self, *arguments, node="n1"):
        return self.sandbox("exec", node, *arguments)

    def wait_for(self, read, condition=bool):
        value = None

        def holds():
            nonlocal value
            return condition(value := read())

        self.assertTrue(poll(holds, TIMEOUT_S, 1), value)
        return value

    def address(self, node="n1"):
        return tomllib.loads((self.directory / node / "rotad.toml").read_text())["metrics"]

    def http(self, path, node="n1", token=None, body=None):
        """Returns the status code and the body."""
        with contextlib.closing(http.client.HTTPConnection(self.address(node), timeout=TIMEOUT_S)) as connection:
            headers = {"Authorization": f"Bearer {token}"} if token else {}
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def configure_host(self, node, settings):
        directory = self.directory / node / "rotad.toml.d"
        directory.mkdir(exist_ok=True)
        (directory / "test.toml").write_text(settings)
        command = [self.programs / "rotad", "reload", "--config", directory.parent]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def kill_bmc(self, node):
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                arguments = (process / "cmdline").read_text(errors="replace").split("\0")
                if str(self.directory / "bmc-accounts") in arguments and node in arguments:
                    return os.kill(int(process.name), signal.SIGKILL)
        self.fail(f"{node} has no BMC")
