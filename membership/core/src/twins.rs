//! Detects two boots that run as the same node, as when a virtual machine is started twice.
//!
//! A new boot id normally proves that the old incarnation has ended. One that was seen *before* the old incarnation
//! fell silent proves nothing, however long the silence lasts.

use std::collections::VecDeque;

use rota_ids::{BootId, Moment};

use crate::limits::{RETIRED_BOOTS_MAX, TWIN_SHOWN_FOR};
use crate::options::Options;

/// Other boots that use one peer's node id.
#[derive(Default)]
pub(crate) struct Twins {
    /// A boot that is either a very fast reboot or a copy, and when it was first seen.
    suspect: Option<(BootId, Moment)>,
    /// Boots that are known to be copies.
    copies: VecDeque<BootId>,
    /// The time of the last heartbeat from a copy.
    spoke_at: Option<Moment>,
}

impl Twins {
    /// Handles a fresh heartbeat of the known incarnation. A suspect that was seen before the freshness window runs
    /// concurrently, so it is a copy.
    pub(crate) fn hear_known(&mut self, now: Moment, options: &Options) {
        let is_decided = |(_, at): &mut (_, Moment)| now.since(*at) >= options.fresh();
        if let Some((boot, _)) = self.suspect.take_if(is_decided) {
            self.copies.push_front(boot);
            self.copies.truncate(RETIRED_BOOTS_MAX);
        }
    }

    /// Whether to ignore a heartbeat with another boot id. A real reboot is always preceded by silence.
    pub(crate) fn refuses(&mut self, now: Moment, boot: BootId, known_talks: bool) -> bool {
        if self.copies.contains(&boot) {
            self.spoke_at = Some(now);
            return true;
        }
        self.suspect = known_talks.then(|| self.suspect.unwrap_or((boot, now)));
        known_talks
    }

    /// Whether a copy has sent heartbeats recently.
    pub(crate) fn are_heard(&self, now: Moment) -> bool {
        self.spoke_at.is_some_and(|at| now.since(at) < TWIN_SHOWN_FOR)
    }
}
