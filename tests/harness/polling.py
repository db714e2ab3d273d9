"""Waiting for a condition."""

import time
from collections.abc import Callable


def poll(condition: Callable[[], object], limit_s: float, every_s: float) -> bool:
    """Whether the condition became true in time. Its exceptions propagate."""
    deadline = time.monotonic() + limit_s
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(every_s)
    return True


def wait_until(what: str, limit_s: float, condition: Callable[[], object], every_s: float = 0.2) -> None:
    """Raises TimeoutError unless the condition becomes true. An exception counts as false, as a host may be booting."""
    last_error: Exception | None = None

    def holds() -> bool:
        nonlocal last_error
        last_error = None
        try:
            return bool(condition())
        except Exception as error:
            last_error = error
            return False

    if not poll(holds, limit_s, every_s):
        raise TimeoutError(f"not within {limit_s} s: {what}") from last_error
