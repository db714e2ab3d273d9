//! Properties that others ask for without a plan.

use std::time::Duration;

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_ids::WallTime;

use crate::model::Properties;
use crate::values::{Context, Pairs, Values, get};

/// Whether nodes are fenced at all (`stonith-enabled`): else silence is taken for death. `zone` is where
/// dates in rules are meant.
pub fn fences(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    Properties::read(cib, &Values::new(cib, now.0, zone)).fencing
}

/// How long a plan holds at most although nothing happens: `cluster-recheck-interval`, 15 minutes
/// by default. None if it is 0: then only what happens or expires makes a new plan. `zone` is where
/// dates in rules are meant.
pub fn recheck_interval(cib: &Cib, now: WallTime, zone: &Zone) -> Option<Duration> {
    const DEFAULT: Duration = Duration::from_secs(15 * 60);
    let values = Values::new(cib, now.0, zone);
    let mut pairs = Pairs::new();
    let sets: Vec<_> = cib.config.properties.iter().collect();
    values.collect(&sets, Some("cib-bootstrap-options"), &Context::default(), &mut pairs);
    let written = get(&pairs, "cluster-recheck-interval");
    let interval = written.and_then(|v| rota_cib::value::parse_duration(v)).unwrap_or(DEFAULT);
    (!interval.is_zero()).then_some(interval)
}
