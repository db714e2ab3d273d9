//! The cluster-wide failure detection time.
//!
//! The heartbeat interval is fixed, and four heartbeats fit into the shortest time. Nodes with different times
//! therefore interoperate, and each can adopt a new time whenever it applies the entry.
//!
//! Safety does not depend on the detection time: a fence device confirms a power-off whenever it is asked, and a
//! watchdog timeout counts from the membership that excludes its node.

use std::time::Duration;

/// The shortest detection time: four heartbeats.
pub const LOST_AFTER_MIN: Duration = Duration::from_millis(200);

/// The longest detection time. Below feature level 34, the limit is 30 s.
pub const LOST_AFTER_MAX: Duration = Duration::from_secs(120);
