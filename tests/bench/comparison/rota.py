"""Rota, with its defaults, tuned, or configured like Keepalived."""

import json
from pathlib import Path
from typing import Any

from harness import stacks
from harness.addresses import address
from harness.bootstrap import member_command
from harness.lab import NODES

from .clusters import TIMEOUT_S, ResourceManager

AGENTS = "/usr/lib/ocf/resource.d"
PRIVATE_AGENTS = "/var/lib/lab-agents"
#: Where the virtual IP's agent records when its start action began, as a Unix time.
START_TIME_FILE = "/run/vip-start-time"


def timed_agent(program: str, name: str) -> str:
    return (
        f'#!/bin/bash\n[ "$1" != start ] || echo "$EPOCHREALTIME" >{START_TIME_FILE}\nexec -a {name} {program} "$@"\n'
    )


class Rota(ResourceManager, stacks.Rota):
    daemon_prefixes = ("rotad", "rota-remoted")
    vip_agent = "ocf:rota:vip"
    daemon_arguments = ""

    def __init__(self, programs: str, detection_ms: int | None) -> None:
        super().__init__(programs)
        self.detection_ms = detection_ms

    def required_programs(self, scenarios: set[str]) -> list[str]:
        own = [f"{self.programs}/{name}" for name in ["rota", "rotad", "rota-agent", "rota-remoted"]]
        return own + super().required_programs(scenarios)

    def agents(self) -> dict[str, str]:
        """The scripts that each host has in addition to the machine's agents, by provider and name."""
        return {
            "rota/vip": timed_agent(f"{self.programs}/rota-agent", "vip"),
            "bench/IPaddr2": timed_agent(f"{AGENTS}/heartbeat/IPaddr2", "IPaddr2"),
            "bench/minimal": Path(__file__).with_name("minimal-agent").read_text(),
        }

    def boot_setup(self, host: str) -> str:
        """The shell commands that precede the daemon at each boot."""
        # The hosts share /usr with the machine, which must not keep the agents of one build.
        overlay = f"mount -t overlay -o lowerdir={PRIVATE_AGENTS}:{AGENTS} agents {AGENTS}"
        return f"mountpoint -q {AGENTS} || {overlay}"

    def form(self) -> None:
        # 'rota-lab-tool up COUNT rota' would make the spare hosts members too.
        self.command(f"rota compat install {self.programs}/tools")
        for host in self.hosts():
            for name, script in self.agents().items():
                self.lab.write(host, f"{PRIVATE_AGENTS}/{name}", script)
            self.lab.run(host, f"set -e; chmod -R 755 {PRIVATE_AGENTS}; {self.boot_setup(host)}")
        founder, *others = self.member_hosts
        self._start_member(founder, None)
        if self.detection_ms:
            self.command(f"rota cluster timing {self.detection_ms}ms")
        for node in others:
            self._start_member(node, self.command("rota cluster token"))
        # This covers only the first three members.
        self._fence()
        for node in self.member_hosts[len(NODES) :]:
            self.add_fence_device(node)

    def _start_member(self, node: str, token_output: str | None) -> None:
        self.lab.run(node, self.words(member_command(node, token_output)))
        self.enable_daemon(node, self.words(f"rotad {self.daemon_arguments}"), self.boot_setup(node))
        self.wait_online(node)

    def connect_remote(self, host: str) -> None:
        join = self.command(f"rota cluster node add-remote {host} {address(host)}")
        self.lab.run(host, self.words(join))
        self.enable_daemon(host, self.words(f"rota-remoted {self.daemon_arguments}"), self.boot_setup(host))

    def enable_watchdogs(self, devices: dict[str, Path]) -> None:
        for host, device in devices.items():
            self.lab.write(host, "/etc/rota/rotad.toml.d/watchdog.toml", f'watchdog = "{device}"\n')
            self.lab.run(host, self.words("rotad reload"))
            self.wait_online(host)
            self.settle(TIMEOUT_S)
        # The shortest wait that Rota accepts, or the one that it selects itself.
        self.command(f"rota property set stonith-watchdog-timeout={'10s' if self.detection_ms else '-1'}")

    def crash_hook(self) -> str:
        return self.words("rotad last-message")

    def status(self, member: str) -> dict[str, Any]:
        return json.loads(self.lab.run(member, self.words("rota status --output-format json")))


class TunedRota(Rota):
    """Has a short failure detection time."""


class SuspicionRota(Rota):
    """Moves the virtual IP without waiting for fencing, as in docs/from-keepalived.md."""

    vip_options = "meta move-on-suspicion=true"
    waits_for_fencing = False
