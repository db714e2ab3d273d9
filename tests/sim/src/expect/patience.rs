//! *Patience*: after all faults have ended, the cluster converges within a bounded number of transitions and agent
//! calls, not counting monitors.

use crate::world::World;

/// The base allowance of transitions. Administrators restore the configuration and delete a resource four times, and
/// clean up twice, each with follow-up transitions.
const PLANS: u64 = 150;

/// The allowance per host: it boots, joins, is queried and probed, leaves standby three times, and may be lost once
/// more.
const PLANS_OF_A_HOST: u64 = 60;

/// The allowance of agent calls per service and host: probe, stop, start, promote and demote with their notifications,
/// some repeated after a cleanup.
const CALLS_OF_A_SERVICE: u64 = 60;

/// The counts at the end of all faults; none before.
#[derive(Debug, Default)]
pub(super) struct Patience {
    since: Option<(u64, u64)>,
}

impl World {
    /// All faults end.
    pub(crate) fn expect_calm(&mut self) {
        self.expect.patience.since = Some((self.checks.plannings, self.expect.calls));
    }

    /// The numbers of transitions and agent calls since all faults ended.
    pub fn since_calm(&self) -> Option<(u64, u64)> {
        let (plans, calls) = self.expect.patience.since?;
        Some((self.checks.plannings - plans, self.expect.calls - calls))
    }

    pub(super) fn expect_patience(&mut self) {
        let Some((plans, calls)) = self.since_calm() else { return };
        let hosts = self.hosts.len() as u64;
        let services = (self.setup.unique().len() + self.setup.everywhere().len()) as u64;
        if plans > PLANS + hosts * PLANS_OF_A_HOST {
            self.violated(format!("{plans} plans since all faults have ended"));
        } else if calls > hosts * services * CALLS_OF_A_SERVICE {
            self.violated(format!("{calls} calls of agents since all faults have ended"));
        }
    }
}
