//! The probation of a lost peer.

use std::time::Duration;

use crate::events::LostReason;
use crate::limits::{LOSSES_FORGIVEN, LOSSES_REMEMBERED, PROBATION_MAX, RESTARTS_STEADY};
use crate::options::Options;

impl LostReason {
    /// How long a peer must be healthy before it counts again. After a stall, that is at least the stall limit. The
    /// time doubles with each further loss in `losses`.
    pub(crate) fn probation(self, losses: usize, options: &Options) -> Duration {
        let timing = options.timing();
        let once = match self {
            Self::Silent => timing.steady,
            Self::Stalled => timing.steady.max(timing.stall),
            Self::Restarting => timing.steady.max(RESTARTS_STEADY),
        };
        let again = losses.min(LOSSES_REMEMBERED).saturating_sub(LOSSES_FORGIVEN);
        if again == 0 {
            once
        } else {
            once.max((timing.steady * (1_u32 << again)).min(PROBATION_MAX))
        }
    }
}
