"""A second BMC for a host, which accepts a power-off at once and cuts the power later, as real ones do."""

import os
import signal
import subprocess
from pathlib import Path

from .addresses import bmc_address
from .lab import Lab, built
from .processes import network_namespace

#: The lab's own BMC has port 623 at the same address.
PORT = 624
HOOK = Path(__file__).resolve().with_name("slow-power")


def start(lab: Lab, node: str, delay_s: int, directory: Path) -> "subprocess.Popen[bytes]":
    """The BMC ends with the calling thread at the latest.

    In the directory, it logs to `events`, and locks `switching/NODE` while a power-off is pending."""
    tool, address, accounts = Path(built()[1]), bmc_address(node), directory / f"bmc-accounts.{node}"
    (directory / "switching").mkdir(exist_ok=True)
    accounts.write_text("admin:password:administrator\n")
    network = network_namespace(lab, "fib_trie", f" {address}\n")
    # No signal follows if this process is killed before setpriv has set it.
    if_parent_lives = ["sh", "-c", f'[ "$PPID" = {os.getpid()} ] && exec "$@"', "sh"]
    enter = ["setpriv", "--pdeathsig", "KILL", *if_parent_lives, "nsenter", f"--net={network}"]
    bmc = [f"{tool.parent}/rota-bmc", "--listen", f"{address}:{PORT}", "--accounts", str(accounts)]
    control = [str(HOOK), str(delay_s), str(directory), str(tool), f"{lab.files}/power", node]
    return subprocess.Popen([*enter, *bmc, "--", *control], stdout=subprocess.DEVNULL, process_group=0)


def stop(bmc: "subprocess.Popen[bytes]") -> None:
    """Also cancels a pending power-off."""
    os.killpg(bmc.pid, signal.SIGKILL)
    bmc.wait()
