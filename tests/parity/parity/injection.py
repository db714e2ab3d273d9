"""Injects the effects of disturbances into the lab's switch and hosts."""

import contextlib
import os
import time
from collections.abc import Iterator
from itertools import product

from harness import switch
from harness.processes import paused
from harness.switch import RINGS, Direction, both_ways

from . import delay, services
from .clusters import Cluster, LabError
from .roles import Cast
from .scenario import Disturbance, Effect

FLAP_S, FLAP_PERIOD_S = 0.6, 3
EARLY_RETURN_S = 2
LOSS_PERCENT = 20
DELAY_S, JITTER_S = 0.15, 0.1
FRAME_BYTES_MAX, CHANGE_BYTES = 1400, 8000
#: A pause that a busy machine lengthened by more than this is not the scenario's.
OVERRUN_S = 0.5


def transient(cluster: Cluster, step: Disturbance, cast: Cast) -> bool:
    """Returns when the disturbance is over, with whether the operator's command succeeded, if it has one."""
    seconds, own, everyone = step.seconds, rings(cast.target), rings(*cluster.hosts)
    own_set = switch.ports([cast.target], RINGS)
    match step.effect:
        case Effect.NONE:
            time.sleep(seconds)
        case Effect.DROP:
            block(cluster, dict.fromkeys(all_traffic(cluster, cast.target), seconds))
        case Effect.PAUSE:
            pause(cluster, cast.target, seconds)
        case Effect.OUTBOUND_LOSS:
            block(cluster, dict.fromkeys(product(own, everyone), seconds))
        case Effect.INBOUND_LOSS:
            block(cluster, dict.fromkeys(product(everyone, own), seconds))
        case Effect.PARTIAL:
            block(cluster, dict.fromkeys(both_ways(own, rings(cast.peer)), seconds))
        case Effect.SPLIT:
            block(cluster, dict.fromkeys(both_ways(everyone, everyone), seconds))
        case Effect.UNEVEN_SPLIT:
            early = dict.fromkeys(both_ways(everyone, everyone), seconds - EARLY_RETURN_S)
            block(cluster, early | dict.fromkeys(both_ways(own, everyone), seconds))
        case Effect.ROLLING:
            for node in cluster.hosts:
                block(cluster, dict.fromkeys(all_traffic(cluster, node), seconds))
                time.sleep(1)
        case Effect.RANDOM_LOSS:
            with switch.dropping(cluster.lab, switch.at(own_set, LOSS_PERCENT)):
                time.sleep(seconds)
        case Effect.DELAY:
            with delay.delaying(cluster.lab, own, DELAY_S, JITTER_S):
                time.sleep(seconds)
        case Effect.FLAPPING:
            for _ in range(round(seconds / FLAP_PERIOD_S)):
                block(cluster, dict.fromkeys(all_traffic(cluster, cast.target), FLAP_S))
                time.sleep(FLAP_PERIOD_S - FLAP_S)
        case Effect.MTU_BLACK_HOLE:
            return change_during_black_hole(cluster, cast.target, seconds)
        case Effect.HANG | Effect.ISOLATION:
            raise ValueError(f"{step.effect} is a lasting effect")
    return True


@contextlib.contextmanager
def lasting(cluster: Cluster, effect: Effect, node: str) -> Iterator[None]:
    is_hung = effect == Effect.HANG
    with (
        switch.dropping(cluster.lab, switch.at(switch.ports([node], RINGS + ["bmc"] * is_hung))),
        paused(cluster.lab, node) if is_hung else contextlib.nullcontext(),
    ):
        yield


def rings(*nodes: str) -> list[str]:
    return switch.port_names(nodes, RINGS)


def all_traffic(cluster: Cluster, node: str) -> list[Direction]:
    return both_ways(rings(node), rings(*cluster.hosts)) + both_ways([f"{node}-bmc"], ["bmcs"])


def block(cluster: Cluster, seconds: dict[Direction, float]) -> None:
    with switch.blocking(cluster.lab, seconds):
        time.sleep(max(seconds.values()))


def change_during_black_hole(cluster: Cluster, node: str, seconds: float) -> bool:
    matches = [f"{match} meta length > {FRAME_BYTES_MAX}" for match in switch.at(switch.ports([node], RINGS))]
    # Random, so that compression cannot fit it into a small frame.
    command = f"crm_attribute --name note --update {os.urandom(CHANGE_BYTES // 2).hex()}"
    with switch.dropping(cluster.lab, matches):
        child = cluster.spawn(command, min(set(cluster.voters) - {node}))
        time.sleep(seconds)
    services.note("".join(child.communicate()))
    return child.returncode == 0


def pause(cluster: Cluster, node: str, seconds: float) -> None:
    with paused(cluster.lab, node) as began:
        time.sleep(max(0, began + seconds - time.monotonic()))
        lasted = time.monotonic() - began
    if lasted > seconds + OVERRUN_S:
        raise LabError(f"the machine is too busy: a pause of {seconds} s took {lasted:.1f} s")
