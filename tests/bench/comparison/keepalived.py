"""Keepalived, with one VRRP instance for the virtual IP. It has neither quorum nor fencing."""

from harness.addresses import host_number
from harness.polling import wait_until

from .clusters import TIMEOUT_S, VIRTUAL_IP, Cluster

#: A backup takes over after this many advertisement intervals, plus a skew that shrinks as its priority nears 255.
MISSED_ADVERTISEMENTS = 3
CONFIGURATION = "/etc/keepalived/keepalived.conf"


class Keepalived(Cluster):
    daemon_prefixes = ("keepalived",)

    def __init__(self, detection_ms: int | None) -> None:
        self._version, self._interval_s = 2, 1.0
        if detection_ms:
            # Only VRRP version 3 has intervals below a second, in hundredths.
            self._version, self._interval_s = 3, round(detection_ms / MISSED_ADVERTISEMENTS / 1000, 2)

    def required_programs(self, scenarios: set[str]) -> list[str]:
        return [*super().required_programs(scenarios), "keepalived"]

    def deploy(self) -> None:
        for host in self.member_hosts:
            self.lab.write(host, CONFIGURATION, self._configuration(host))
            self.enable_daemon(host, "keepalived --dont-fork --log-console --no-syslog --vrrp")
            self._wait_running(host)
        wait_until("one host has the virtual IP", TIMEOUT_S, self._holder)

    def _configuration(self, host: str, script: str = "") -> str:
        tracking = "track_script {\nservice\n}" if script else ""
        return f"""
            global_defs {{
                vrrp_version {self._version}
                script_user root
            }}
            {script}
            vrrp_instance vip {{
                state BACKUP
                nopreempt
                interface ring0
                virtual_router_id 1
                priority {264 - 10 * host_number(host)}
                advert_int {self._interval_s:g}
                virtual_ipaddress {{
                    {VIRTUAL_IP}/24
                }}
                {tracking}
            }}
        """

    def track_process(self, pid_file: str, interval_s: int) -> None:
        """Makes a member give up the virtual IP while this process is dead."""
        script = f'vrrp_script service {{\nscript "/usr/bin/pgrep --pidfile {pid_file}"\ninterval {interval_s}\n}}'
        for host in self.member_hosts:
            self.lab.write(host, CONFIGURATION, self._configuration(host, script))
            self.lab.run(host, "kill -HUP $(cat /run/keepalived.pid)")

    def _wait_running(self, host: str) -> None:
        wait_until(f"VRRP runs on {host}", TIMEOUT_S, lambda: self.lab.run(host, "cat /run/vrrp.pid"))

    def _holder(self) -> str:
        holders = [host for host in self.member_hosts if self.lab.run(host, f"ip -brief address show to {VIRTUAL_IP}")]
        if len(holders) != 1:
            raise RuntimeError(f"expected one host with the virtual IP, found {holders}")
        return holders[0]

    def busiest_member(self) -> str:
        return self._holder()

    def prepare_failover(self) -> str:
        return self._holder()

    def await_reset(self, host: str) -> None:
        """Nothing fences the host, so this cuts its power."""
        self.lab.power_off(host)

    def recover(self, host: str) -> None:
        self.lab.power_on(host)
        self.finish_boot(host)
        self._wait_running(host)
