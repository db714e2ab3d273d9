//! Determines which history records have expired, allowing for a system clock that is or was wrong.

use crate::limits::HISTORY_RETENTION;

/// The longest gap between two records that counts towards their age. A longer gap may be a clock jump.
const GAP_MAX_MS: u64 = 31 * 24 * 3_600 * 1_000;

/// Whether a record of this age has expired.
pub fn is_expired(age_ms: i64) -> bool {
    u128::try_from(age_ms).is_ok_and(|age| age > HISTORY_RETENTION.as_millis())
}

/// The number of expired records at the start of the history. `dates_ms` has all record times in Raft log order.
pub fn expired_count(dates_ms: &[i64], now_ms: i64) -> usize {
    let (mut age, mut later, mut count) = (0, now_ms, dates_ms.len());
    for (index, &date) in dates_ms.iter().enumerate().rev() {
        if later.abs_diff(date) <= GAP_MAX_MS {
            age += later - date;
        }
        later = date;
        if !is_expired(age.min(now_ms.saturating_sub(date))) {
            count = index;
        }
    }
    count
}

#[cfg(test)]
mod tests {
    fn expired_count(days: impl Iterator<Item = i64>, today: i64) -> usize {
        const DAY_MS: i64 = 24 * 3_600 * 1_000;
        super::expired_count(&days.map(|day| day * DAY_MS).collect::<Vec<_>>(), today * DAY_MS)
    }

    #[test]
    fn records_expire_after_thirteen_months() {
        assert_eq!(expired_count(0..396, 396), 0);
        assert_eq!(expired_count(0..400, 400), 4);
    }

    #[test]
    fn a_jump_of_the_clock_does_not_age_records() {
        assert_eq!(expired_count(0..300, 5_000), 0);
        assert_eq!(expired_count((0..300).chain(5_000..5_010), 5_010), 0);
        assert_eq!(expired_count((0..300).chain([5_000]).chain(300..400), 400), 3);
    }
}
