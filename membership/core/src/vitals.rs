//! The heartbeat state and timeouts of one incarnation of a peer.

use std::sync::Arc;
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId};

use crate::events::LostReason;
use crate::gaps::Gaps;
use crate::limits::REPLACED_WITHIN;
use crate::message::Heartbeat;
use crate::options::Options;

/// The data from one incarnation's fresh heartbeats.
#[derive(Clone)]
pub(crate) struct Vitals {
    pub(crate) incarnation: Incarnation,
    /// Since when the peer counts as reachable.
    pub(crate) counts_since: Moment,
    pub(crate) heard_at: Moment,
    /// `heard_at` plus this node's own pauses.
    pub(crate) counted_from: Moment,
    pub(crate) progress: u64,
    pub(crate) progressed_at: Moment,
    /// Whether its stall was excused because this node also stalled. Reset when it makes progress.
    pub(crate) was_spared: bool,
    pub(crate) hears_version: u64,
    pub(crate) hears: Arc<[(NodeId, Incarnation)]>,
    pub(crate) wary: Arc<[(NodeId, Incarnation)]>,
    /// Whether its daemon is re-executing.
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

    /// Processes another heartbeat of this incarnation and returns whether its matrix row changed.
    ///
    /// Heartbeats on different links can be reordered, so older contents are ignored.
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
