"""The input and the output of a scenario."""

from collections.abc import Iterator
from typing import NamedTuple

#: A scenario yields the figures of each run by name, and raises an exception if a run fails.
Runs = Iterator[dict[str, float]]


class Sizes(NamedTuple):
    runs: int
    failovers: int
    #: The smaller and the larger number of resources.
    resources: tuple[int, int]
    remote_nodes: int
