"""The scenarios with network and host disturbances. Each chains several, because forming a cluster takes longer."""

from itertools import combinations, product
from typing import NamedTuple
from zlib import crc32

from .scenario import HOME, Configure, Disturbance, Effect, Kind, Observe, Primitive, Role, Scenario


class Site(NamedTuple):
    members: int
    links: int
    kind: Kind = Kind.MEMBER

    def __str__(self) -> str:
        remote = "+remote" * (self.kind == Kind.REMOTE)
        return f"{self.members}-members{remote}/{self.links}-link{'s' * (self.links > 1)}"


class Case(NamedTuple):
    site: Site
    step: Disturbance

    def pairs(self) -> set[tuple[str, str]]:
        """The pairs of values that the case covers."""
        values = {"members": self.site.members, "links": self.site.links, **vars(self.step)}
        return set(combinations((f"{name}={value}" for name, value in values.items()), 2))


#: Each number of members with each number of links, and each of those numbers with a remote node.
SITES = (
    Site(2, 1),
    Site(2, 2, Kind.REMOTE),
    Site(3, 1, Kind.REMOTE),
    Site(3, 2),
    Site(5, 1),
    Site(5, 2, Kind.REMOTE),
)
TARGETS = (Role.HOLDER, Role.DC, Role.IDLE, Role.REMOTE)
BLIP_EFFECTS = (Effect.DROP, Effect.PAUSE, Effect.OUTBOUND_LOSS, Effect.INBOUND_LOSS, Effect.PARTIAL)
BLIP_SECONDS = (0.6, 3.0, 6.0)
BLIPS = [Disturbance(*values) for values in product(BLIP_EFFECTS, TARGETS, BLIP_SECONDS)]
SPLIT = Disturbance(Effect.SPLIT, Role.ALL, 6.0)
DEGRADATIONS = [
    SPLIT,
    Disturbance(Effect.ROLLING, Role.ALL, 3.0),
    *(
        Disturbance(effect, target, seconds)
        for effect, seconds in (
            (Effect.UNEVEN_SPLIT, 6.0),
            (Effect.RANDOM_LOSS, 15.0),
            (Effect.DELAY, 15.0),
            (Effect.FLAPPING, 15.0),
            (Effect.MTU_BLACK_HOLE, 20.0),
        )
        for target in TARGETS
    ),
]
#: Longer than either stack's detection time.
LATE_REACTION = Disturbance(Effect.NONE, Role.ALL, 7.0)
RECOVERY_S = 90.0


def select_cases(steps: list[Disturbance]) -> list[Case]:
    """Covers every pair of effect, target, duration, members and links. Longer disturbances win ties."""
    cases = [Case(*both) for both in product(SITES, steps)]
    cases = [case for case in cases if case.step.target != Role.REMOTE or case.site.kind == Kind.REMOTE]
    cases.sort(key=lambda case: (-case.step.seconds, crc32(f"{case.site} {case.step}".encode())))
    uncovered, selected = {pair for case in cases for pair in case.pairs()}, []
    while uncovered:
        selected.append(max(cases, key=lambda case: len(case.pairs() & uncovered)))
        uncovered -= selected[-1].pairs()
    return selected


def blip_cases() -> list[Case]:
    """The longest blips come closest to the detection time, so they have a pairwise cover of their own."""
    longest = [step for step in BLIPS if step.seconds == max(BLIP_SECONDS)]
    return list(dict.fromkeys(select_cases(BLIPS) + select_cases(longest)))


def degradation_cases() -> list[Case]:
    """A split costs every node its quorum, so it runs at each site."""
    return list(dict.fromkeys(select_cases(DEGRADATIONS) + [Case(site, SPLIT) for site in SITES]))


def chain(name: str, site: Site, *steps: Disturbance) -> Scenario:
    """The service "app" runs on a member, and stays where it is put. A remote node runs "edge"."""
    monitor = ("monitor interval=2s",)
    resources = [Primitive("app", "service=app", "resource-stickiness=1000", monitor)]
    constraints = []
    if site.kind == Kind.REMOTE:
        resources.append(Primitive("edge", "service=edge", operations=monitor))
        constraints.append(f"rsc_location rsc=app node={HOME} score=-INFINITY")
    return Scenario(
        f"disturbance/{name}/{site}",
        (Configure(tuple(resources), tuple(constraints)), Observe(), *steps, LATE_REACTION),
        kind=site.kind,
        members=site.members,
        links=site.links,
    )


def scenarios() -> list[Scenario]:
    transient = [
        chain(name, site, *steps)
        for name, cases in (("blips", blip_cases()), ("degradations", degradation_cases()))
        for site in SITES
        if (steps := [case.step for case in cases if case.site == site])
    ]
    lasting = [
        chain(
            "lasting",
            Site(3, links),
            Disturbance(first, Role.HOLDER, RECOVERY_S),
            Disturbance(second, Role.DC_AND_HOLDER, RECOVERY_S),
        )
        for links, first, second in ((1, Effect.HANG, Effect.ISOLATION), (2, Effect.ISOLATION, Effect.HANG))
    ]
    brief = Disturbance(Effect.DROP, Role.HOLDER, 3.0), Disturbance(Effect.PAUSE, Role.DC, 2.0)
    return [*transient, *lasting, chain("brief", Site(3, 1), *brief)]
