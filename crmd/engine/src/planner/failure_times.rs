//! Corrects failures that are dated in the future, because a DC's clock was ahead.
//!
//! `failure-timeout` would otherwise not start until the clock reaches that date. Only the scheduler's
//! input is corrected; the replicated records keep their dates.

use std::collections::BTreeMap;

use rota_cib::Cib;
use rota_cib::failures::parse_name;
use rota_types::{Text, WallTime};

use crate::limits::CLOCK_TOLERANCE_S;

/// Maps a node and a future-dated failure time to the time at which this DC first saw that failure time.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct FailureTimes(BTreeMap<(Text, i64), i64>);

impl FailureTimes {
    /// Redates the failures in `cib`. Returns the corrections that the next transition has to repeat.
    pub fn correct_future_dates(&self, cib: &mut Cib, now: WallTime) -> Self {
        let mut used = BTreeMap::new();
        for node in &mut cib.status.nodes {
            let id = node.id.clone();
            let mut corrected = |time: i64| {
                let key = (id.clone(), time);
                let is_future = time > now.0.saturating_add_unsigned(CLOCK_TOLERANCE_S);
                let seen = self.0.get(&key).copied().or(is_future.then_some(now.0))?.min(now.0);
                used.insert(key, seen);
                Some(seen)
            };
            for pair in node.attributes.iter_mut().flat_map(|set| &mut set.pairs) {
                if pair.name.as_deref().and_then(parse_name).is_some_and(|name| name.is_time)
                    && let Some(time) =
                        pair.value.as_ref().and_then(|it| corrected(it.parse().ok()?))
                {
                    pair.value = Some(time.to_string().into());
                }
            }
            for record in node.history.iter_mut().flat_map(|history| &mut history.operations) {
                record.last_rc_change =
                    record.last_rc_change.map(|time| corrected(time).unwrap_or(time));
            }
        }
        Self(used)
    }
}
