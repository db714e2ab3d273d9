//! *Patience*: after all faults have ended, the cluster converges within a bounded number of transitions and agent
//! calls, not counting monitors.

use crate::world::World;

/// The base allowance of transitions. Administrators restore the configuration and delete a resource four times, and
/// clean up twice, each with follow-up transitions.
const BASE_TRANSITION_BUDGET: u64 = 150;

/// The allowance per host: it boots, joins, is queried and probed, leaves standby three times, and may be lost once
/// more.
const TRANSITIONS_PER_HOST: u64 = 60;

/// The allowance of agent calls per service and host: probe, stop, start, promote and demote with their notifications,
/// some repeated after a cleanup.
const AGENT_CALLS_PER_SERVICE: u64 = 60;

/// The counts at the end of all faults; none before.
#[derive(Debug, Default)]
pub(super) struct ConvergenceChecker {
    counts_at_heal: Option<(u64, u64)>,
}

impl World {
    /// All faults end.
    pub(crate) fn start_convergence_check(&mut self) {
        self.expect.convergence.counts_at_heal = Some((self.checks.plannings, self.expect.calls));
    }

    /// The numbers of transitions and agent calls since all faults ended.
    pub fn activity_since_heal(&self) -> Option<(u64, u64)> {
        let (plans, calls) = self.expect.convergence.counts_at_heal?;
        Some((self.checks.plannings - plans, self.expect.calls - calls))
    }

    pub(super) fn check_convergence_budget(&mut self) {
        let Some((plans, calls)) = self.activity_since_heal() else { return };
        let hosts = self.hosts.len() as u64;
        let services =
            (self.setup.singleton_resources().len() + self.setup.cloned_resources().len()) as u64;
        if plans > BASE_TRANSITION_BUDGET + hosts * TRANSITIONS_PER_HOST {
            self.record_violation(format!("{plans} plans since all faults have ended"));
        } else if calls > hosts * services * AGENT_CALLS_PER_SERVICE {
            self.record_violation(format!("{calls} calls of agents since all faults have ended"));
        }
    }
}
