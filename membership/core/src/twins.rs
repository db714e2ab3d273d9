//! Boots that speak as one node at the same time, as when a virtual machine is started twice.
//!
//! A new boot proves that the old life is over. One that was heard *before* the old life fell silent proves
//! nothing, however long that silence lasts.

use std::collections::VecDeque;

use rota_ids::{BootId, Moment};

use crate::limits::{RETIRED_BOOTS_MAX, TWIN_SHOWN_FOR};
use crate::options::Options;

/// Who else speaks in the name of one peer.
#[derive(Default)]
pub(crate) struct Twins {
    /// A boot that is either very quick or a copy, and when it was first heard.
    suspect: Option<(BootId, Moment)>,
    /// Boots that are known to be copies.
    copies: VecDeque<BootId>,
    /// When one of those spoke last.
    spoke_at: Option<Moment>,
}

impl Twins {
    /// The life that we know is heard. A proven heartbeat answers one of ours that is
    /// fresh: whoever had spoken before that runs beside it.
    pub(crate) fn hear_known(&mut self, now: Moment, options: &Options) {
        let is_decided = |(_, at): &mut (_, Moment)| now.since(*at) >= options.fresh();
        if let Some((boot, _)) = self.suspect.take_if(is_decided) {
            self.copies.push_front(boot);
            self.copies.truncate(RETIRED_BOOTS_MAX);
        }
    }

    /// Another boot is heard; whether it is to be ignored. No host boots without a silence.
    pub(crate) fn refuses(&mut self, now: Moment, boot: BootId, known_talks: bool) -> bool {
        if self.copies.contains(&boot) {
            self.spoke_at = Some(now);
            return true;
        }
        self.suspect = known_talks.then(|| self.suspect.unwrap_or((boot, now)));
        known_talks
    }

    /// Whether a copy has spoken of late.
    pub(crate) fn are_heard(&self, now: Moment) -> bool {
        self.spoke_at.is_some_and(|at| now.since(at) < TWIN_SHOWN_FOR)
    }
}
