//! Cluster properties that callers need without running the scheduler.

use std::time::Duration;

use rota_cib::zone::Zone;
use rota_cib::{Cib, options};
use rota_types::WallTime;

use crate::nvset_resolver::NvSetResolver;

/// Whether fencing is enabled (`stonith-enabled`). `zone` applies to dates in rules.
pub fn is_fencing_enabled(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    options::FENCING_ENABLED.get_or_default(&NvSetResolver::cluster_properties(cib, now.0, zone))
}

/// `cluster-recheck-interval`: the longest time between scheduler runs, 15 minutes by default. `None` if it is 0, which
/// leaves only events and expiries as triggers. `zone` applies to dates in rules.
pub fn recheck_interval(cib: &Cib, now: WallTime, zone: &Zone) -> Option<Duration> {
    let interval = options::CLUSTER_RECHECK_INTERVAL
        .get_or_default(&NvSetResolver::cluster_properties(cib, now.0, zone));
    (!interval.is_zero()).then_some(interval)
}
