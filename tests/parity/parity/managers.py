"""What differs between a Rota cluster and a Pacemaker cluster."""

import os
import shutil
import subprocess
from pathlib import Path
from typing import assert_never
from xml.etree.ElementTree import fromstring

from harness import lab, stacks
from harness.addresses import address
from harness.bootstrap import member_command

from . import SOURCE_DIR
from .clusters import Cluster, require
from .scenario import ADMIN, HOME, MACHINE, TIE_BREAKER, Kind, Layout, Procedure
from .services import SHARED

#: What pcs writes, so all timers have their defaults. The hosts must stay in their control groups.
COROSYNC = """totem {
version: 2
cluster_name: lab
transport: knet
crypto_cipher: aes256
crypto_hash: sha256
}
system {
move_to_root_cgroup: no
}
"""
#: What `pcs quorum device add model net algorithm=ffsplit` adds, but without TLS.
QDEVICE = f"""device {{
model: net
votes: 1
net {{
host: {address(TIE_BREAKER)}
algorithm: ffsplit
tls: off
}}
}}
"""
#: pcs starts qdevice before Pacemaker, and stops it afterwards.
QDEVICE_ORDER = "[Unit]\nWants=corosync-qdevice.service\nAfter=corosync-qdevice.service\n"
IN_BACKGROUND = "</dev/null >/var/log/tie-breaker.log 2>&1 &"


class Rota(Cluster):
    name = "rota"
    units = "rotad"
    remote_unit = "rota-remoted"
    fence_agent = stacks.Rota.fence_agent

    def share_programs(self) -> None:
        subprocess.run(["mount", "--bind", lab.built()[0], SHARED / "bin"], check=True)
        for names in [], ["pcs"]:
            install = [f"{SHARED}/bin/rota", "compat", "install", f"{SHARED}/tools", *names]
            subprocess.run(install, check=True, stdout=subprocess.DEVNULL)

    def join(self, node: str) -> None:
        unit = (SOURCE_DIR / "packaging/rotad.service").read_text()
        self.run(f"ln -sf {SHARED}/bin/rota {SHARED}/bin/rotad /usr/sbin", node)
        self.run("cat >/etc/systemd/system/rotad.service", node, unit)
        token_output = None if node == ADMIN else self.run("rota cluster token")
        self.run(member_command(node, token_output, self.layout.links), node)
        self.start_node(node)
        self.wait_for_members()

    def join_remote(self) -> None:
        self.replace_configuration(self.baseline)
        unit = (SOURCE_DIR / "packaging/rota-remoted.service").read_text()
        self.run(f"ln -sf {SHARED}/bin/rota {SHARED}/bin/rota-remoted /usr/sbin", HOME)
        self.run("cat >/etc/systemd/system/rota-remoted.service", HOME, unit)
        self.run(self.run(f"rota cluster token --remote {HOME}").strip() + " --no-start", HOME)
        self.start_node(HOME)

    def add_tie_breaker(self) -> None:
        arguments = f"{address(TIE_BREAKER)} --directory /var/lib/rota-arbiter"
        self.run(f"setsid {SHARED}/bin/rota arbiter serve {arguments} {IN_BACKGROUND}", TIE_BREAKER)
        token = f"{SHARED}/bin/rota arbiter token {arguments}"
        require("the arbiter to start", lambda: self.run(token, TIE_BREAKER, check=False))
        self.run(f"rota quorum device add model net {self.run(token, TIE_BREAKER).split()[-1]}")

    def connection_operations(self) -> tuple[str, ...]:
        return ()

    def carry_out(self, procedure: Procedure) -> None:
        archive = f"{SHARED}/backup --force --passphrase-file {SHARED}/passphrase"
        match procedure:
            case Procedure.STOP:
                self.run("rota cluster stop --all")
                self.stop_voters()
            case Procedure.START:
                self.start_voters()
            case Procedure.BACKUP:
                self.run(f"umask 077; echo a-passphrase >{SHARED}/passphrase; rota config backup {archive}")
            case Procedure.RESTORE:
                self.run(f"rota config restore {archive}")
            case Procedure.ROTATE_KEYS:
                self.run("rota cluster keys rotate")
            case Procedure.REMOVE:
                self.run(f"rota cluster node remove-{self.kind} {HOME}")
            case Procedure.DESTROY:
                self.carry_out(Procedure.STOP)
                for node in self.voters:
                    self.run("rota cluster destroy --yes", node)
            case _:
                assert_never(procedure)

    def is_idle(self) -> bool:
        return self.run("rota wait --timeout 2; echo idle", check=False).endswith("idle\n")


class Pacemaker(Cluster):
    name = "pacemaker"
    units = "pacemaker corosync"
    remote_unit = "pacemaker_remote"
    fence_agent = stacks.Pacemaker.fence_agent
    # The load of the machine is not that of a host, and must not throttle it.
    properties = "load-threshold=10000% node-action-limit=16"
    corosync_key = os.urandom(128).hex()

    def __init__(self, layout: Layout) -> None:
        super().__init__(layout)
        #: The DC that each node named last.
        self.dcs: dict[str, str] = {}

    def share_programs(self) -> None:
        """The hosts inherit the machine's packages. pacemaker-remote conflicts with them, so it is unpacked."""
        if self.kind != Kind.MEMBER:
            package = Path(os.environ["ROTA_PACEMAKER_REMOTE"])
            for name in ("usr/sbin/pacemaker-remoted", "lib/systemd/system/pacemaker_remote.service"):
                shutil.copy(package / name, SHARED / "bin")

    def join(self, node: str) -> None:
        nodes = ""
        for number, name in enumerate(self.voters, 1):
            links = "".join(f"ring{link}_addr: {address(name, link)}\n" for link in range(self.layout.links))
            nodes += f"node {{\nname: {name}\nnodeid: {number}\n{links}}}\n"
        votes = f"two_node: {int(len(self.voters) == 2)}\n"
        if self.equipment.has_tie_breaker:
            votes = QDEVICE
            self.run("install -D -m 644 /dev/stdin /etc/systemd/system/pacemaker.service.d/q.conf", node, QDEVICE_ORDER)
            self.run("systemctl daemon-reload", node)
        quorum = f"quorum {{\nprovider: corosync_votequorum\n{votes}}}\n"
        self.run("cat >/etc/corosync/corosync.conf", node, f"{COROSYNC}{quorum}nodelist {{\n{nodes}}}\n")
        self.run("install -m 400 /dev/stdin /etc/corosync/authkey", node, self.corosync_key)
        self.run("echo PCMK_logfile=none >/etc/default/pacemaker", node)
        self.run("cd /var/lib/pacemaker; install -d -o hacluster -g haclient . cib pengine cores", node)
        self.start_node(node)

    def join_remote(self) -> None:
        self.replace_key()
        self.run(f"cd {SHARED}/bin; cp pacemaker-remoted /usr/sbin; cp *.service /etc/systemd/system", HOME)
        self.start_node(HOME)
        self.replace_configuration(self.baseline)

    def add_tie_breaker(self) -> None:
        self.run(f"mkdir -p /run/corosync-qnetd; setsid corosync-qnetd -f -s off {IN_BACKGROUND}", TIE_BREAKER)
        votes = "corosync-quorumtool -s | grep 'Total votes: *3'"
        require("the vote of qdevice", lambda: all(self.run(votes, node, check=False) for node in self.voters), 1)

    def connection_operations(self) -> tuple[str, ...]:
        if self.layout.has_disturbed_remote:
            return ("monitor interval=60s timeout=30s",)
        # With those defaults of pcs, a loss takes minutes: Pacemaker tries to reconnect from each member in turn.
        return ("monitor interval=2s timeout=8s", "start timeout=5s")

    def replace_key(self) -> None:
        key = os.urandom(128).hex()
        for node in self.hosts:
            self.run("install -D -m 640 -o hacluster -g haclient /dev/stdin /etc/pacemaker/authkey", node, key)

    def carry_out(self, procedure: Procedure) -> None:
        """The lab runs no pcsd, so this does on each host what pcsd would do."""
        match procedure:
            case Procedure.STOP:
                self.run_on_voters("systemctl stop pacemaker")
                self.stop_voters()
            case Procedure.START:
                self.start_voters()
            case Procedure.BACKUP:
                self.run(f"pcs cluster cib {SHARED}/backup")
            case Procedure.RESTORE:
                self.run(f"pcs cluster cib-push {SHARED}/backup --config")
            case Procedure.ROTATE_KEYS:
                self.replace_key()
            case Procedure.REMOVE:
                guest = f"meta {MACHINE} remote-node= remote-addr= --force"
                self.run(f"pcs resource {guest}" if self.is_guest(HOME) else f"pcs resource delete {HOME}")
            case Procedure.DESTROY:
                self.carry_out(Procedure.STOP)
                self.run_on_voters("pcs cluster destroy")
            case _:
                assert_never(procedure)

    def is_idle(self) -> bool:
        dc = self.dcs.get(self.admin, self.admin)
        state = self.query_controller(f"--status {dc}", "state") if dc in self.members() else ""
        if state in ("", "S_NOT_DC"):
            self.dcs[self.admin] = self.query_controller("--dc_lookup", "node_name")
        return state == "S_IDLE"

    def query_controller(self, option: str, attribute: str) -> str:
        reply = self.run(f"exec crmadmin {option} --output-as=xml", check=False, limit_s=5)
        found = fromstring(reply or "<unavailable/>").find(f"*[@{attribute}]")
        return "" if found is None else found.attrib[attribute]
