//! The checkers of `--rough` runs, each for one guarantee. They know the configuration and observe the agents, but know
//! nothing of transitions.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::Text;
use rota_node::{ExecStatus, RunId, Story};
use rota_transition::ResourceOp;

use crate::agents::RunState;
use crate::clock::{SECOND, Time};
use crate::setup::Setup;
use crate::world::World;

mod data;
mod economy;
mod honesty;
mod notify;
mod order;
mod outsiders;
mod patience;
mod rest;
mod shown;
mod stays_off;
mod truth;
mod wishes;

/// For this long after a node had no quorum, its actions may be its own and not the DC's.
const AFTER_A_MINORITY: Time = 20 * SECOND;

/// The state of these checkers.
#[derive(Debug, Default)]
pub struct Expect {
    pub(crate) on: bool,
    /// When each host was last seen without quorum.
    unquorate: BTreeMap<usize, Time>,
    owed: Vec<notify::Owed>,
    rest: rest::Rest,
    economy: economy::Economy,
    stays_off: stays_off::StaysOff,
    honesty: honesty::Honesty,
    patience: patience::Patience,
    shown: shown::Shown,
    wishes: wishes::Wishes,
    bases: order::Bases,
    ordered: order::Ordered,
    /// The contents of the simulated databases.
    pub(crate) data: data::Data,
    /// Instances whose stop failed. They are blocked or their host is fenced, so they get no notifications.
    pub(crate) failed_to_stop: BTreeSet<(usize, Text)>,
    /// Failed instances with `on-fail=block`.
    pub(crate) left_alone: BTreeSet<(usize, Text)>,
    /// The number of agent calls other than monitors.
    pub calls: u64,
}

impl Expect {
    /// The checkers for this setup. They are active only if it has pieces.
    pub fn new(setup: &Setup) -> Self {
        Self { on: setup.pieces.is_some(), ..Self::default() }
    }
}

impl World {
    /// Records a node's log message.
    pub(crate) fn take_note(&mut self, story: &Story) {
        self.checks.tale(self.now, story);
        self.expect.ordered.note(self.now, story);
        self.expect_nothing_of_the_lost(story);
    }

    /// An agent is handed to a host's executor.
    pub(crate) fn expect_queued(&mut self, place: usize, op: &ResourceOp) {
        if self.expect.on && op.operation == "notify" {
            self.expect_one_notification(place, op);
        }
    }

    /// An agent begins.
    pub(crate) fn expect_began(&mut self, place: usize, run: RunId) {
        let runs = &self.hosts[place].run.services.runs;
        let Some(op) = runs.get(&run).map(|run| run.op.clone()) else { return };
        if !self.expect.on {
            return;
        }
        if op.operation != "monitor" {
            self.expect.calls += 1;
            self.tell(format!("{}: begins {}", self.name(place), op.key));
        }
        self.note_quorum(place);
        self.expect_in_order(place, &op);
        self.expect_told_before(place, &op);
    }

    /// An agent has ended by itself.
    pub(crate) fn expect_ended(&mut self, place: usize, run: RunId) {
        let runs = &self.hosts[place].run.services.runs;
        let Some(ended) = runs.get(&run) else { return };
        let RunState::Ended(outcome) = &ended.state else { return };
        let (op, outcome) = (ended.op.clone(), outcome.clone());
        let well = outcome.status == ExecStatus::Done && outcome.rc == 0;
        if op.operation == "notify" && well {
            self.follow(place, &op);
        }
        if !self.expect.on {
            return;
        }
        if op.operation != "monitor" {
            let how = if well { "ends" } else { "FAILS" };
            self.tell(format!("{}: {how} {} rc {}", self.name(place), op.key, outcome.rc));
        }
        self.note_failure(place, &op, &outcome);
        let pieces = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(&op.resource));
        let blocks = pieces.is_some_and(|p| p.on_fail_of(&op.operation) == Some("block"));
        if blocks && !well {
            self.expect.left_alone.insert((place, op.resource.clone()));
        } else if op.operation == "stop" && well {
            self.expect.left_alone.remove(&(place, op.resource.clone()));
        }
        if op.operation == "stop" && !well {
            self.expect.failed_to_stop.insert((place, op.resource.clone()));
        } else if op.operation != "notify" && op.operation != "monitor" {
            self.expect.failed_to_stop.remove(&(place, op.resource.clone()));
        }
        let truth = &self.hosts[place].run.services;
        let pretends = match op.operation.as_str() {
            "start" => !truth.active.contains(&op.resource),
            "promote" => !truth.promoted.contains(&op.resource),
            _ => false,
        };
        if well && pretends {
            self.harmed(place, &op.resource);
        }
        if well || op.operation != "stop" {
            self.expect_to_be_told(place, &op);
        }
    }

    /// Runs the periodic checks.
    pub(crate) fn expect_now(&mut self) {
        if !self.expect.on {
            return;
        }
        for place in 0..self.hosts.len() {
            self.note_quorum(place);
        }
        self.expect_told_in_time();
        self.expect_rest();
        self.expect_wishes_in_hand();
        self.expect_shown_as_it_is();
        self.look_for_causes();
        self.expect_honest_counts();
        self.expect_patience();
        self.note_bases();
        self.databases_go_on();
    }

    fn note_quorum(&mut self, place: usize) {
        let host = &self.hosts[place];
        let quorate = host.daemon.as_ref().is_some_and(|daemon| daemon.node.is_quorate());
        if !quorate {
            self.expect.unquorate.insert(place, self.now);
        }
    }

    /// Whether a host has had quorum long enough that all its actions come from a DC.
    fn obeys_a_dc(&self, place: usize) -> bool {
        let since = self.expect.unquorate.get(&place);
        since.is_none_or(|since| self.now > since + AFTER_A_MINORITY)
    }

    /// The running operations on all hosts.
    fn under_way(&self) -> impl Iterator<Item = (usize, &ResourceOp)> {
        self.hosts.iter().enumerate().flat_map(|(place, host)| {
            let runs = host.run.services.runs.values();
            let running = runs.filter(|run| matches!(run.state, RunState::Running { .. }));
            running.map(move |run| (place, &run.op))
        })
    }

    /// Drops the expected notifications of a clone, or of all, after a configuration change.
    pub(crate) fn expect_anew(&mut self, piece: Option<usize>) {
        let pieces = self.setup.pieces.as_ref();
        let changed = |leaf: &Text| {
            piece.is_none() || pieces.is_some_and(|pieces| pieces.place_of(leaf) == piece)
        };
        self.expect.owed.retain(|owed| !changed(&owed.leaf));
    }

    /// Records a real failure, which justifies a fail count.
    pub(crate) fn harmed(&mut self, place: usize, resource: &Text) {
        let now = self.now;
        self.expect.honesty.harm(place, resource, now);
    }
}
