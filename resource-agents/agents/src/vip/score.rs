//! How much this host wants the address, as a node attribute for the cluster's rules: Keepalived's
//! `priority`, `weight` and `preempt_delay`.

use std::process::Command;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};

use super::settings::words;
use super::track::Fault;
use crate::note::Note;
use crate::ocf::{Call, Failure};
use crate::peers::not_needed;
use crate::process::done;

/// How long the cluster's own tool may take.
const TOOL_PATIENCE: Duration = Duration::from_secs(10);

/// That of a node which `priority` does not name, as in Keepalived.
const PRIORITY: u64 = 100;

/// The parameters of the score.
pub struct Scoring {
    /// This host's.
    priority: u64,
    /// What each fault takes off. Without it a fault is a failure where the address is.
    pub weight: Option<u64>,
    /// How long a host without the address has to be well before its priority counts.
    delay: Duration,
}

impl Scoring {
    /// Reads them; nothing where no score is wanted.
    ///
    /// # Errors
    /// When one of them has no meaning.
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

    /// Tells the cluster. One that does not listen is no fault of the address.
    pub fn publish(&self, call: &Call, faults: &[Fault], is_here: bool) {
        let well_for = well_for(call, faults.is_empty());
        let score = self.score(faults, is_here || well_for >= self.delay);
        let mut tool = Command::new("attrd_updater");
        tool.args(["-n", &format!("track-{}", call.resource()), &format!("--update={score}")]);
        not_needed(done(&mut tool, TOOL_PATIENCE).map(drop));
    }

    /// Never less than 0, which would be a ban: a router that answers nobody would take the address from all.
    fn score(&self, faults: &[Fault], has_waited: bool) -> u64 {
        let times = faults.iter().fold(0, |sum: u64, fault| sum.saturating_add(fault.times));
        match self.weight {
            _ if !has_waited => 0,
            Some(weight) => self.priority.saturating_sub(times.saturating_mul(weight)),
            None if faults.is_empty() => self.priority,
            // It could not even start here.
            None => 0,
        }
    }
}

/// For how long every look has found this host well, by a clock that nobody sets. A probe is the first
/// look: the host was out of the cluster, and nobody knows how it was meanwhile.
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
