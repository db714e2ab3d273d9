"""Silent packet loss in the lab's switch. Unlike a rule on a host, it outlasts that host's reboot."""

import contextlib
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

from lab import Lab

RINGS = ["ring0", "ring1"]


def ports(hosts: Iterable[str], links: Iterable[str]) -> str:
    """An nftables set of switch ports."""
    return "{ " + ", ".join(f'"{host}-{link}"' for host in hosts for link in links) + " }"


def at(port_set: str, percent: int = 100) -> list[str]:
    chance = f" numgen random mod 100 < {percent}" if percent < 100 else ""
    return [f"iifname {port_set}{chance}", f"oifname {port_set}{chance}"]


def between(one: str, other: str) -> list[str]:
    return [f"iifname {one} oifname {other}", f"iifname {other} oifname {one}"]


@contextlib.contextmanager
def dropping(lab: Lab, matches: list[str]) -> Iterator[None]:
    command = ["nsenter", f"--net={_namespace(lab)}", "nft", "-f", "-"]
    rules = "".join(f"{match} drop\n" for match in matches)
    table = f"table bridge soak {{\nchain forward {{\ntype filter hook forward priority 0;\n{rules}}}\n}}\n"
    subprocess.run(command, input=table, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run(command, input="delete table bridge soak\n", text=True, check=True)


def _namespace(lab: Lab) -> str:
    """The network namespace with the bridges, which a child of rota-lab-tool holds."""
    tool = lab._holder.pid
    for child in Path(f"/proc/{tool}/task/{tool}/children").read_text().split():
        if "br-ring0" in Path(f"/proc/{child}/net/dev").read_text():
            return f"/proc/{child}/ns/net"
    raise RuntimeError("could not find the lab's switch")
