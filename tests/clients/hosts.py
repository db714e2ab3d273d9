"""Three hosts of the lab with Rota, and on the first our tools in the place of Pacemaker's."""

import contextlib
import subprocess

from cluster_state import STATE
from harness.lab import NODES, Lab, built
from harness.polling import wait_until

PROGRAMS, LAB_TOOL = built()

#: Where clients run.
HERE = NODES[0]

# Clients call the tools by their full paths. A host's mounts and its /etc are its own.
IN_PLACE = f"""set -e
mount -t tmpfs tmpfs /usr/local/sbin
ln -s {PROGRAMS}/rota {PROGRAMS}/fence_rota_ipmi /usr/local/sbin
for tool in $(rota compat list); do
    for place in /usr/sbin /usr/lib/pacemaker; do
        [ ! -e $place/$tool ] || mount --bind {PROGRAMS}/rota $place/$tool
    done
done
rota compat corosync.conf >/etc/corosync/corosync.conf
"""


@contextlib.contextmanager
def cluster():
    """The lab, with a fence device for each host."""
    lab = Lab(LAB_TOOL, "rota")
    try:
        lab.run(HERE, IN_PLACE)
        for number, node in enumerate(NODES, 1):
            board = f"ip=10.10.9.{10 + number} username=admin password=password cipher=3 pcmk_host_list={node}"
            lab.run(HERE, f"rota stonith create fence-{node} fence_rota_ipmi {board}")
            lab.run(HERE, f"rota constraint location fence-{node} avoids {node} --wait=60")
        yield lab
    finally:
        lab.down()


def tried(lab, line):
    """The exit code of a shell line, and all that it said."""
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with lab.start(HERE, f"cd /tmp; {line}", text=True, **pipes) as child:
        said = child.communicate()[0]
    return child.returncode, said


def state(lab):
    """The configuration as commands and what runs where, when there is nothing left to do."""
    return tried(lab, STATE)[1]
