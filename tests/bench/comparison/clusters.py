"""What the clusters under comparison share: a lab with members, a virtual IP, and a spare host for remote nodes."""

import shutil
from collections.abc import Callable
from pathlib import Path

from harness import stacks
from harness.addresses import bmc_address
from harness.lab import NODES, Lab, built
from harness.polling import wait_until

VIRTUAL_IP = "10.10.0.100"
SPARE = "node4"
TIMEOUT_S = 240
#: Rota has checked a new fence device by then. Until then, it does not trust its "off" for a remote node.
DEVICE_CHECK_S = 12
BOOT_PIPE = "/run/boot"


class Cluster:
    """Anything that keeps a virtual IP on one of its members."""

    lab: Lab
    is_started = False
    member_hosts: list[str] = NODES
    spare_hosts: list[str] = [SPARE]
    #: How the file names of its daemons begin.
    daemon_prefixes: tuple[str, ...]
    #: A boot lasts until `finish_boot`, so that a returning host never disturbs the failover that is being measured.
    boot_delay = f"mkfifo {BOOT_PIPE}; read -r _ <{BOOT_PIPE}"

    def required_programs(self, scenarios: set[str]) -> list[str]:
        """What the machine needs for these scenarios."""
        return ["nft"] * ("blip" in scenarios)

    def deploy(self) -> None:
        """Forms the cluster and starts the virtual IP."""
        raise NotImplementedError

    def busiest_member(self) -> str:
        raise NotImplementedError

    def prepare_failover(self) -> str:
        """Returns the member that holds the virtual IP and is to lose power."""
        raise NotImplementedError

    def recover(self, host: str) -> None:
        """Waits until a host is back in the cluster after a power cut."""
        raise NotImplementedError

    def await_reset(self, host: str) -> None:
        """Returns when a host that is dead but powered on has lost its power."""
        wait_until(f"{host} is fenced", TIMEOUT_S, lambda: self.was_reset(host))

    def crash_hook(self) -> str:
        """The command with which a crash kernel tells the other members that its host is dead."""
        return "true"

    def hosts(self) -> list[str]:
        return self.member_hosts + self.spare_hosts

    def start(self) -> None:
        self.lab = Lab(built()[1], hosts=len(self.hosts()))
        self.is_started = True
        self.lab.by_age = self.hosts()
        self._init_pids = {host: self.lab.init_pid(host) for host in self.hosts()}
        self.deploy()

    def stop(self) -> None:
        if self.is_started:
            self.lab.down()
            self.is_started = False

    def log_directory(self, host: str) -> Path:
        """The host's /var/log, which can be read while the host is off."""
        return Path(self.lab.files, host, "disk/var/log")

    def keep_logs(self) -> Path:
        kept = Path(f"{self.lab.files}-logs")
        for host in self.hosts():
            if self.log_directory(host).exists():
                shutil.copytree(self.log_directory(host), kept / host, symlinks=True)
        return kept

    def finish_boot(self, host: str) -> None:
        """Waits until a host is powered on, and lets it start its daemon."""
        wait_until(f"{host} is powered on", TIMEOUT_S, lambda: self.lab.run(host, f"ls {BOOT_PIPE}"))
        self.lab.run(host, f"echo >{BOOT_PIPE}")
        self._init_pids[host] = self.lab.init_pid(host)

    def was_reset(self, host: str) -> bool:
        """Whether a host has lost power since its daemon was last allowed to start."""
        return bool(self.lab.init_pid(host) != self._init_pids[host])

    def check_no_reboots(self) -> None:
        for host in self.hosts():
            if self.was_reset(host):
                raise RuntimeError(f"{host} was fenced unexpectedly")

    def enable_daemon(self, host: str, command: str, setup: str = "") -> None:
        """Starts a daemon now, and at each boot after `boot_delay`. /var/log/boots has a line per boot."""
        script = f"""#!/bin/sh -e
            [ "$1" = now ] || {{ date >>/var/log/boots; {self.boot_delay}; }}
            mkdir -p -m 1755 /run/resource-agents
            {setup}
            exec {command} >>/var/log/daemon.log 2>&1
        """
        self.lab.write(host, "/etc/rota-lab/boot", script)
        self.lab.run(host, "chmod 755 /etc/rota-lab/boot")
        self.start_daemon(host)

    def start_daemon(self, host: str) -> None:
        self.lab.run(host, "setsid /etc/rota-lab/boot now </dev/null >>/var/log/boot.log 2>&1 &")


class ResourceManager(Cluster, stacks.Stack):
    """The operations that are the same on Rota and Pacemaker."""

    # The classes of harness.stacks provide these.
    tools: str
    fence_agent: str
    words: Callable[[str], str]
    form: Callable[[], None]
    settle: Callable[[int], None]

    vip_agent: str
    vip_options = ""
    waits_for_fencing = True
    #: How often the connection to a remote node is monitored, if its loss is detected only then.
    remote_monitor_s: int | None = None

    def __init__(self, programs: str | None = None) -> None:
        super().__init__(None, programs)

    def required_programs(self, scenarios: set[str]) -> list[str]:
        rota_bmc = str(Path(built()[1]).with_name("rota-bmc"))
        own = [rota_bmc] * ("slow-bmc" in scenarios) + ["nft", "cc"] * ("watchdog" in scenarios)
        return own + super().required_programs(scenarios)

    def connect_remote(self, host: str) -> None:
        raise NotImplementedError

    def enable_watchdogs(self, devices: dict[str, Path]) -> None:
        """Restarts the members' daemons with these devices, and turns watchdog fencing on."""
        raise NotImplementedError

    def deploy(self) -> None:
        self.form()
        self.create_virtual_ip(self.vip_agent)

    def create_virtual_ip(self, agent: str) -> None:
        self.command(
            f"rota resource create vip {agent} ip={VIRTUAL_IP} cidr_netmask=24 nic=ring0 "
            f"op monitor interval=10s timeout=20s {self.vip_options}"
        )
        self.settle(TIMEOUT_S)

    def tool(self, arguments: str) -> str:
        """The command line of a Pacemaker tool, or of Rota's replacement for it."""
        return self.words(self.tools + arguments)

    def dc(self) -> str:
        return next(self._shown("summary/current_dc")).attrib["name"]

    def non_dc(self) -> str:
        return min(set(self.member_hosts) - {self.dc()})

    def busiest_member(self) -> str:
        return self.dc()

    def started_resources(self) -> set[str]:
        return {resource.get("id") for resource in self._shown("resources/resource[@role='Started'][@failed='false']")}

    def wait_online(self, node: str) -> None:
        wait_until(f"{node} is online", TIMEOUT_S, lambda: node in self.members(), 0.5)

    def move_virtual_ip(self, node: str) -> None:
        """Leaves no constraint behind; stickiness keeps the address on the node."""
        self.command(f"rota constraint location add vip-placement vip {node} INFINITY")
        self.settle(TIMEOUT_S)
        self.command("rota constraint delete vip-placement")
        self.settle(TIMEOUT_S)

    def prepare_failover(self) -> str:
        """Never the DC, so that all runs measure the same recovery."""
        node = self.non_dc()
        self.move_virtual_ip(node)
        return node

    def recover(self, host: str) -> None:
        # Only fencing powers the host on, so its boot proves that it was fenced.
        self.finish_boot(host)
        self.wait_online(host)
        self.settle(TIMEOUT_S)

    def add_fence_device(self, host: str) -> None:
        self.command(
            f"rota stonith create fence-{host} {self.fence_agent} ip={bmc_address(host)} {stacks.BMC} "
            f"pcmk_host_list={host} op monitor interval=60s"
        )

    def add_remote(self, host: str) -> None:
        self.add_fence_device(host)
        self.connect_remote(host)
        self.wait_online(host)

    def command(self, line: str) -> str:
        """Runs a command on the member that has been powered on for longest."""
        member = next(host for host in self.lab.by_age if host in self.member_hosts)
        return self.lab.run(member, self.words(line)).decode()
