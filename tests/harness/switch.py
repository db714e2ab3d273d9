"""Silent packet loss in the lab's switch. Unlike a rule on a host, it outlasts that host's reboot."""

import contextlib
import subprocess
from collections.abc import Iterable, Iterator
from itertools import product

from .lab import Lab
from .processes import network_namespace

RINGS = ["ring0", "ring1"]
#: The ports at which a frame enters and leaves the switch.
Direction = tuple[str, str]


def ports(hosts: Iterable[str], links: Iterable[str]) -> str:
    """An nftables set of switch ports."""
    return "{ " + ", ".join(f'"{name}"' for name in port_names(hosts, links)) + " }"


def at(port_set: str, percent: int = 100) -> list[str]:
    chance = f" numgen random mod 100 < {percent}" if percent < 100 else ""
    return [f"iifname {port_set}{chance}", f"oifname {port_set}{chance}"]


def between(one: str, other: str) -> list[str]:
    return [f"iifname {one} oifname {other}", f"iifname {other} oifname {one}"]


def port_names(hosts: Iterable[str], links: Iterable[str]) -> list[str]:
    return [f"{host}-{link}" for host, link in product(hosts, links)]


@contextlib.contextmanager
def dropping(lab: Lab, matches: list[str], name: str = "dropping") -> Iterator[None]:
    """Faults that overlap in time need different names."""
    with _table(lab, name, "", matches):
        yield


@contextlib.contextmanager
def blocking(lab: Lab, seconds: dict[Direction, float]) -> Iterator[None]:
    """Blocks each direction for its time. The kernel ends the fault, so a busy machine cannot lengthen it."""
    items = ", ".join(f'"{one}" . "{other}" timeout {round(1000 * it)}ms' for (one, other), it in seconds.items())
    blocked = f"set blocked {{ type ifname . ifname; flags timeout; elements = {{ {items} }}; }}"
    with _table(lab, "blocking", blocked, ["iifname . oifname @blocked"]):
        yield


def both_ways(these: list[str], those: list[str]) -> list[Direction]:
    return [(one, other) for one, other in [*product(these, those), *product(those, these)] if one != other]


def run(lab: Lab, command: list[str], stdin: str, check: bool = True) -> None:
    """Runs a command in the switch."""
    errors = None if check else subprocess.DEVNULL
    subprocess.run(["nsenter", f"--net={namespace(lab)}", *command], input=stdin, text=True, check=check, stderr=errors)


@contextlib.contextmanager
def _table(lab: Lab, name: str, sets: str, matches: list[str]) -> Iterator[None]:
    rules = "".join(f"{match} drop\n" for match in matches)
    chain = f"chain forward {{\ntype filter hook forward priority 0;\n{rules}}}"
    run(lab, ["nft", "-f", "-"], f"table bridge {name} {{\n{sets}\n{chain}\n}}\n")
    try:
        yield
    finally:
        run(lab, ["nft", "-f", "-"], f"delete table bridge {name}\n")


def namespace(lab: Lab) -> str:
    """The network namespace with the bridges."""
    return network_namespace(lab, "dev", "br-ring0")
