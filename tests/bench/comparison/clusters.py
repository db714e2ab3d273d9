"""The clusters under comparison: three members with fencing and a virtual IP, and a spare host for a remote node."""

import os
import secrets
import shutil
from pathlib import Path

import stacks
from lab import NODES, Lab, built, wait_until

VIRTUAL_IP = "10.10.0.100"
REMOTE, REMOTE_ADDRESS, REMOTE_BMC = "node4", "10.10.0.14", "10.10.9.14"
TIMEOUT_S = 240


class Cluster(stacks.Stack):
    """The operations that are the same on both stacks."""

    def __init__(self, programs=None):
        super().__init__(None, programs)
        self._init_pids = {}

    def start(self):
        self.lab = Lab(built()[1], hosts=len(NODES) + 1)
        self._init_pids = {host: self.lab.init_pid(host) for host in [*NODES, REMOTE]}
        self.form()
        self.command(
            f"rota resource create vip ocf:heartbeat:IPaddr2 ip={VIRTUAL_IP} cidr_netmask=24 nic=ring0 "
            "op monitor interval=10s timeout=20s"
        )
        self.settle(TIMEOUT_S)

    def stop(self):
        if self.lab:
            self.lab.down()
            self.lab = None

    def tool(self, arguments):
        """The command line of a Pacemaker tool, or of Rota's replacement for it."""
        return self.words(self.tools + arguments)

    def dc(self):
        return next(self._shown("summary/current_dc")).attrib["name"]

    def non_dc(self):
        return min(set(NODES) - {self.dc()})

    def started_resources(self):
        return {resource.get("id") for resource in self._shown("resources/resource[@role='Started'][@failed='false']")}

    def wait_online(self, node):
        wait_until(f"{node} is online", TIMEOUT_S, lambda: node in self.members(), 0.5)

    def move_virtual_ip(self, node):
        """Leaves no constraint behind; stickiness keeps the address on the node."""
        self.command(f"rota constraint location add vip-placement vip {node} INFINITY")
        self.settle(TIMEOUT_S)
        self.command("rota constraint delete vip-placement")
        self.settle(TIMEOUT_S)

    def wait_fenced(self, host):
        """Waits until a host boots after a power cut. Only fencing powers it on, so this proves that it was fenced."""
        wait_until(f"fencing reboots {host}", TIMEOUT_S, lambda: self.lab.init_pid(host))
        self._init_pids[host] = self.lab.init_pid(host)

    def check_no_reboots(self):
        for host, pid in self._init_pids.items():
            if self.lab.init_pid(host) != pid:
                raise RuntimeError(f"{host} was fenced unexpectedly")

    def add_remote(self):
        self.lab.by_age.append(REMOTE)
        self.command(
            f"rota stonith create fence-{REMOTE} {self.fence_agent} ip={REMOTE_BMC} {stacks.BMC} "
            f"pcmk_host_list={REMOTE} op monitor interval=60s"
        )
        self._connect_remote()
        self.wait_online(REMOTE)
        self.lab.run(REMOTE, f"sed -i '2i sleep {stacks.BOOT_S}' /etc/rota-lab/boot")

    def _enable_daemon(self, host, command):
        """Starts a daemon now and at each boot."""
        script = f"#!/bin/sh\nmkdir -p -m 1755 /run/resource-agents\nexec {command} >>/var/log/daemon.log 2>&1\n"
        self.lab.write(host, "/etc/rota-lab/boot", script)
        self.lab.run(host, "chmod 755 /etc/rota-lab/boot; setsid /etc/rota-lab/boot </dev/null >/dev/null 2>&1 &")


class Rota(Cluster, stacks.Rota):
    daemon_prefixes = ("rotad", "rota-remoted")
    remote_monitor_s = None

    def required_programs(self, with_remote):
        return [f"{self.programs}/{name}" for name in ["rota", "rotad"] + ["rota-remoted"] * with_remote]

    def form(self):
        # 'rota-lab-tool up COUNT rota' would make the spare host a member too.
        self.command(f"rota compat install {self.programs}/tools")
        for number, node in enumerate(NODES, 1):
            action = "init lab" if number == 1 else "join " + self.command("rota cluster token").split()[-1]
            links = f"--link 10.10.0.{10 + number} --link 10.10.1.{10 + number}"
            self.lab.run(node, self.words(f"rota cluster {action} --no-start --node {node} {links}"))
            self._enable_daemon(node, self.words("rotad"))
            self.wait_online(node)
        self.make_ready()

    def _connect_remote(self):
        join = self.command(f"rota cluster node add-remote {REMOTE} {REMOTE_ADDRESS}")
        self.lab.run(REMOTE, self.words(join))
        self._enable_daemon(REMOTE, self.words("rota-remoted"))


class Pacemaker(Cluster, stacks.Pacemaker):
    daemon_prefixes = ("corosync", "pacemaker")
    #: The interval of the monitor that pcs adds to a connection resource.
    remote_monitor_s = 60
    remoted = os.environ.get("ROTA_PACEMAKER_REMOTE", "") + "/usr/sbin/pacemaker-remoted"

    def required_programs(self, with_remote):
        return ["corosync", "pacemakerd", "pcs", "fence_ipmilan", "ipmitool"] + [self.remoted] * with_remote

    def _connect_remote(self):
        key = secrets.token_hex(128)
        for host in [*NODES, REMOTE]:
            self.lab.write(host, "/etc/pacemaker/authkey", key)
            self.lab.run(host, "chown -R hacluster:haclient /etc/pacemaker")
        # The unpacked package may be in a directory that the host cannot see.
        daemon = "/var/lib/pacemaker-remoted"
        self.lab.run(REMOTE, f"cat >{daemon} && chmod 755 {daemon}", Path(self.remoted).read_bytes())
        self._enable_daemon(REMOTE, f"env PCMK_logfacility=none {daemon}")
        # 'pcs cluster node add-remote' needs pcsd, which the lab does not run.
        self.command(f"pcs resource create {REMOTE} ocf:pacemaker:remote server={REMOTE_ADDRESS} --force")
        monitor = self.command(f"""cibadmin --query --xpath '//primitive[@id="{REMOTE}"]//op[@name="monitor"]'""")
        if f'interval="{self.remote_monitor_s}s"' not in monitor:
            raise RuntimeError(f"expected a {self.remote_monitor_s} s connection monitor, but pcs created {monitor}")


class TunedPacemaker(Pacemaker):
    """Detects a lost member as fast as Rota, and does not pause after a power command."""

    totem = " token: 400\n token_coefficient: 0\n"
    fence_agent = f"{Pacemaker.fence_agent} power_wait=0"


def for_column(column, with_remote):
    """The cluster for a COLUMN argument, not yet started. Raises ValueError if it is unknown or lacks a program."""
    programs, lab_tool = built()
    name, _, directory = column.partition("=")
    if column == "rota" or (name and directory):
        cluster = Rota(os.path.realpath(directory or programs))
    elif column == "pacemaker":
        cluster = Pacemaker()
    elif column == "pacemaker-tuned":
        cluster = TunedPacemaker()
    else:
        raise ValueError(f"unknown column '{column}'; use rota, NAME=BIN_DIR, pacemaker or pacemaker-tuned")
    for program in [lab_tool, *cluster.required_programs(with_remote)]:
        if not shutil.which(program):
            raise ValueError(f"column {name}: could not find {program}; see --help")
    return cluster
