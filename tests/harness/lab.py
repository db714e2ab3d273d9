"""Three hosts on this machine, held by `rota-lab-tool up`: enter them, cut their power."""

import ctypes
import os
import socket
import subprocess

NODES = ["node1", "node2", "node3"]
ADDRESSES = {"node1": "10.10.0.11", "node2": "10.10.0.12", "node3": "10.10.0.13"}
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
CLONE_NEWNET = 0x40000000


def built():
    """The directory of the programs under test, and the lab's tool."""
    target = os.environ.get("CARGO_TARGET_DIR", f"{os.path.dirname(os.path.realpath(__file__))}/../../target")
    tools = os.environ.get("ROTA_LAB_DIR", f"{target}/debug")
    return os.environ.get("ROTA_BIN_DIR", f"{target}/release"), f"{tools}/rota-lab-tool"


class Lab:
    """Gone with everything in it when this process ends."""

    def __init__(self, tool, *with_cluster, hosts=len(NODES)):
        words = [tool, "up", str(hosts), *with_cluster]
        self._holder = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        said = self._holder.stdout.readline().split()
        if len(said) != 3:
            raise RuntimeError("the lab does not come up")
        self.files, power, client = said
        # The whole path may be too long for a socket address.
        self._directory = os.open(os.path.dirname(power), os.O_PATH)
        self._socket = f"/proc/self/fd/{self._directory}/{os.path.basename(power)}"
        #: All hosts, those last whose power was cut last.
        self.by_age = NODES[:hosts]
        self._be_the_client(client)

    @staticmethod
    def _be_the_client(path):
        """Puts this thread, and those that it will start, into the client's network."""
        with open(path) as net:
            if ctypes.CDLL(None, use_errno=True).setns(net.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "setns")

    def down(self):
        self._holder.stdin.close()
        self._holder.wait()

    def keep_logs(self):
        """Copies what the hosts have written down; where to."""
        kept = f"{self.files}-logs"
        for node in self.by_age:
            os.makedirs(f"{kept}/{node}")
            subprocess.run(["cp", "-a", f"{self.files}/{node}/disk/var/log/.", f"{kept}/{node}"], check=True)
        return kept

    def _ask(self, *words):
        with socket.socket(socket.AF_UNIX) as desk:
            desk.connect(self._socket)
            desk.sendall((" ".join(words) + "\n").encode())
            return desk.makefile().read().strip()

    def power_off(self, host):
        """A power-cut: no process of the host is left when this returns."""
        # Or the kernel would end each connection in order as the processes die, which no real one does.
        self.isolate(host)
        self._ask(host, "set power 0")

    def isolate(self, host):
        """Cuts it off from everybody but the BMCs, until it is fenced."""
        # Commands go elsewhere.
        self.by_age.remove(host)
        self.by_age.append(host)
        self.run(host, "ip link set ring0 down; ip link set ring1 down")

    def power_on(self, host):
        self._ask(host, "set power 1")

    def init_pid(self, host):
        """The pid of a host's init process, as seen from outside. It changes at each boot."""
        return self._ask(host, "get pid")

    def has_power(self, host):
        return {"power:0": False, "power:1": True}[self._ask(host, "get power")]

    def start(self, host, line, **options):
        """Begins a shell line inside a host."""
        words = ["nsenter", "-t", self.init_pid(host), "-n", "-p", "-m", "-u", "-i", "--wd=/", "--"]
        words += ["env", "-i", f"PATH={PATH}", "HOME=/root", "LANG=C.UTF-8", "sh", "-c", line]
        return subprocess.Popen(words, **options)

    def run(self, host, line, given=b"", timeout=600):
        """The output of a shell line inside a host; an error when it fails."""
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with self.start(host, line, **pipes) as child:
            try:
                said, errors = child.communicate(given, timeout)
            except subprocess.TimeoutExpired:
                child.kill()
                raise
        if child.returncode != 0:
            raise RuntimeError(f"{host}: {line}: exit code {child.returncode}\n{(said + errors).decode()}")
        return said

    def write(self, host, path, text):
        self.run(host, f"mkdir -p {os.path.dirname(path)}; cat > {path}", text.encode())

    def copy(self, directory, source, *targets):
        """Copies a directory, owners and all, from one host's disk to others'."""
        packed = self.run(source, f"tar cf - -C {directory} .")
        for target in targets:
            self.run(target, f"rm -rf {directory}; mkdir -p {directory}; tar xpf - -C {directory}", packed)
