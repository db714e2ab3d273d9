"""Pacemaker on Corosync, with their defaults or tuned."""

import os
import secrets
from pathlib import Path

from harness import stacks
from harness.addresses import address

from .clusters import TIMEOUT_S, ResourceManager

#: sbd's default. Pacemaker's own choice of stonith-watchdog-timeout is twice as long.
SBD_TIMEOUT_S = 5
STOP = [
    "pacemakerd --shutdown; while pidof pacemakerd; do sleep 0.3; done",
    "kill $(cat /run/corosync.pid); while pidof corosync; do sleep 0.3; done",
]


class Pacemaker(ResourceManager, stacks.Pacemaker):
    daemon_prefixes = ("corosync", "pacemaker")
    vip_agent = "ocf:heartbeat:IPaddr2"
    #: The interval of the monitor that pcs adds to a connection resource.
    remote_monitor_s: int | None = 60
    connection_operations = ""
    remoted = os.environ.get("ROTA_PACEMAKER_REMOTE", "") + "/usr/sbin/pacemaker-remoted"
    sbd = os.environ.get("ROTA_SBD", "") + "/usr/sbin/sbd"

    def required_programs(self, scenarios: set[str]) -> list[str]:
        own = ["corosync", "pacemakerd", "pcs", "fence_ipmilan", "ipmitool"]
        own += [self.remoted] * ("remote" in scenarios) + [self.sbd] * ("watchdog" in scenarios)
        return own + super().required_programs(scenarios)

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
        options = f"server={address(host)} {self.connection_operations}"
        self.command(f"pcs resource create {host} ocf:pacemaker:remote {options} --force")
        monitor = self.command(f"""cibadmin --query --xpath '//primitive[@id="{host}"]//op[@name="monitor"]'""")
        if self.remote_monitor_s and f'interval="{self.remote_monitor_s}s"' not in monitor:
            raise RuntimeError(f"expected a {self.remote_monitor_s} s connection monitor, but pcs created {monitor}")

    def enable_watchdogs(self, devices: dict[str, Path]) -> None:
        """Diskless sbd, as the only means of fencing. So Pacemaker spends no time on the dead BMC."""
        for host, device in devices.items():
            self.lab.run(host, "install -D /dev/stdin /var/lib/sbd/sbd", Path(self.sbd).read_bytes())
            # Pacemaker recognises sbd only at its packaged path.
            # The hosts must stay in their control groups, and may lack the right to lock memory (-R).
            start = f"""export SBD_WATCHDOG_DEV={device} SBD_WATCHDOG_TIMEOUT={SBD_TIMEOUT_S}
                export SBD_PACEMAKER=yes SBD_SYNC_RESOURCE_STARTUP=yes SBD_MOVE_TO_ROOT_CGROUP=no
                [ -e /usr/sbin/sbd ] || mount -t overlay -o lowerdir=/var/lib/sbd:/usr/sbin none /usr/sbin
                /usr/sbin/sbd -R -p /run/sbd.pid watch || exit 1
            """
            self.lab.write(host, "/etc/rota-lab/sbd", start)
            self.lab.run(host, "sed -i '/^corosync /a . /etc/rota-lab/sbd' /etc/rota-lab/boot")
        # Pacemaker looks for sbd only when it starts.
        for command in STOP:
            for host in devices:
                self.lab.run(host, command, timeout=TIMEOUT_S)
        for host in devices:
            self.start_daemon(host)
            self.finish_boot(host)
        for host in devices:
            self.wait_online(host)
        # pcs would refuse, because it asks systemd whether sbd is enabled.
        self.command(f"crm_attribute --type crm_config --name stonith-watchdog-timeout --update {2 * SBD_TIMEOUT_S}s")
        for host in devices:
            self.command(f"pcs stonith delete fence-{host}")


class TunedPacemaker(Pacemaker):
    """Detects a lost member in the given time and a lost remote node in seconds. Does not pause when it fences."""

    fence_agent = f"{Pacemaker.fence_agent} power_wait=0"
    # After a failed monitor, Pacemaker tries to reconnect from each member, so the start timeout counts too.
    connection_operations = "op monitor interval=2s timeout=8s op start timeout=5s"
    remote_monitor_s = None

    def __init__(self, detection_ms: int) -> None:
        super().__init__()
        self.totem = f" token: {detection_ms}\n token_coefficient: 0\n"

    def finish_boot(self, host: str) -> None:
        super().finish_boot(host)
        if host in self.spare_hosts:
            # The connection's starts have failed meanwhile, and are repeated only after a cleanup.
            self.settle(TIMEOUT_S)
            self.command(f"crm_resource --cleanup --resource {host}")
