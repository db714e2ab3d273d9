"""The name under which the fault modules import `wait_until`."""

from harness.polling import wait_until

__all__ = ["wait_until"]
