"""Pacemaker on Corosync, with their defaults or tuned."""

import os
import secrets
from pathlib import Path

from harness import stacks
from harness.addresses import address

from .clusters import ResourceManager


class Pacemaker(ResourceManager, stacks.Pacemaker):
    daemon_prefixes = ("corosync", "pacemaker")
    vip_agent = "ocf:heartbeat:IPaddr2"
    #: The interval of the monitor that pcs adds to a connection resource.
    remote_monitor_s = 60
    remoted = os.environ.get("ROTA_PACEMAKER_REMOTE", "") + "/usr/sbin/pacemaker-remoted"

    def required_programs(self, with_remote: bool) -> list[str]:
        return ["corosync", "pacemakerd", "pcs", "fence_ipmilan", "ipmitool"] + [self.remoted] * with_remote

    def connect_remote(self, host: str) -> None:
        key = secrets.token_hex(128)
        for node in [*self.member_hosts, host]:
            self.lab.write(node, "/etc/pacemaker/authkey", key)
            self.lab.run(node, "chown -R hacluster:haclient /etc/pacemaker")
        # The unpacked package may be in a directory that the host cannot see.
        daemon = "/var/lib/pacemaker-remoted"
        self.lab.run(host, f"cat >{daemon} && chmod 755 {daemon}", Path(self.remoted).read_bytes())
        self.enable_daemon(host, f"env PCMK_logfacility=none {daemon}")
        # 'pcs cluster node add-remote' needs pcsd, which the lab does not run.
        self.command(f"pcs resource create {host} ocf:pacemaker:remote server={address(host)} --force")
        monitor = self.command(f"""cibadmin --query --xpath '//primitive[@id="{host}"]//op[@name="monitor"]'""")
        if f'interval="{self.remote_monitor_s}s"' not in monitor:
            raise RuntimeError(f"expected a {self.remote_monitor_s} s connection monitor, but pcs created {monitor}")


class TunedPacemaker(Pacemaker):
    """Detects a lost member in the given time, and does not pause after a power command."""

    fence_agent = f"{Pacemaker.fence_agent} power_wait=0"

    def __init__(self, detection_ms: int) -> None:
        super().__init__()
        self.totem = f" token: {detection_ms}\n token_coefficient: 0\n"
