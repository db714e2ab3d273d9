"""Faults of a member's state disk. Each lasts for a `with` block, and none justifies fencing or a stop."""

import contextlib
import errno
import os
import subprocess
from collections.abc import Iterator

from .cluster import STATE_DIRECTORY
from .round import Round

FILLER = "soak-filler"


@contextlib.contextmanager
def full_disk(round_: Round) -> Iterator[None]:
    filler = round_.cluster.path(round_.pick(round_.members, harmless=True), f"{STATE_DIRECTORY}/{FILLER}")
    with filler.open("wb") as file:
        # Without a name, the file frees its space when it is closed.
        filler.unlink()
        size, step = 0, 64 << 20
        while step >= 4096:
            try:
                os.posix_fallocate(file.fileno(), size, step)
                size += step
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
                step //= 2
        yield


@contextlib.contextmanager
def stalled_disk(round_: Round) -> Iterator[None]:
    """Every write blocks."""
    directory = round_.cluster.path(round_.pick(round_.members, harmless=True), STATE_DIRECTORY)
    # Blocked writers cannot be killed, so a separate process thaws the file system even if this one dies.
    script = 'exec 3<"$0" && fsfreeze --freeze /dev/fd/3 && { echo frozen; read -r _; fsfreeze --unfreeze /dev/fd/3; }'
    pipe = subprocess.PIPE
    with subprocess.Popen(["sh", "-c", script, directory], stdin=pipe, stdout=pipe, start_new_session=True) as freezer:
        if not (freezer.stdout and freezer.stdout.readline()):
            raise RuntimeError(f"could not freeze {directory}")
        yield


@contextlib.contextmanager
def failing_disk(round_: Round) -> Iterator[None]:
    host = round_.pick(round_.members, harmless=True)
    fail_log_writes(round_, host)
    yield
    round_.lab.run(host, f"chattr -R -i {STATE_DIRECTORY}/log")


def fail_log_writes(round_: Round, host: str) -> None:
    """Every write to the Raft log fails: ext4 refuses to change an immutable file, even one that is already open."""
    round_.lab.run(host, f"chattr -R +i {STATE_DIRECTORY}/log")
