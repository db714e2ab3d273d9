//! *Honesty*: a fail count rises only where an agent really failed, or a service died.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::Text;
use rota_node::{AgentOutcome, ExecStatus};
use rota_transition::ResourceOp;

use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long a failure may take to be counted: the next monitor and its timeout, and a change of DC.
const SHOWS_WITHIN: Time = 60 * SECOND;

/// The real failures, and the fail counts last seen.
#[derive(Debug, Default)]
pub(super) struct Honesty {
    harmed: BTreeMap<(usize, Text), Time>,
    /// The failures without a successful start or stop since.
    open: BTreeSet<(usize, Text)>,
    counts: BTreeMap<(Text, Text), i64>,
    /// The log index of those counts.
    applied: u64,
}

impl Honesty {
    pub(super) fn harm(&mut self, place: usize, resource: &Text, now: Time) {
        self.harmed.insert((place, resource.clone()), now);
        self.open.insert((place, resource.clone()));
    }
}

/// Whether an exit code is the expected one, or its degraded variant.
fn is_as_expected(op: &ResourceOp, rc: i32) -> bool {
    let rc = match rc {
        190 => 0,
        191 => 8,
        other => other,
    };
    rc == op.expected_rc
}

impl World {
    /// Records an agent's result.
    pub(super) fn note_failure(&mut self, place: usize, op: &ResourceOp, outcome: &AgentOutcome) {
        // The resource cannot run on this host, and is not meant to.
        if outcome.status == ExecStatus::NotInstalled {
            return;
        }
        let looks = op.operation == "monitor";
        let fails = outcome.status.number() != 0 || (!looks && outcome.rc != 0);
        let dead = looks && !matches!(outcome.rc, 0 | 7 | 8 | 190 | 191);
        // A failed recurring monitor may also lead to fencing.
        if looks && op.interval > 0 && !is_as_expected(op, outcome.rc) {
            self.note_cause_of_failure(place, op);
        }
        if fails || dead {
            self.harmed(place, &op.resource);
            // A stop that could not be executed does not justify fencing.
            if op.operation != "stop" || outcome.status != ExecStatus::NotExecuted {
                self.note_cause_of_failure(place, op);
            }
        } else if matches!(op.operation.as_str(), "start" | "stop") {
            self.expect.honesty.open.remove(&(place, op.resource.clone()));
            self.note_end_of_failure(place, op);
        }
        self.note_who_failed_to_follow(place, op, outcome);
    }

    /// Whether the resource has an unrecovered failure on this host.
    pub(super) fn was_harmed(&self, place: usize, resource: &Text) -> bool {
        self.expect.honesty.open.contains(&(place, resource.clone()))
    }

    /// Whether a service may be down in a quiet cluster: it has failed somewhere, and is not monitored or not
    /// configured to recover.
    pub(crate) fn may_be_dead(&self, resource: &Text) -> bool {
        let harmed = |place| self.was_harmed(place, resource);
        !self.setup.is_watched(resource) && (0..self.hosts.len()).any(harmed)
    }

    pub(super) fn expect_honest_counts(&mut self) {
        let now = self.now;
        let (hosts, honesty) = (&self.hosts, &mut self.expect.honesty);
        // A power cut ends a host's failures.
        honesty.open.retain(|(place, _)| hosts[*place].boot.is_some());
        // A dead service keeps failing until it is started.
        for (key @ (place, resource), at) in &mut honesty.harmed {
            let is_dead = !hosts[*place].run.services.active.contains(resource);
            // A node without quorum reports its failures later.
            let is_untold = self.expect.unquorate.get(place) == Some(&now)
                || hosts[*place].hung_until + SECOND >= now;
            let goes_on = is_untold || is_dead && honesty.open.contains(key);
            if now <= *at + SHOWS_WITHIN && goes_on {
                *at = now;
            }
        }
        // Use only a leader that has caught up: other replicas may have counts that were cleared since.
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
