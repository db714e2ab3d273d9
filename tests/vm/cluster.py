"""A cluster of two guests, optionally with a witness."""

import json
import os
import subprocess
from pathlib import Path
from typing import Any

from checks import log, until
from guest import NETWORKS, Guest, ip


class Cluster:
    """Owns the networks, the guests and the witness."""

    def __init__(self, image: Path, state: Path) -> None:
        self.state = state
        self._witness: subprocess.Popen[bytes] | None = None
        state.mkdir()
        (state / "control").symlink_to(Path(__file__).resolve().with_name("chassis"))
        with open(state / "shared.img", "wb") as disk:
            disk.truncate(256 << 20)
        for index, network in enumerate(NETWORKS):
            ip("link", "add", network, "address", f"52:54:00:00:0{index}:ff", "up", "type", "bridge")
            ip("address", "add", f"10.10.{index}.1/24", "dev", network)
        self.nodes = (Guest(1, image, state), Guest(2, image, state))

    def form(self) -> None:
        """Boots the guests and joins them."""
        first, second = self.nodes
        for node in self.nodes:
            node.power_on()
        for node in self.nodes:
            node.wait_for_boot()
        first.run(f"rota cluster init vm --link {first.address}")
        second.run(f"rota cluster join {self._token()} --link {second.address}")
        for node in self.nodes:
            node.run("rota cluster enable; sync")
        log(f"formed a cluster on Linux {first.run('uname -r').strip()}")

    def add_witness(self) -> None:
        """Runs a witness beside the bridges. With --config, rotad never opens the real host's watchdog."""
        programs = Path(os.environ["ROTA_BIN_DIR"])
        config = ["--config", str(self.state / "witness")]
        join = ["cluster", "join", self._token(), "--node", "witness", "--link", "10.10.0.1", "--witness", "--no-start"]
        subprocess.run([str(programs / "rota"), *join, *config], check=True, stdout=subprocess.DEVNULL)
        with open(self.state / "witness.log", "ab") as output:
            self._witness = subprocess.Popen([str(programs / "rotad"), *config], stdout=output, stderr=output)
        until("the witness votes", lambda: node_status(self.nodes[0], "witness").get("votes"))

    def peer_of(self, node: Guest) -> Guest:
        """The other guest."""
        return self.nodes[1] if node is self.nodes[0] else self.nodes[0]

    def save_logs(self) -> None:
        """Copies the status and the journal of each guest that answers into its directory."""
        for node in self.nodes:
            script = "rota status --full || true; cat /proc/drbd || true; journalctl --no-pager -o short-precise"
            (node.directory / "journal.log").write_text(node.attempt(script, timeout=60)[1])

    def destroy(self) -> None:
        """Ends all processes, and deletes the networks and the disks. Logs are kept."""
        if self._witness is not None:
            self._witness.kill()
            self._witness.wait()
        for node in self.nodes:
            node.stop_bmc()
            node.power_off()
            for index in range(len(NETWORKS)):
                ip("link", "delete", f"{node.name}-eth{index}")
        for network in NETWORKS:
            ip("link", "delete", network)
        for disk in [*self.state.rglob("*.img"), *self.state.rglob("*.qcow2")]:
            disk.unlink()

    def _token(self) -> str:
        return self.nodes[0].run("rota cluster token").split()[-1]


def status(via: Guest) -> dict[str, Any]:
    """The status report of a node; empty if its daemon does not answer."""
    code, output = via.attempt("rota status --output-format json 2>/dev/null", timeout=30)
    report: dict[str, Any] = json.loads(output) if code != 255 and output.startswith("{") else {}
    return report


def node_status(via: Guest, name: str) -> dict[str, Any]:
    """One node's entry in the status report; empty if there is none."""
    return next((node for node in status(via).get("nodes", []) if node["name"] == name), {})


def wait_until_idle(via: Guest) -> None:
    """Waits until both guests are online and the cluster has nothing left to do."""
    until("both are online", lambda: [node["state"] for node in status(via).get("nodes", [])].count("online") == 2)
    via.run("rota status wait 280")
