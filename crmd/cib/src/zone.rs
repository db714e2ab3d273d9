//! Time zones for date rules, as plain data. The caller reads the zone from the system.

/// A time zone: its UTC offset and daylight saving transitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Zone {
    /// Seconds east of UTC before the first change.
    initial_offset_s: i32,
    /// The offset changes in time order, each as a Unix time and the new offset in seconds east of UTC.
    offset_changes: Vec<(i64, i32)>,
}

/// Coordinated universal time.
pub static UTC: Zone = Zone { initial_offset_s: 0, offset_changes: Vec::new() };

/// One day, which is longer than any UTC offset and shorter than the time between two offset changes.
const SECONDS_PER_DAY: i64 = 86_400;

impl Default for Zone {
    fn default() -> Self {
        UTC.clone()
    }
}

impl Zone {
    /// A zone with a constant offset, in seconds east of UTC.
    pub const fn fixed(offset_s: i32) -> Self {
        Self { initial_offset_s: offset_s, offset_changes: Vec::new() }
    }

    /// Creates a zone from an initial offset (seconds east of UTC) and `(Unix time, new offset)` pairs in any order.
    pub fn new(initial_offset_s: i32, mut offset_changes: Vec<(i64, i32)>) -> Self {
        offset_changes.sort_unstable();
        Self { initial_offset_s, offset_changes }
    }

    /// The zone's offset at `timestamp`, in seconds east of UTC.
    pub fn offset_at(&self, timestamp: i64) -> i32 {
        let after = self.offset_changes.partition_point(|(at, _)| *at <= timestamp);
        let before = after.checked_sub(1).and_then(|at| self.offset_changes.get(at));
        before.map_or(self.initial_offset_s, |(_, offset)| *offset)
    }

    /// Converts Unix time to local seconds since 1970-01-01T00:00:00.
    pub fn to_local(&self, timestamp: i64) -> i64 {
        timestamp.saturating_add(i64::from(self.offset_at(timestamp)))
    }

    /// Converts local time to Unix time. A repeated hour resolves to its first occurrence, and a skipped hour uses the
    /// offset before the change.
    pub fn to_unix(&self, local: i64) -> i64 {
        let as_of = |near: i64| i64::from(self.offset_at(near));
        let (before, after) = (
            as_of(local.saturating_sub(SECONDS_PER_DAY)),
            as_of(local.saturating_add(SECONDS_PER_DAY)),
        );
        let fits = |offset: i64| as_of(local.saturating_sub(offset)) == offset;
        let offset = if !fits(before) && fits(after) { after } else { before };
        local.saturating_sub(offset)
    }

    /// The Unix time of the first offset change after `timestamp`.
    pub fn next_change(&self, timestamp: i64) -> Option<i64> {
        let after = self.offset_changes.partition_point(|(at, _)| *at <= timestamp);
        self.offset_changes.get(after).map(|(at, _)| *at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Central Europe in 2026: an hour east, two from March 29th to October 25th, 01:00 UTC.
    fn berlin() -> Zone {
        Zone::new(3600, vec![(1_792_890_000, 3600), (1_774_746_000, 7200)])
    }

    #[test]
    fn an_hour_is_skipped_in_spring_and_repeated_in_autumn() {
        let (zone, spring, autumn) = (berlin(), 1_774_746_000, 1_792_890_000);
        assert_eq!(zone.offset_at(spring - 1), 3600);
        assert_eq!(zone.offset_at(spring), 7200);
        // 01:59:59 is followed by 03:00:00; 02:30 is taken for 03:30.
        assert_eq!(zone.to_local(spring) - zone.to_local(spring - 1), 3601);
        assert_eq!(zone.to_unix(zone.to_local(spring - 1)), spring - 1);
        assert_eq!(zone.to_unix(zone.to_local(spring)), spring);
        assert_eq!(zone.to_unix(zone.to_local(spring - 1) + 1801), spring + 1800);
        // 02:30 comes twice; the first one is meant.
        assert_eq!(zone.to_local(autumn - 1800), zone.to_local(autumn + 1800));
        assert_eq!(zone.to_unix(zone.to_local(autumn + 1800)), autumn - 1800);
        assert_eq!(zone.to_unix(zone.to_local(autumn + 3600)), autumn + 3600);
        assert_eq!(zone.next_change(spring), Some(autumn));
        assert_eq!(zone.next_change(autumn), None);
    }

    #[test]
    fn unambiguous_local_times_round_trip() {
        let zone = berlin();
        for day in 0..365 {
            let timestamp = 1_767_225_600 + day * SECONDS_PER_DAY + 12 * 3600;
            assert_eq!(zone.to_unix(zone.to_local(timestamp)), timestamp);
        }
        assert_eq!(Zone::fixed(-18_000).to_unix(0), 18_000);
        assert_eq!(UTC.to_local(5), 5);
    }
}
