"""A second BMC for a host, which accepts a power-off at once and cuts the power later, as real ones do."""

import os
import signal
import subprocess
from pathlib import Path

from harness.lab import Lab, built

from . import SUITE_DIR, services
from .services import SHARED

#: The lab's own BMC has port 623 at the same address.
PORT = 624


def start(lab: Lab, node: str, address: str, delay_s: int) -> "subprocess.Popen[bytes]":
    """The BMC ends with the calling thread at the latest."""
    tool, accounts = Path(built()[1]), SHARED / f"bmc-accounts.{node}"
    accounts.write_text("admin:password:administrator\n")
    enter = ["setpriv", "--pdeathsig", "KILL", "nsenter", f"--net={namespace(lab, address)}"]
    bmc = [f"{tool.parent}/rota-bmc", "--listen", f"{address}:{PORT}", "--accounts", str(accounts)]
    control = [f"{SUITE_DIR}/slow-power", str(delay_s), str(tool), f"{lab.files}/power", node]
    return subprocess.Popen([*enter, *bmc, "--", *control], stdout=subprocess.DEVNULL, process_group=0)


def stop(bmc: "subprocess.Popen[bytes]") -> None:
    """Also cancels a pending power-off."""
    os.killpg(bmc.pid, signal.SIGKILL)
    bmc.wait()


def is_switching(node: str) -> bool:
    return services.is_locked(f"switching/{node}")


def namespace(lab: Lab, address: str) -> str:
    """The network namespace with the BMCs' addresses, which a child of rota-lab-tool holds."""
    tool = lab._holder.pid
    for child in Path(f"/proc/{tool}/task/{tool}/children").read_text().split():
        if f" {address}\n" in Path(f"/proc/{child}/net/fib_trie").read_text():
            return f"/proc/{child}/ns/net"
    raise RuntimeError("could not find the network of the lab's BMCs")
