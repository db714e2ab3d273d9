//! Simulated time, and each host's clocks.

use rota_types::Moment;
use std::time::Duration;

/// The world's time in nanoseconds since its beginning. No host ever sees it.
pub type Time = u64;

/// One millisecond of the world's time.
pub const MS: Time = 1_000_000;

/// One second of the world's time.
pub const SECOND: Time = 1_000 * MS;

/// The Unix time at which the wall clocks start.
const WALL_AT_START: i64 = 1_790_000_000;

/// A host's monotonic clock: it begins at each boot and runs a little fast or slow.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    started_at: Time,
    /// Local nanoseconds in a million of the world's.
    rate_ppm: u64,
}

impl Clock {
    /// A clock that begins now and is `skew_ppm` millionths fast (or slow).
    pub fn new(started_at: Time, skew_ppm: i32) -> Self {
        Self {
            started_at,
            rate_ppm: u64::try_from(1_000_000 + i64::from(skew_ppm)).unwrap_or(1_000_000),
        }
    }

    /// What the clock shows.
    pub fn to_local(&self, now: Time) -> Moment {
        let passed = u128::from(now.saturating_sub(self.started_at)) * u128::from(self.rate_ppm);
        let nanos = u64::try_from(passed / 1_000_000).unwrap_or(u64::MAX);
        Moment::since_origin(Duration::from_nanos(nanos))
    }

    /// When the clock will show this, never earlier.
    pub fn to_sim_time(&self, moment: Moment) -> Time {
        let wanted = moment.elapsed().as_nanos() * 1_000_000;
        let passed = wanted.div_ceil(u128::from(self.rate_ppm));
        self.started_at.saturating_add(u64::try_from(passed).unwrap_or(u64::MAX))
    }
}

/// What a wall clock shows that is so many seconds fast.
pub fn wall_clock(now: Time, offset_s: i64) -> rota_types::WallTime {
    rota_types::WallTime(WALL_AT_START + offset_s + i64::try_from(now / SECOND).unwrap_or(0))
}
