//! Publishes this node's score as a node attribute for location rules. Implements Keepalived's `priority`, `weight` and
//! `preempt_delay`.

use std::process::Command;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};

use super::settings::split_list;
use super::tracking_checks::FailedCheck;
use crate::node_attributes::log_and_ignore;
use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;
use crate::state_file::StateFile;

/// The timeout of `attrd_updater`.
const TOOL_TIMEOUT: Duration = Duration::from_secs(10);

/// The default priority, as in Keepalived.
const DEFAULT_PRIORITY: u64 = 100;

/// The parameters of the score.
pub struct Scoring {
    /// This node's priority.
    priority: u64,
    /// The score penalty per failed check. If `None`, a failed check fails the resource on the node that has the
    /// address.
    pub weight: Option<u64>,
    /// How long a node without the address must be healthy before its priority counts.
    preempt_delay: Duration,
}

impl Scoring {
    /// Reads the parameters, or returns `None` if no score is configured.
    ///
    /// # Errors
    /// If `priority`, `track_weight` or `preempt_delay` is invalid.
    pub fn from_call(call: &AgentCall) -> Result<Option<Self>, Failure> {
        let (priorities, weight) = (call.param("priority"), call.integer_param("track_weight")?);
        let preempt_delay = Duration::from_secs(call.integer_param("preempt_delay")?.unwrap_or(0));
        if priorities.is_none() && !preempt_delay.is_zero() {
            return Err(Failure::misconfigured(
                "'preempt_delay' has no effect without 'priority': set both",
            ));
        }
        let mut priority = DEFAULT_PRIORITY;
        for entry in split_list(priorities.unwrap_or_default()) {
            let pair = entry.split_once(':').and_then(|(node, n)| Some((node, n.parse().ok()?)));
            let wrong = format!("'priority' must be NODE:NUMBER for each node, not '{entry}'");
            let (node, number) = pair.ok_or_else(|| Failure::misconfigured(wrong))?;
            if node == call.node() {
                priority = number;
            }
        }
        Ok((priorities.is_some() || weight.is_some()).then_some(Self {
            priority,
            weight,
            preempt_delay,
        }))
    }

    /// Publishes the score. A failed update is not a failure of the resource.
    pub fn publish(&self, call: &AgentCall, faults: &[FailedCheck], holds_address: bool) {
        let healthy_for = healthy_duration(call, faults.is_empty());
        let score = self.score(faults, holds_address || healthy_for >= self.preempt_delay);
        let mut tool = Command::new("attrd_updater");
        tool.args(["-n", &format!("track-{}", call.resource()), &format!("--update={score}")]);
        log_and_ignore(run_checked(&mut tool, TOOL_TIMEOUT).map(drop));
    }

    /// Computes the node's score. It is never negative, which would be a ban: a dead router would then remove the
    /// address from all nodes.
    fn score(&self, faults: &[FailedCheck], is_preempt_delay_over: bool) -> u64 {
        let weight_factor =
            faults.iter().fold(0, |sum: u64, fault| sum.saturating_add(fault.weight_factor));
        match self.weight {
            _ if !is_preempt_delay_over => 0,
            Some(weight) => self.priority.saturating_sub(weight_factor.saturating_mul(weight)),
            None if faults.is_empty() => self.priority,
            // Without a weight, a failed check would fail the start on this node, so its score is 0.
            None => 0,
        }
    }
}

/// How long all checks have passed, by a monotonic clock. A probe restarts the period, because the node's health is
/// unknown for the time that it was out of the cluster.
fn healthy_duration(call: &AgentCall, is_healthy: bool) -> Duration {
    let state_file = StateFile::for_resource(call, "vip");
    let now = clock_gettime(ClockId::CLOCK_BOOTTIME).map(Duration::from).unwrap_or_default();
    let since = state_file.read().and_then(|text| text.parse().ok()).map(Duration::from_millis);
    match since {
        _ if !is_healthy => log_and_ignore(state_file.remove()),
        Some(since) if !call.is_probe() => return now.saturating_sub(since),
        _ => log_and_ignore(state_file.write(&now.as_millis().to_string())),
    }
    Duration::ZERO
}
