//! The system clocks.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use nix::time::{ClockId, clock_gettime};
use rota_execution::executor::Now;
use rota_types::{Moment, WallTime};

/// The monotonic time and the wall-clock time.
pub fn now() -> Now {
    let monotonic = clock_gettime(ClockId::CLOCK_MONOTONIC).map(Duration::from).unwrap_or_default();
    let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    Now {
        moment: Moment::since_origin(monotonic),
        wall: WallTime(i64::try_from(wall).unwrap_or(i64::MAX)),
    }
}
