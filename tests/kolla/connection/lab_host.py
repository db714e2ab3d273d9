"""An Ansible connection that enters a lab host's namespaces, so that it works while the host's links are cut."""

import os
import shlex
import subprocess
from pathlib import Path

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.plugins.connection import ConnectionBase

DOCUMENTATION = """
name: lab_host
short_description: Enters a lab host
description: [Enters a lab host]
extends_documentation_fragment: [connection_pipelining]
"""
ENVIRONMENT = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8"]


def init_pid(host: str) -> str:
    try:
        parent = Path(os.environ["LAB"], host, "pid").read_text().strip()
        return Path(f"/proc/{parent}/task/{parent}/children").read_text().split()[0]
    except (OSError, IndexError) as error:
        raise AnsibleConnectionFailure(f"{host} is off") from error


class Connection(ConnectionBase):
    transport = "lab_host"
    has_pipelining = True

    def _connect(self) -> "Connection":
        self._connected = True
        return self

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        enter = ["nsenter", "-t", init_pid(self._play_context.remote_addr), "-m", "-n", "-p", "-u", "-i", "-r", "-w"]
        command = [*enter, "env", "-i", *ENVIRONMENT, "sh", "-c", cmd]
        done = subprocess.run(command, input=in_data or b"", capture_output=True, check=False)
        return done.returncode, done.stdout, done.stderr

    def _transfer(self, command: str, data: bytes = b"") -> bytes:
        code, output, error = self.exec_command(command, data)
        if code != 0:
            raise AnsibleError(f"'{command}' failed: {error.decode(errors='replace')}")
        return output

    def put_file(self, in_path: str, out_path: str) -> None:
        self._transfer(f"cat >{shlex.quote(out_path)}", Path(in_path).read_bytes())

    def fetch_file(self, in_path: str, out_path: str) -> None:
        Path(out_path).write_bytes(self._transfer(f"cat {shlex.quote(in_path)}"))

    def close(self) -> None:
        self._connected = False
