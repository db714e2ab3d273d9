"""Assertions, progress output and the commands under test."""

import re
import time
from collections.abc import Callable
from pathlib import Path

from harness.polling import poll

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
    require(poll(condition, 400, interval), f"timed out waiting until {what}")


def guide_commands(guide: str, heading: str) -> str:
    """The shell blocks in one section of a service guide."""
    text = (Path(__file__).resolve().parents[2] / "docs/services" / guide).read_text()
    section = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    blocks = re.findall(r"^```(?:ba)?sh\n(.*?)^```", section, re.MULTILINE | re.DOTALL)
    require(blocks, f"{guide} has no commands under '{heading}'")
    return "".join(blocks)
