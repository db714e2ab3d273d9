//! What the heartbeats of one life of a peer tell, and what silence then means.

use std::sync::Arc;
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId};

use crate::events::LostReason;
use crate::gaps::Gaps;
use crate::limits::REPLACED_WITHIN;
use crate::message::Heartbeat;
use crate::options::Options;

/// What the proven heartbeats of one incarnation told.
#[derive(Clone)]
pub(crate) struct Vitals {
    pub(crate) incarnation: Incarnation,
    /// Since when the peer counts as heard.
    pub(crate) counts_since: Moment,
    pub(crate) heard_at: Moment,
    /// `heard_at`, moved by pauses of our own.
    pub(crate) counted_from: Moment,
    pub(crate) progress: u64,
    pub(crate) progressed_at: Moment,
    /// It was not blamed for standing still, since we did, too. That counts once until it goes on.
    pub(crate) was_spared: bool,
    pub(crate) hears_version: u64,
    pub(crate) hears: Arc<[(NodeId, Incarnation)]>,
    pub(crate) wary: Arc<[(NodeId, Incarnation)]>,
    /// Its next life is on its way.
    pub(crate) back_soon: bool,
    pub(crate) gaps: Gaps,
}

impl Vitals {
    pub(crate) fn new(now: Moment, heartbeat: &Heartbeat) -> Self {
        Self {
            incarnation: heartbeat.incarnation,
            counts_since: now,
            heard_at: now,
            counted_from: now,
            progress: heartbeat.progress,
            progressed_at: now,
            was_spared: false,
            hears_version: heartbeat.hears_version,
            hears: heartbeat.hears.clone(),
            wary: heartbeat.wary.clone(),
            back_soon: heartbeat.back_soon,
            gaps: Gaps::new(now),
        }
    }

    /// Takes in the next heartbeat of the same life; true when its row is a new one.
    ///
    /// Heartbeats of different links overtake each other, so older contents change nothing.
    pub(crate) fn take(&mut self, now: Moment, heartbeat: &Heartbeat) -> bool {
        self.gaps.note(now, now.since(self.counted_from));
        self.heard_at = now;
        self.counted_from = now;
        self.back_soon = heartbeat.back_soon;
        if heartbeat.progress > self.progress {
            self.progress = heartbeat.progress;
            self.progressed_at = now;
            self.was_spared = false;
        }
        let newer = heartbeat.hears_version > self.hears_version;
        if newer {
            self.hears_version = heartbeat.hears_version;
            self.hears = heartbeat.hears.clone();
            self.wary = heartbeat.wary.clone();
        }
        newer
    }

    pub(crate) fn verdict(&self, now: Moment, options: &Options) -> Option<LostReason> {
        if now.since(self.counted_from) >= self.silence(options) {
            Some(LostReason::Silent)
        } else if !self.back_soon && self.is_stalled(now, options) {
            Some(LostReason::Stalled)
        } else {
            None
        }
    }

    /// The silence after which it is lost.
    pub(crate) fn silence(&self, options: &Options) -> Duration {
        let ordinary = options.timing().silence;
        if self.back_soon { ordinary.max(REPLACED_WITHIN) } else { ordinary }
    }

    pub(crate) fn is_stalled(&self, now: Moment, options: &Options) -> bool {
        let timing = options.timing();
        let limit = if self.progress == 0 { timing.starting } else { timing.stall };
        now.since(self.progressed_at) >= limit
    }
}
