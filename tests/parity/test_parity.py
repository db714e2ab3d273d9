"""Unit tests of the generator, the judge and the stored outcomes. They need neither root nor a cluster."""

import tempfile
import unittest
from collections.abc import Iterable
from dataclasses import replace
from fnmatch import fnmatchcase
from itertools import chain, combinations, product
from pathlib import Path
from xml.etree.ElementTree import fromstring

from parity import SOURCE_DIR, SUITE_DIR, catalog, disturbances, generate, judge, pairs
from parity.judge import Harm
from parity.outcome import Checkpoint, Outcome, Records
from parity.pair_execution import is_settled
from parity.scenario import PAIR, Await, Disturbance, Effect, Fault, Observe, Pair, Role, Run, Scenario
from parity.services import Event, Instance

SCENARIOS = catalog.all_scenarios()
EXAMPLE = Scenario("example", (Run("true"), Observe()))
HEALTHY = Checkpoint("app@node3")


def outcome(*checkpoints: Checkpoint) -> Outcome:
    return Outcome(checkpoints or (HEALTHY,), {}, {}, [])


def harms(rota: Outcome, pacemaker: Outcome, scenario: Scenario = EXAMPLE) -> list[Harm]:
    return [finding.harm for finding in judge.compare(scenario, rota, pacemaker)]


def events(*lines: str) -> list[Event]:
    return [Event("node3", "app", kind, details) for kind, *details in map(str.split, lines)]


class Catalog(unittest.TestCase):
    def test_only_impossible_pairs_are_not_covered(self) -> None:
        cases = generate.select_cases()
        self.assertGreaterEqual(len(cases), 200)
        every_pair = {pair for both in combinations(generate.DIMENSIONS.values(), 2) for pair in product(*both)}
        impossible = {
            *product(["systemd"], ["update", "typo", *(f"rc{code}" for code in (*range(2, 10), 190, 191))]),
            *product(["clone", "promotable"], [one for one in generate.OPTIONS if "multiple-active" in one]),
            *product(set(generate.SHAPES) - {"promotable"}, ["on-fail=demote"]),
            ("clone", "move"),
        }
        self.assertEqual(every_pair - {pair for case in cases for pair in combinations(case, 2)}, impossible)

    def test_each_kind_of_node_is_paired_with_every_value(self) -> None:
        for cases in generate.cases_by_kind().values():
            self.assertEqual(set(chain(*cases)), set(chain(*generate.DIMENSIONS.values())))

    def test_disturbances_cover_every_pair(self) -> None:
        sites: dict[str, Iterable[object]] = {"members": (2, 3, 5), "links": (1, 2)}
        targets = (Role.HOLDER, Role.DC, Role.IDLE, Role.REMOTE)
        blips = (Effect.DROP, Effect.PAUSE, Effect.OUTBOUND_LOSS, Effect.INBOUND_LOSS, Effect.PARTIAL)
        degradations = (Effect.UNEVEN_SPLIT, Effect.RANDOM_LOSS, Effect.DELAY, Effect.FLAPPING, Effect.MTU_BLACK_HOLE)
        self.assert_covered(sites | {"effect": blips, "target": targets, "seconds": (0.6, 3, 6)})
        self.assert_covered(sites | {"effect": degradations, "target": targets})
        self.assert_covered(sites | {"effect": (Effect.SPLIT, Effect.ROLLING)})
        self.assert_covered({"links": (1, 2), "effect": (Effect.HANG, Effect.ISOLATION)})

    def assert_covered(self, dimensions: dict[str, Iterable[object]]) -> None:
        cases = [
            {"members": scenario.members, "links": scenario.links, **vars(step)}
            for scenario in disturbances.scenarios()
            for step in scenario.steps
            if isinstance(step, Disturbance) and step.effect in dimensions["effect"]
        ]
        for one, other in combinations(dimensions, 2):
            covered = {(case[one], case[other]) for case in cases}
            self.assertEqual(set(product(dimensions[one], dimensions[other])) - covered, set())

    def test_names_are_unique(self) -> None:
        self.assertEqual(len({scenario.name for scenario in SCENARIOS}), len(SCENARIOS))

    def test_pacemaker_outcomes_are_current(self) -> None:
        self.assertEqual(Records(SUITE_DIR / "pacemaker.jsonl").stale_names(SCENARIOS), [], "use 'run --record'")

    def test_deliberate_differences_are_documented(self) -> None:
        page = (SOURCE_DIR / "docs/contributing/scheduler.md").read_text()
        for difference in catalog.DELIBERATE:
            self.assertTrue(difference.statement in page, difference.statement)
            for pattern in difference.patterns:
                self.assertTrue(any(fnmatchcase(scenario.name, pattern) for scenario in SCENARIOS), pattern)

    def test_a_record_is_stale_once_its_scenario_changes(self) -> None:
        stored = Outcome((Checkpoint(), Checkpoint("app@node1*", "node3", "app", True)), {"app": 1}, {"app": 2}, [0])
        with tempfile.TemporaryDirectory() as directory:
            Records(Path(directory, "records"))[EXAMPLE] = stored
            records = Records(Path(directory, "records"))
        self.assertEqual(records[EXAMPLE], stored)
        self.assertEqual(records.stale_names([]), ["example"])
        for changed in (
            replace(EXAMPLE, steps=(Run("false"), Observe())),
            replace(EXAMPLE, steps=(Fault("stop", "1"), *EXAMPLE.steps)),
            replace(EXAMPLE, offline=("node2",)),
        ):
            self.assertFalse(changed in records)
            self.assertEqual(records.stale_names([changed]), ["example"])


class Judge(unittest.TestCase):
    def test_each_harm_counts_only_if_rota_alone_causes_it(self) -> None:
        for harm, worse in {
            Harm.FENCED: outcome(replace(HEALTHY, fenced="node2")),
            Harm.LEFT_DOWN: outcome(Checkpoint()),
            Harm.MISREPORTED: outcome(replace(HEALTHY, misreported="app")),
            Harm.STUCK: outcome(replace(HEALTHY, stuck=True)),
            Harm.RESTARTED: replace(outcome(), restarts={"app": 1}),
            Harm.COMMAND_FAILED: replace(outcome(), failed_steps=[0]),
        }.items():
            with self.subTest(harm):
                self.assertEqual(harms(worse, outcome()), [harm])
                self.assertEqual(harms(worse, worse) + harms(outcome(), worse), [])

    def test_too_many_instances_fail_even_if_pacemaker_has_as_many(self) -> None:
        active, promoted = (replace(outcome(), peaks={role: 2}) for role in ("app", "app*"))
        clone = replace(EXAMPLE, max_active=3)
        self.assertEqual(harms(active, active), [Harm.TOO_MANY])
        self.assertEqual(harms(active, active, clone), [])
        self.assertEqual(harms(promoted, promoted, clone), [Harm.TOO_MANY])

    def test_a_stopped_cluster_leaves_nothing_running(self) -> None:
        running, empty = (outcome(replace(HEALTHY, stopped=True)), outcome(Checkpoint(stopped=True)))
        self.assertEqual(harms(running, empty), [Harm.LEFT_RUNNING])

    def test_a_scenario_can_forbid_a_recovery_that_only_rota_makes(self) -> None:
        self.assertEqual(harms(outcome(), outcome(Checkpoint())), [])
        strict = replace(EXAMPLE, forbids_recovery=True)
        self.assertEqual(harms(outcome(), outcome(Checkpoint()), strict), [Harm.LEFT_RUNNING])

    def test_a_scenario_can_forbid_fencing_that_pacemaker_does_too(self) -> None:
        fenced = outcome(replace(HEALTHY, fenced="node2"))
        self.assertEqual(harms(fenced, fenced, replace(EXAMPLE, forbids_fencing=True)), [Harm.FENCED])

    def test_a_disturbance_justifies_no_fencing_and_no_stop_even_if_pacemaker_does_the_same(self) -> None:
        calm = replace(HEALTHY, disturbance="drop")
        fenced, stopped = outcome(replace(calm, fenced="node2")), outcome(replace(calm, stops="app@node3"))
        for harm, worse in (Harm.FENCED, fenced), (Harm.STOPPED, stopped):
            self.assertEqual(harms(worse, worse), [harm])
            self.assertEqual(harms(worse, outcome(calm)), [harm])
            self.assertEqual(harms(outcome(calm), worse), [])

    def test_recovery_times_are_reported_and_not_judged(self) -> None:
        slow, fast = (outcome(replace(HEALTHY, disturbance="hang", recovery_s=it)) for it in (9.5, 1.5))
        self.assertEqual(harms(slow, fast), [])
        self.assertEqual(list(judge.recovery_times(slow, fast)), ["hang: recovered in 9.5 s (Pacemaker: 1.5 s)"])

    def test_roles_matter_but_placement_does_not(self) -> None:
        self.assertEqual(harms(outcome(), outcome(Checkpoint("app@node1"))), [])
        self.assertEqual(harms(outcome(), outcome(Checkpoint("app@node3*"))), [Harm.LEFT_DOWN])

    def test_a_later_recovery_does_not_excuse_an_outage(self) -> None:
        self.assertEqual(harms(outcome(Checkpoint(), HEALTHY), outcome(HEALTHY, HEALTHY)), [Harm.LEFT_DOWN])

    def test_losing_the_majority_is_an_outage(self) -> None:
        self.assertEqual(harms(outcome(HEALTHY), outcome(HEALTHY, HEALTHY)), [Harm.LEFT_DOWN])

    def test_a_restart_is_no_worse_than_an_outage_or_fencing(self) -> None:
        self.assertEqual(harms(replace(outcome(), restarts={"app": 1}), outcome(Checkpoint())), [])
        self.assertEqual(harms(replace(outcome(), restarts={"app": 1}), outcome(replace(HEALTHY, fenced="node2"))), [])

    def test_an_exemption_is_limited_to_its_harms_and_scenarios(self) -> None:
        difference = judge.Difference("", (Harm.RESTARTED,), ("ex*",))
        self.assertTrue(difference.covers(EXAMPLE, judge.Finding(Harm.RESTARTED, "")))
        self.assertFalse(difference.covers(EXAMPLE, judge.Finding(Harm.FENCED, "")))
        self.assertFalse(difference.covers(replace(EXAMPLE, name="other"), judge.Finding(Harm.RESTARTED, "")))

    def test_events_give_restarts_and_peaks(self) -> None:
        log = events("started 1", "started 3", "promoted 1", "demoted", "stopped", "started 2", "promoted 1", "stopped")
        self.assertEqual(judge.count_restarts(log), {"app": 1, "app*": 1})
        self.assertEqual(judge.find_peaks(log), {"app": 3})
        self.assertEqual(judge.count_restarts(events("started 1", "migrated 1", "stopped")), {})

    def test_status_is_compared_with_the_active_instances(self) -> None:
        for attributes, active, expected in (
            ('role="Started"', "app@node3", []),
            ('role="Started"', "", ["app"]),
            ('role="Started"', "app@node1 app@node3", ["app"]),
            ('role="Started"', "app@node2 app@node3", []),
            ('role="Promoted"', "app@node3", ["app"]),
            ('role="Started" failed="true"', "", []),
            ('role="Started" failure_ignored="true"', "", []),
        ):
            status = fromstring(
                '<result><nodes><node name="node2" unclean="true"/></nodes><resources>'
                f'<resource id="renamed" {attributes}><node name="node3"/></resource></resources></result>'
            )
            instances = [Instance.parse(word) for word in active.split()]
            with self.subTest(attributes=attributes, active=active):
                self.assertEqual(judge.find_misreported(status, {"renamed": "app"}, instances), expected)


class Pairs(unittest.TestCase):
    FENCED = replace(EXAMPLE, max_active=2, pair=Pair())
    UNFENCED = replace(FENCED, pair=Pair(has_fencing=False))
    SERVING = Checkpoint("app@node1* other@node1")

    def test_each_kind_has_its_equipment(self) -> None:
        scenarios = pairs.scenarios()
        self.assertGreaterEqual(len(scenarios), 60)
        self.assertEqual(
            {(one.name.split("/")[1], one.pair and one.pair._replace(power_off_s=0)) for one in scenarios},
            {
                ("power", Pair()),
                ("dead-bmc", Pair()),
                ("tie-breaker", Pair(has_tie_breaker=True)),
                ("unfenced", Pair(has_fencing=False)),
            },
        )
        self.assertEqual([one.name for one in scenarios if not isinstance(one.steps[-1], Await)], [])

    def test_races_cover_each_bmc_with_each_preference(self) -> None:
        races = [(one.pair.power_off_s, one.survivors) for one in pairs.power_races() if one.pair]
        self.assertCountEqual(races, product((0, 6, 12), [PAIR, *[("node1",), ("node2",)] * 2]))

    def test_a_race_needs_exactly_one_survivor_whatever_pacemaker_does(self) -> None:
        race, favoured = (replace(self.FENCED, survivors=nodes) for nodes in (PAIR, ("node2",)))
        first = outcome(replace(self.SERVING, fenced="node2", split=True))
        second = outcome(Checkpoint("app@node2* other@node2", "node1", split=True))
        none, both = outcome(Checkpoint(fenced="node1 node2", split=True)), outcome(replace(self.SERVING, split=True))
        self.assertEqual(harms(first, second, race) + harms(first, none, race) + harms(second, first, favoured), [])
        for wrong, scenario in (none, race), (both, race), (first, favoured):
            self.assertEqual(harms(wrong, wrong, scenario), [Harm.WRONG_SURVIVORS])
        self.assertEqual(harms(first, second, self.FENCED), [Harm.FENCED])

    def test_the_survivor_of_a_race_runs_the_services(self) -> None:
        demoted = outcome(Checkpoint("app@node1 other@node1", "node2", split=True))
        self.assertEqual(harms(demoted, demoted, replace(self.FENCED, survivors=PAIR)), [Harm.LEFT_DOWN])

    def test_duplicates_are_allowed_only_during_a_split_without_fencing(self) -> None:
        for active in "other@node1 other@node2", "app@node1* app@node2*":
            split, healed = outcome(Checkpoint(active, split=True)), outcome(Checkpoint(active))
            self.assertEqual(harms(split, split, self.UNFENCED), [])
            self.assertEqual(harms(healed, healed, self.UNFENCED), [Harm.TOO_MANY])
            self.assertEqual(harms(split, split, self.FENCED), [Harm.TOO_MANY])

    def test_an_attribute_must_be_written_where_pacemaker_writes_it(self) -> None:
        written, blocked = outcome(replace(self.SERVING, written=True)), outcome(self.SERVING)
        self.assertEqual(harms(blocked, written, self.FENCED), [Harm.NOT_WRITTEN])
        self.assertEqual(harms(written, blocked, self.FENCED) + harms(written, written, self.FENCED), [])

    def test_a_node_has_not_recovered_while_it_waits_for_its_peer(self) -> None:
        for quorum, peer, expected in (
            ("true", 'online="false"', True),
            ("false", 'online="false"', False),
            ("true", 'online="true"', False),
            ("true", 'online="false" unclean="true"', False),
            ("true", 'online="false" pending="true"', False),
        ):
            status = fromstring(
                f'<result><summary><current_dc with_quorum="{quorum}"/></summary>'
                f'<nodes><node name="node1" online="true"/><node name="node2" {peer}/></nodes></result>'
            )
            with self.subTest(quorum=quorum, peer=peer):
                self.assertEqual(is_settled(status, {"node1"}), expected)


if __name__ == "__main__":
    unittest.main()
