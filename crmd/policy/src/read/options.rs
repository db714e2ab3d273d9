//! Properties that others ask for without a plan.

use std::time::Duration;

use rota_cib::zone::Zone;
use rota_cib::{Cib, options};
use rota_ids::WallTime;

use crate::values::Values;

/// Whether nodes are fenced at all (`stonith-enabled`): else silence is taken for death. `zone` is where
/// dates in rules are meant.
pub fn fences(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    options::FENCING_ENABLED.of(&Values::cluster_properties(cib, now.0, zone))
}

/// How long a plan holds at most although nothing happens: `cluster-recheck-interval`, 15 minutes
/// by default. None if it is 0: then only what happens or expires makes a new plan. `zone` is where
/// dates in rules are meant.
pub fn recheck_interval(cib: &Cib, now: WallTime, zone: &Zone) -> Option<Duration> {
    let interval =
        options::CLUSTER_RECHECK_INTERVAL.of(&Values::cluster_properties(cib, now.0, zone));
    (!interval.is_zero()).then_some(interval)
}
