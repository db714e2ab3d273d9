//! Publishes this node's score as a node attribute for location rules. Implements Keepalived's `priority`, `weight` and
//! `preempt_delay`.

use std::process::Command;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};

use super::settings::words;
use super::track::Fault;
use crate::note::Note;
use crate::ocf::{Call, Failure};
use crate::peers::not_needed;
use crate::process::done;

/// The timeout of `attrd_updater`.
const TOOL_PATIENCE: Duration = Duration::from_secs(10);

/// The default priority, as in Keepalived.
const PRIORITY: u64 = 100;

/// The parameters of the score.
pub struct Scoring {
    /// This node's priority.
    priority: u64,
    /// The penalty per fault. Without it, a fault fails the resource on the node that has the address.
    pub weight: Option<u64>,
    /// How long a node without the address must be healthy before its priority counts.
    delay: Duration,
}

impl Scoring {
    /// Reads the parameters, or returns `None` if no score is configured.
    ///
    /// # Errors
    /// If they are invalid.
    pub fn read(call: &Call) -> Result<Option<Self>, Failure> {
        let (priorities, weight) = (call.text("priority"), call.integer("track_weight")?);
        let delay = Duration::from_secs(call.integer("preempt_delay")?.unwrap_or(0));
        if priorities.is_none() && !delay.is_zero() {
            return Err(Failure::configured(
                "'preempt_delay' has no effect without 'priority': set both",
            ));
        }
        let mut priority = PRIORITY;
        for word in words(priorities.unwrap_or_default()) {
            let pair = word.split_once(':').and_then(|(node, n)| Some((node, n.parse().ok()?)));
            let wrong = format!("'priority' must be NODE:NUMBER for each node, not '{word}'");
            let (node, number) = pair.ok_or_else(|| Failure::configured(wrong))?;
            if node == call.node() {
                priority = number;
            }
        }
        Ok((priorities.is_some() || weight.is_some()).then_some(Self { priority, weight, delay }))
    }

    /// Publishes the score. A failed update is not a failure of the resource.
    pub fn publish(&self, call: &Call, faults: &[Fault], is_here: bool) {
        let well_for = well_for(call, faults.is_empty());
        let score = self.score(faults, is_here || well_for >= self.delay);
        let mut tool = Command::new("attrd_updater");
        tool.args(["-n", &format!("track-{}", call.resource()), &format!("--update={score}")]);
        not_needed(done(&mut tool, TOOL_PATIENCE).map(drop));
    }

    /// The score is never negative, which would be a ban: a dead router would then remove the address from all nodes.
    fn score(&self, faults: &[Fault], has_waited: bool) -> u64 {
        let times = faults.iter().fold(0, |sum: u64, fault| sum.saturating_add(fault.times));
        match self.weight {
            _ if !has_waited => 0,
            Some(weight) => self.priority.saturating_sub(times.saturating_mul(weight)),
            None if faults.is_empty() => self.priority,
            // A start would fail here.
            None => 0,
        }
    }
}

/// How long all checks have passed, by a monotonic clock. A probe restarts the period, because the node's health is
/// unknown for the time that it was out of the cluster.
fn well_for(call: &Call, is_well: bool) -> Duration {
    let note = Note::of(call, "vip");
    let now = clock_gettime(ClockId::CLOCK_BOOTTIME).map(Duration::from).unwrap_or_default();
    let since = note.read().and_then(|text| text.parse().ok()).map(Duration::from_millis);
    match since {
        _ if !is_well => not_needed(note.remove()),
        Some(since) if !call.is_probe() => return now.saturating_sub(since),
        _ => not_needed(note.write(&now.as_millis().to_string())),
    }
    Duration::ZERO
}
