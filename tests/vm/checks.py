"""Assertions and progress output."""

import time
from collections.abc import Callable

STARTED = time.monotonic()


class Failure(Exception):
    """A scenario did not behave as required."""


def log(message: str) -> None:
    """Prints a line with the time since the start of the run."""
    print(f"{time.monotonic() - STARTED:6.0f} s  {message}", flush=True)


def require(condition: object, message: str) -> None:
    """Fails with the message unless the condition holds."""
    if not condition:
        raise Failure(message)


def until(what: str, condition: Callable[[], object], interval: float = 2) -> None:
    """Waits for a condition. The limit only ends a scenario that hangs: emulated guests are slow."""
    deadline = time.monotonic() + 400
    while not condition():
        require(time.monotonic() < deadline, f"timed out waiting until {what}")
        time.sleep(interval)
