"""One virtual machine, and its BMC."""

import json
import os
import shlex
import socket
import subprocess
import threading
import time
from pathlib import Path

from checks import Failure, until

NETWORKS = ("cluster", "replication", "control")
KERNEL_ARGUMENTS = "console=ttyS0 quiet net.ifnames=0 mitigations=off norandmaps tsc=reliable no_timer_check"


def ip(*arguments: str) -> None:
    """Configures the runner's network namespace."""
    subprocess.run(["ip", *arguments], check=True)


def favour(session: int) -> None:
    """Applies ROTA_VM_NICE to a session. A guest that gets too little CPU is reset by its watchdog."""
    if nice := os.environ.get("ROTA_VM_NICE"):
        Path(f"/proc/{session}/autogroup").write_text(nice)


class Guest:
    """nodeN has the address 10.10.I.1N on network I of NETWORKS, and its BMC has 10.10.0.10N."""

    def __init__(self, number: int, image: Path, state: Path) -> None:
        self.number = number
        self.name = f"node{number}"
        self.address = f"10.10.0.1{number}"
        self.bmc_address = f"10.10.0.10{number}"
        self.directory = state / self.name
        self.resets: list[float] = []
        """When the machine was reset or rebooted, by time.monotonic()."""
        self.power_ons = 0
        self._image = image
        self._qemu: subprocess.Popen[bytes] | None = None
        self._bmc: subprocess.Popen[bytes] | None = None
        self._power = threading.Lock()

        self.directory.mkdir()
        overlay = ["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", str(image / "root.img")]
        subprocess.run([*overlay, str(self.directory / "root.qcow2")], check=True)
        with open(self.directory / "data.img", "wb") as disk:
            disk.truncate(128 << 20)
        for network in NETWORKS:
            ip("tuntap", "add", self._tap(network), "mode", "tap")
            self.connect(network)
        ip("address", "add", f"{self.bmc_address}/24", "dev", "cluster")
        chassis = socket.socket(socket.AF_UNIX)
        chassis.bind(str(self.directory / "chassis"))
        chassis.listen()
        threading.Thread(target=self._serve_chassis, args=(chassis,), daemon=True).start()

    def attempt(self, script: str, timeout: float = 300) -> tuple[int, str]:
        """Runs a shell script as root. Returns its exit code, or 255 if the guest did not answer, and its output."""
        output = b""
        try:
            with socket.create_connection((f"10.10.2.1{self.number}", 7000), timeout=3) as shell:
                shell.settimeout(timeout)
                shell.sendall(f'(set -e; eval {shlex.quote(script)}) </dev/null; echo "@exit $?"\n'.encode())
                shell.shutdown(socket.SHUT_WR)
                while data := shell.recv(65536):
                    output += data
        except OSError as error:
            return 255, f"{output.decode(errors='replace')}{error}"
        text, marker, code = output.decode(errors="replace").rpartition("@exit ")
        return (int(code), text) if marker else (255, code)

    def run(self, script: str) -> str:
        """Runs a shell script that must succeed, and returns its output."""
        code, output = self.attempt(script)
        if code != 0:
            raise Failure(f"{self.name}: exit code {code} from: {script}\n{output}")
        return output

    def detach(self, command: str) -> None:
        """Starts a command that the guest may not survive."""
        self.run(f"setsid -f {command} >/dev/console 2>&1")

    def wait_for_boot(self) -> None:
        """Waits until the guest runs commands."""
        until(f"{self.name} boots", lambda: self.attempt("true", timeout=10)[0] == 0)

    def connect(self, network: str) -> None:
        """Plugs the guest into a network."""
        ip("link", "set", self._tap(network), "master", network, "up")

    def disconnect(self, network: str) -> None:
        """Drops all frames on a network. The guest still has a carrier."""
        ip("link", "set", self._tap(network), "nomaster")

    def power_on(self) -> None:
        """Starts the machine, unless it is on."""
        with self._power:
            if self._qemu is not None:
                return
            libraries = [str(self._image / "qemu" / prefix / "x86_64-linux-gnu") for prefix in ("usr/lib", "lib")]
            environment = {"LD_LIBRARY_PATH": ":".join(libraries), "QEMU_MODULE_DIR": f"{libraries[0]}/qemu"}
            ours, theirs = socket.socketpair()
            with theirs, open(self.directory / "qemu.log", "ab") as log:
                command = self._qemu_command(theirs.fileno())
                self._qemu = subprocess.Popen(
                    command,
                    env=os.environ | environment,
                    stderr=log,
                    pass_fds=[theirs.fileno()],
                    start_new_session=True,
                )
            favour(self._qemu.pid)
            self.power_ons += 1
            threading.Thread(target=self._record_resets, args=(ours,), daemon=True).start()

    def power_off(self) -> None:
        """Cuts the power. Writes that the guest has not sent to its disks are lost."""
        with self._power:
            if self._qemu is not None:
                self._qemu.kill()
                self._qemu.wait()
                self._qemu = None

    def start_bmc(self) -> None:
        """Starts OpenIPMI's simulator, with the account admin/password."""
        directory = self.directory
        authentication = [f"allowed_auths_{role} md5" for role in ("callback", "user", "operator", "admin")]
        lines = [
            f'name "{self.name}"',
            "set_working_mc 0x20",
            "startlan 1",
            f"addr {self.bmc_address} 623",
            "priv_limit admin",
            *authentication,
            f"guid a123456789abcdefa12345670000000{self.number}",
            "endlan",
            f'chassis_control "./control {directory.name}/chassis"',
            'user 2 true "admin" "password" admin 10 md5',
        ]
        (directory / "bmc.conf").write_text("\n".join(lines) + "\n")
        (directory / "bmc.emu").write_text(
            "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n"
        )
        command = ["ipmi_sim", "-n", "-c", f"{directory}/bmc.conf", "-f", f"{directory}/bmc.emu", "-s", str(directory)]
        with open(directory / "bmc.log", "ab") as log:
            self._bmc = subprocess.Popen(
                command, cwd=directory.parent, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def stop_bmc(self) -> None:
        """Cuts the BMC's power."""
        if self._bmc is not None:
            self._bmc.kill()
            self._bmc.wait()
            self._bmc = None

    def _tap(self, network: str) -> str:
        return f"{self.name}-eth{NETWORKS.index(network)}"

    def _qemu_command(self, monitor: int) -> list[str]:
        usr = self._image / "qemu/usr"
        extra = self._image / "kernel-arguments"
        arguments = [KERNEL_ARGUMENTS, *(extra.read_text().split() if extra.exists() else [])]
        options = [
            ("-L", f"{usr}/share/qemu"),
            ("-L", f"{usr}/share/seabios"),
            ("-accel", "tcg"),
            ("-m", "640"),
            ("-display", "none"),
            ("-uuid", f"7e57ab00-0000-4000-8000-00000000000{self.number}"),
            ("-kernel", f"{self._image}/vmlinux"),
            ("-initrd", f"{self._image}/initrd.cpio"),
            ("-append", f"{' '.join(arguments)} cryptomgr.notests systemd.hostname={self.name}"),
            ("-device", "i6300esb"),
            ("-device", "ipmi-bmc-sim,id=bmc"),
            ("-device", "isa-ipmi-kcs,bmc=bmc"),
            ("-action", "watchdog=reset"),
            ("-chardev", f"file,id=console,path={self.directory}/console.log,append=on"),
            ("-serial", "chardev:console"),
            ("-chardev", f"socket,id=monitor,fd={monitor}"),
            ("-mon", "monitor,mode=control"),
        ]
        disks = [("qcow2", "root.qcow2"), ("raw", "data.img"), ("raw", "../shared.img")]
        for index, (kind, file) in enumerate(disks):
            # With cache=unsafe, flushed writes survive a killed QEMU, though not a crash of the real host.
            options.append(("-drive", f"if=none,id=d{index},cache=unsafe,format={kind},file={self.directory}/{file}"))
            options.append(("-device", f"virtio-blk-pci,drive=d{index},share-rw=on"))
        for index, network in enumerate(NETWORKS):
            options.append(("-netdev", f"tap,id={network},ifname={self._tap(network)},script=no,downscript=no"))
            mac = f"52:54:00:00:0{index}:0{self.number}"
            options.append(("-device", f"virtio-net-pci,netdev={network},mac={mac},romfile="))
        return [f"{usr}/bin/qemu-system-x86_64", "-nodefaults", *(word for option in options for word in option)]

    def _record_resets(self, monitor: socket.socket) -> None:
        with monitor, monitor.makefile() as messages:
            monitor.sendall(b'{"execute": "qmp_capabilities"}')
            for line in messages:
                # One reboot can assert several reset lines.
                is_new = not self.resets or time.monotonic() - self.resets[-1] > 3
                if json.loads(line).get("event") == "RESET" and is_new:
                    self.resets.append(time.monotonic())

    def _serve_chassis(self, listener: socket.socket) -> None:
        while True:
            with listener.accept()[0] as client:
                match client.recv(100).decode().split():
                    case ["get", "power"]:
                        client.sendall(b"power:0\n" if self._qemu is None else b"power:1\n")
                    case ["set", "power", "0"]:
                        self.power_off()
                    case ["set", "power", "1"]:
                        self.power_on()
