//! The heartbeat state and timeouts of one incarnation of a peer.

use std::sync::Arc;
use std::time::Duration;

use rota_types::{Incarnation, Moment, NodeId};

use crate::events::LostReason;
use crate::heartbeat_gaps::HeartbeatGaps;
use crate::limits::REEXEC_TIMEOUT;
use crate::message::Heartbeat;
use crate::options::Options;

/// The data from one incarnation's fresh heartbeats.
#[derive(Clone)]
pub(crate) struct Liveness {
    pub(crate) incarnation: Incarnation,
    /// When the peer became reachable.
    pub(crate) reachable_since: Moment,
    pub(crate) last_heartbeat_at: Moment,
    /// `last_heartbeat_at` plus this node's own pauses.
    pub(crate) timeout_start: Moment,
    pub(crate) main_loop_iterations: u64,
    pub(crate) progressed_at: Moment,
    /// Whether the peer's stall timer was reset because this node also stalled. Cleared when the peer progresses.
    pub(crate) stall_timer_was_reset: bool,
    pub(crate) reachability_version: u64,
    pub(crate) reachable_peers: Arc<[(NodeId, Incarnation)]>,
    pub(crate) probation_peers: Arc<[(NodeId, Incarnation)]>,
    /// Whether the peer's daemon is re-executing.
    pub(crate) is_reexecuting: bool,
    /// Whether the peer has been reported as silent since its last heartbeat.
    pub(crate) is_suspect: bool,
    pub(crate) gaps: HeartbeatGaps,
}

impl Liveness {
    pub(crate) fn new(now: Moment, heartbeat: &Heartbeat) -> Self {
        Self {
            incarnation: heartbeat.incarnation,
            reachable_since: now,
            last_heartbeat_at: now,
            timeout_start: now,
            main_loop_iterations: heartbeat.progress,
            progressed_at: now,
            stall_timer_was_reset: false,
            reachability_version: heartbeat.hears_version,
            reachable_peers: heartbeat.reachable_peers.clone(),
            probation_peers: heartbeat.on_probation.clone(),
            is_reexecuting: heartbeat.back_soon,
            is_suspect: false,
            gaps: HeartbeatGaps::new(now),
        }
    }

    /// Processes another heartbeat of this incarnation, and returns whether the peer's reachability list changed.
    ///
    /// Heartbeats on different links can be reordered, so older contents are ignored.
    pub(crate) fn record_heartbeat(&mut self, now: Moment, heartbeat: &Heartbeat) -> bool {
        self.gaps.record(now, now.since(self.timeout_start));
        self.last_heartbeat_at = now;
        self.timeout_start = now;
        self.is_suspect = false;
        self.is_reexecuting = heartbeat.back_soon;
        if heartbeat.progress > self.main_loop_iterations {
            self.main_loop_iterations = heartbeat.progress;
            self.progressed_at = now;
            self.stall_timer_was_reset = false;
        }
        let newer = heartbeat.hears_version > self.reachability_version;
        if newer {
            self.reachability_version = heartbeat.hears_version;
            self.reachable_peers = heartbeat.reachable_peers.clone();
            self.probation_peers = heartbeat.on_probation.clone();
        }
        newer
    }

    pub(crate) fn lost_reason(&self, now: Moment, options: &Options) -> Option<LostReason> {
        if now.since(self.timeout_start) >= self.detection_time(options) {
            Some(LostReason::Silent)
        } else if !self.is_reexecuting && self.is_stalled(now, options) {
            Some(LostReason::Stalled)
        } else {
            None
        }
    }

    /// How long the peer may be silent before it is declared lost.
    pub(crate) fn detection_time(&self, options: &Options) -> Duration {
        let ordinary = options.timing().silence;
        if self.is_reexecuting { ordinary.max(REEXEC_TIMEOUT) } else { ordinary }
    }

    pub(crate) fn is_stalled(&self, now: Moment, options: &Options) -> bool {
        let timing = options.timing();
        let limit = if self.main_loop_iterations == 0 { timing.starting } else { timing.stall };
        now.since(self.progressed_at) >= limit
    }
}
