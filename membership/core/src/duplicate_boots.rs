//! Detects two boots that run as the same node, as when a virtual machine is started twice.
//!
//! A new boot ID normally proves that the old incarnation has ended. A boot ID that was seen *before* the old
//! incarnation fell silent proves nothing, however long the silence lasts.

use std::collections::VecDeque;

use rota_types::{BootId, Moment};

use crate::limits::{DUPLICATE_WARNING_DURATION, RETIRED_BOOTS_MAX};
use crate::options::Options;

/// Other boots that use one peer's node id.
#[derive(Default)]
pub(crate) struct DuplicateBoots {
    /// A boot that is either a very fast reboot or a copy, and when it was first seen.
    suspected: Option<(BootId, Moment)>,
    /// Boots that are known to be copies.
    confirmed: VecDeque<BootId>,
    /// The time of the last heartbeat from a copy.
    last_heartbeat_at: Option<Moment>,
}

impl DuplicateBoots {
    /// Handles a fresh heartbeat of the known incarnation. A suspected boot that was first seen more than the maximum
    /// echo age ago must be running concurrently, so it is marked as a copy.
    pub(crate) fn on_original_heartbeat(&mut self, now: Moment, options: &Options) {
        let is_decided = |(_, at): &mut (_, Moment)| now.since(*at) >= options.max_echo_age();
        if let Some((boot, _)) = self.suspected.take_if(is_decided) {
            self.confirmed.push_front(boot);
            self.confirmed.truncate(RETIRED_BOOTS_MAX);
        }
    }

    /// Whether to ignore a heartbeat with another boot id. A real reboot is always preceded by silence.
    pub(crate) fn should_reject(
        &mut self,
        now: Moment,
        boot: BootId,
        original_is_alive: bool,
    ) -> bool {
        if self.confirmed.contains(&boot) {
            self.last_heartbeat_at = Some(now);
            return true;
        }
        self.suspected = original_is_alive.then(|| self.suspected.unwrap_or((boot, now)));
        original_is_alive
    }

    /// Whether a copy has sent heartbeats recently.
    pub(crate) fn is_recently_active(&self, now: Moment) -> bool {
        self.last_heartbeat_at.is_some_and(|at| now.since(at) < DUPLICATE_WARNING_DURATION)
    }
}
