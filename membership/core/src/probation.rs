//! The probation: how long a lost peer must stay healthy before it counts as reachable again.

use std::time::Duration;

use crate::events::LostReason;
use crate::limits::{CRASH_LOOP_PROBATION, LOSS_HISTORY_LEN, LOSSES_TOLERATED, PROBATION_MAX};
use crate::options::Options;

impl LostReason {
    /// How long a peer must be healthy before it counts again. After a stall, that is at least the stall limit. The
    /// time doubles with each further loss in `losses`.
    pub(crate) fn probation(self, losses: usize, options: &Options) -> Duration {
        let timing = options.timing();
        let once = match self {
            Self::Silent => timing.steady,
            Self::Stalled => timing.steady.max(timing.stall),
            Self::Restarting => timing.steady.max(CRASH_LOOP_PROBATION),
        };
        let again = losses.min(LOSS_HISTORY_LEN).saturating_sub(LOSSES_TOLERATED);
        if again == 0 {
            once
        } else {
            once.max((timing.steady * (1_u32 << again)).min(PROBATION_MAX))
        }
    }
}
