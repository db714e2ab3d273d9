//! How long a silent node is waited for, on all nodes.
//!
//! Heartbeats keep their pace whatever that time is, and four of them fit into the shortest one. So nodes with
//! different times get on with each other: each takes a new one when its log says so, in any order, and who was
//! away when it is back.
//!
//! No proof depends on it. A device proves a host off whenever it is asked, and a watchdog's time counts from the
//! view without its node. What does depend on it is whatever else would give a silent node up sooner, or have it stop
//! its services: those waits grow by the same amount.

use std::time::Duration;

/// The shortest detection time: four heartbeats.
pub const LOST_AFTER_MIN: Duration = Duration::from_millis(200);

/// The longest one: orders are given up a minute after their time.
pub const LOST_AFTER_MAX: Duration = Duration::from_secs(30);
