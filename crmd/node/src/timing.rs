//! How long a silent node is waited for, on all nodes.
//!
//! Heartbeats keep their pace whatever that time is, and four of them fit into the shortest one. So nodes with
//! different times get on with each other: each takes a new one when its log says so, in any order, and who was
//! away when it is back.
//!
//! No proof depends on it. A device proves a host off whenever it is asked, and a watchdog's time counts from the
//! view without its node. What does depend on it is whatever else would give a silent node up sooner, or have it stop
//! its services: those waits grow by [`ClusterState::more_patience`].

use std::time::Duration;

use rota_ids::Text;
use rota_membership::Timing;

use crate::state::ClusterState;

/// The shortest detection time: four heartbeats.
pub const LOST_AFTER_MIN: Duration = Duration::from_millis(200);

/// The longest one: orders are given up a minute after their time.
pub const LOST_AFTER_MAX: Duration = Duration::from_secs(30);

impl ClusterState {
    /// Somebody wants another detection time; none: that of each host's settings.
    pub(crate) fn retime(&mut self, lost_after: Option<Duration>) -> Result<(), Text> {
        if lost_after.is_some_and(|time| !(LOST_AFTER_MIN..=LOST_AFTER_MAX).contains(&time)) {
            return Err(Text::from(format!(
                "a node counts as lost after {} ms at the soonest, and after {} s at the latest",
                LOST_AFTER_MIN.as_millis(),
                LOST_AFTER_MAX.as_secs()
            )));
        }
        self.lost_after = lost_after;
        Ok(())
    }

    /// By how much the detection time is longer than the one that all limits were made for.
    pub(crate) fn more_patience(&self) -> Duration {
        self.lost_after.unwrap_or_default().saturating_sub(Timing::default().silence)
    }
}
