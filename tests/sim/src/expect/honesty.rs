//! *Honesty*: a failure is counted only where an agent failed in truth, or a service died.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::Text;
use rota_node::{AgentOutcome, ExecStatus};
use rota_transition::ResourceOp;

use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long after the harm its count may show: the next monitor has to run and to time out, and a
/// DC that died meanwhile is to be replaced.
const SHOWS_WITHIN: Time = 60 * SECOND;

/// What harm was done where, and the counts as they were seen last.
#[derive(Debug, Default)]
pub(super) struct Honesty {
    harmed: BTreeMap<(usize, Text), Time>,
    /// What failed or died there and was neither started nor stopped well since.
    open: BTreeSet<(usize, Text)>,
    counts: BTreeMap<(Text, Text), i64>,
    /// Up to which entry of the log.
    applied: u64,
}

impl Honesty {
    pub(super) fn harm(&mut self, place: usize, resource: &Text, now: Time) {
        self.harmed.insert((place, resource.clone()), now);
        self.open.insert((place, resource.clone()));
    }
}

/// Whether a service was found as it should be, be it degraded.
fn is_as_expected(op: &ResourceOp, rc: i32) -> bool {
    let rc = match rc {
        190 => 0,
        191 => 8,
        other => other,
    };
    rc == op.expected_rc
}

impl World {
    /// An agent that failed of its own accord is harm.
    pub(super) fn note_failure(&mut self, place: usize, op: &ResourceOp, outcome: &AgentOutcome) {
        // Nothing can run there, and nobody has asked for that.
        if outcome.status == ExecStatus::NotInstalled {
            return;
        }
        let looks = op.operation == "monitor";
        let fails = outcome.status.number() != 0 || (!looks && outcome.rc != 0);
        let dead = looks && !matches!(outcome.rc, 0 | 7 | 8 | 190 | 191);
        // What a repeated look finds dead may be answered with fencing, too.
        if looks && op.interval > 0 && !is_as_expected(op, outcome.rc) {
            self.note_cause_of_failure(place, op);
        }
        if fails || dead {
            self.harmed(place, &op.resource);
            // What could not even be executed says nothing about the host.
            if op.operation != "stop" || outcome.status != ExecStatus::NotExecuted {
                self.note_cause_of_failure(place, op);
            }
        } else if matches!(op.operation.as_str(), "start" | "stop") {
            self.expect.honesty.open.remove(&(place, op.resource.clone()));
            self.note_end_of_failure(place, op);
        }
        self.note_who_failed_to_follow(place, op, outcome);
    }

    /// Whether anything failed or died there that nobody has made good since.
    pub(super) fn was_harmed(&self, place: usize, resource: &Text) -> bool {
        self.expect.honesty.open.contains(&(place, resource.clone()))
    }

    /// Whether a service may be dead though all is quiet: nobody looks after it, or its failure is to be
    /// left as it is, and it did fail or die somewhere.
    pub(crate) fn may_be_dead(&self, resource: &Text) -> bool {
        let harmed = |place| self.was_harmed(place, resource);
        !self.setup.is_watched(resource) && (0..self.hosts.len()).any(harmed)
    }

    pub(super) fn expect_honest_counts(&mut self) {
        let now = self.now;
        let (hosts, honesty) = (&self.hosts, &mut self.expect.honesty);
        // Nothing is left of what was there before a power-cut.
        honesty.open.retain(|(place, _)| hosts[*place].boot.is_some());
        // What is dead goes on failing until somebody starts it.
        for (key @ (place, resource), at) in &mut honesty.harmed {
            let is_dead = !hosts[*place].run.services.active.contains(resource);
            // Who is without quorum tells of it later.
            let is_untold = self.expect.unquorate.get(place) == Some(&now)
                || hosts[*place].hung_until + SECOND >= now;
            let goes_on = is_untold || is_dead && honesty.open.contains(key);
            if now <= *at + SHOWS_WITHIN && goes_on {
                *at = now;
            }
        }
        // Without a leader the first host that is there may remember counts that were cleared since; a
        // new one may have to catch up.
        let leader = self.leaders().first().map(|(place, _)| *place);
        let Some(daemon) = leader.and_then(|place| self.hosts[place].daemon.as_ref()) else {
            return;
        };
        let applied = daemon.node.replica().applied().0;
        if applied < self.expect.honesty.applied {
            return;
        }
        let cib = &daemon.node.state().cib;
        let mut now_counted = BTreeMap::new();
        for state in &cib.status.nodes {
            for pair in state.attributes.iter().flat_map(|set| &set.pairs) {
                let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
                if name.starts_with("fail-count-") {
                    let count = value.parse().unwrap_or(1_000_000);
                    now_counted.insert((state.uname.clone(), name.clone()), count);
                }
            }
        }
        let grown: Vec<(Text, Text)> = now_counted
            .iter()
            .filter(|(at, count)| self.expect.honesty.counts.get(at).is_none_or(|c| c < count))
            .map(|(at, _)| at.clone())
            .collect();
        self.expect.honesty.counts = now_counted;
        self.expect.honesty.applied = applied;
        for (node, name) in grown {
            let about = name.trim_start_matches("fail-count-").split('#').next();
            let resource: Text = about.unwrap_or_default().into();
            let Some(place) = self.place_named(&node.as_str().into()) else { continue };
            if self.setup.pieces.as_ref().is_none_or(|p| p.of(&resource).is_none()) {
                continue;
            }
            let harm = self.expect.honesty.harmed.get(&(place, resource.clone()));
            if harm.is_none_or(|at| self.now > at + SHOWS_WITHIN) {
                self.violated(format!("{name} grew on {node}, and nothing failed there"));
            }
        }
    }
}
