"""The name under which the fault modules import `harness.switch`."""

from harness.switch import *  # noqa: F403
