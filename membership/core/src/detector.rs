//! The failure detector's state for one peer: reachable, lost, left or on probation.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use rota_types::{BootId, Incarnation, LinkId, Moment, NodeId};

use crate::duplicate_boots::DuplicateBoots;
use crate::events::{JoinKind, LostReason};
use crate::limits::{
    FLAPPING_WINDOW, LOSS_HISTORY_LEN, LOSSES_TOLERATED, RESTARTS_TOLERATED, RESTARTS_WINDOW,
    RETIRED_BOOTS_MAX, TIMEOUT_EXTENSIONS_MAX,
};
use crate::links::{Link, LinkSelector};
use crate::liveness::Liveness;
use crate::message::Heartbeat;
use crate::options::Options;
use crate::status::{PeerLiveness, PeerStatus};

/// The failure detector's state for one configured peer.
pub(crate) struct Peer {
    pub(crate) links: BTreeMap<LinkId, Link>,
    pub(crate) link_selector: LinkSelector,
    state: PeerState,
    retired_boots: VecDeque<BootId>,
    duplicate_boots: DuplicateBoots,
    timeout_extensions: u32,
    /// When the peer was recently declared lost, in any incarnation.
    loss_times: VecDeque<Moment>,
    /// When the peer's daemon recently restarted within the same boot.
    restart_times: VecDeque<Moment>,
}

/// The peer's state as seen from this node.
enum PeerState {
    NeverSeen {
        since: Moment,
        absence_reported: bool,
    },
    Reachable(Liveness),
    /// The peer is lost. `stable_since` is when its current series of regular heartbeats began. `join_kind` is reported
    /// when it returns.
    Lost {
        liveness: Liveness,
        reason: LostReason,
        join_kind: JoinKind,
        stable_since: Moment,
    },
    Left(Incarnation),
}

/// The nodes that a peer reports as reachable, and those that it has on probation.
pub(crate) type ReportedPeers<'a> = (&'a [(NodeId, Incarnation)], &'a [(NodeId, Incarnation)]);

/// A change in a peer's state, caused by a heartbeat or a timeout.
pub(crate) enum PeerChange {
    Reachable(Incarnation, JoinKind),
    Left(Incarnation),
    Lost(Incarnation, Duration, LostReason),
    Absent,
    /// Only the set of nodes that the peer reports as reachable or on probation has changed.
    RowChanged,
}

impl Peer {
    pub(crate) fn new(now: Moment) -> Self {
        Self {
            links: BTreeMap::new(),
            link_selector: LinkSelector::default(),
            state: PeerState::NeverSeen { since: now, absence_reported: false },
            retired_boots: VecDeque::new(),
            duplicate_boots: DuplicateBoots::default(),
            timeout_extensions: 0,
            loss_times: VecDeque::new(),
            restart_times: VecDeque::new(),
        }
    }

    /// The peer's last known incarnation, in any state.
    pub(crate) const fn incarnation(&self) -> Option<Incarnation> {
        match &self.state {
            PeerState::NeverSeen { .. } => None,
            PeerState::Reachable(liveness) | PeerState::Lost { liveness, .. } => {
                Some(liveness.incarnation)
            }
            PeerState::Left(incarnation) => Some(*incarnation),
        }
    }

    /// A reachable peer's incarnation, and the nodes that it reports as reachable or on probation.
    pub(crate) fn matrix_row(&self) -> Option<(Incarnation, ReportedPeers<'_>)> {
        match &self.state {
            PeerState::Reachable(liveness) => {
                Some((liveness.incarnation, (&liveness.reachable_peers, &liveness.probation_peers)))
            }
            PeerState::NeverSeen { .. } | PeerState::Lost { .. } | PeerState::Left(_) => None,
        }
    }

    /// Like `matrix_row`, for a peer on probation (healthy again after a loss, but not yet readmitted).
    pub(crate) fn probation_row(
        &self,
        now: Moment,
        options: &Options,
    ) -> Option<(Incarnation, ReportedPeers<'_>)> {
        let PeerState::Lost { liveness, .. } = &self.state else { return None };
        let incarnation = self.incarnation_on_probation(now, options)?;
        Some((incarnation, (&liveness.reachable_peers, &liveness.probation_peers)))
    }

    /// Resets the peer's stall timer once, after the local main loop resumes: both may have waited for one disk.
    pub(crate) fn reset_stall_timer(&mut self, now: Moment) {
        if let PeerState::Reachable(liveness) = &mut self.state
            && !std::mem::replace(&mut liveness.stall_timer_was_reset, true)
        {
            liveness.progressed_at = now;
        }
    }

    /// The peer's incarnation, if it is healthy and excluded only by its probation.
    pub(crate) fn incarnation_on_probation(
        &self,
        now: Moment,
        options: &Options,
    ) -> Option<Incarnation> {
        let PeerState::Lost { liveness, reason, join_kind, stable_since } = &self.state else {
            return None;
        };
        // A crash-looping daemon does no work, so it stays lost. A peer that recovered from a stall is only on
        // probation, or the last host to recover from a shared disk stall would be fenced.
        let probation_applies = match reason {
            LostReason::Silent => self.recent_losses(now) > LOSSES_TOLERATED,
            LostReason::Stalled => true,
            LostReason::Restarting => false,
        };
        if !probation_applies {
            return None;
        }
        let is_healthy = now.since(liveness.timeout_start) < options.late_threshold()
            && !liveness.is_stalled(now, options);
        let ordinary = match join_kind {
            JoinKind::Returned => options.timing().steady,
            JoinKind::First | JoinKind::DaemonRestarted | JoinKind::HostRestarted => Duration::ZERO,
        };
        (is_healthy && now.since(*stable_since) >= ordinary).then_some(liveness.incarnation)
    }

    /// The incarnation of a peer that is lost or on probation but still sends heartbeats.
    pub(crate) fn lost_but_sending(&self, now: Moment, options: &Options) -> Option<Incarnation> {
        let PeerState::Lost { liveness, .. } = &self.state else { return None };
        (now.since(liveness.timeout_start) < options.link_timeout()).then_some(liveness.incarnation)
    }

    /// When the peer becomes suspect if no further heartbeat arrives; none if it would be lost by then.
    pub(crate) fn suspicion_deadline(&self, options: &Options) -> Option<Moment> {
        let is_long = options.link_timeout() < options.timing().silence;
        Some(self.awaiting_heartbeat_since().filter(|_| is_long)? + options.link_timeout())
    }

    /// Returns whether the peer is silent, but not lost yet. Only a heartbeat ends that, never an extended timeout.
    pub(crate) fn check_suspicion(&mut self, now: Moment, options: &Options) -> bool {
        let is_overdue = self.suspicion_deadline(options).is_some_and(|at| now >= at);
        let PeerState::Reachable(liveness) = &mut self.state else { return false };
        liveness.is_suspect |= is_overdue;
        liveness.is_suspect
    }

    /// Whether `incarnation` has been superseded, so that its heartbeats can only be replays.
    pub(crate) fn is_superseded(&self, incarnation: Incarnation) -> bool {
        let older = self
            .incarnation()
            .is_some_and(|known| known.boot == incarnation.boot && incarnation.start < known.start);
        older || self.retired_boots.contains(&incarnation.boot)
    }

    /// Processes a heartbeat whose freshness was verified.
    pub(crate) fn on_heartbeat(
        &mut self,
        now: Moment,
        heartbeat: &Heartbeat,
        options: &Options,
    ) -> Option<PeerChange> {
        self.timeout_extensions = 0;
        let losses = self.recent_losses(now);
        if self.incarnation() != Some(heartbeat.incarnation) {
            if self.is_duplicate_boot(now, heartbeat.incarnation, options) {
                return None;
            }
            return self.accept_incarnation(now, heartbeat, losses);
        }
        self.duplicate_boots.on_original_heartbeat(now, options);
        match &mut self.state {
            // Delayed heartbeats do not bring back a peer that has left.
            PeerState::Left(_) | PeerState::NeverSeen { .. } => None,
            PeerState::Reachable(_) | PeerState::Lost { .. } if heartbeat.leaving => {
                self.state = PeerState::Left(heartbeat.incarnation);
                Some(PeerChange::Left(heartbeat.incarnation))
            }
            PeerState::Reachable(liveness) => {
                liveness.record_heartbeat(now, heartbeat).then_some(PeerChange::RowChanged)
            }
            PeerState::Lost { liveness, reason, join_kind, stable_since } => {
                let gap = now.since(liveness.timeout_start) > options.late_threshold();
                let has_new_row = liveness.record_heartbeat(now, heartbeat);
                if gap || liveness.is_stalled(now, options) {
                    *stable_since = now;
                }
                if now.since(*stable_since) < reason.probation(losses, options) {
                    return has_new_row.then_some(PeerChange::RowChanged);
                }
                let (liveness, join_kind) =
                    (Liveness { reachable_since: now, ..liveness.clone() }, *join_kind);
                Some(self.enter_reachable(liveness, join_kind))
            }
        }
    }

    /// Whether the incarnation `other` belongs to a concurrently running copy of the peer's host.
    fn is_duplicate_boot(&mut self, now: Moment, other: Incarnation, options: &Options) -> bool {
        let is_sending = match &self.state {
            PeerState::Reachable(liveness) | PeerState::Lost { liveness, .. } => {
                now.since(liveness.timeout_start) < options.link_timeout()
            }
            PeerState::NeverSeen { .. } | PeerState::Left(_) => false,
        };
        self.incarnation().is_some_and(|known| known.boot != other.boot)
            && self.duplicate_boots.should_reject(now, other.boot, is_sending)
    }

    /// The number of losses within the flapping window.
    fn recent_losses(&self, now: Moment) -> usize {
        self.loss_times.iter().filter(|at| now.since(**at) < FLAPPING_WINDOW).count()
    }

    /// Accepts a new incarnation. It is reachable at once, unless its host is flapping and would be fenced again.
    fn accept_incarnation(
        &mut self,
        now: Moment,
        heartbeat: &Heartbeat,
        losses: usize,
    ) -> Option<PeerChange> {
        let incarnation = heartbeat.incarnation;
        let join_kind = match self.incarnation() {
            None => JoinKind::First,
            Some(known) if known.boot == incarnation.boot => JoinKind::DaemonRestarted,
            Some(known) => {
                self.retire_boot(known.boot);
                JoinKind::HostRestarted
            }
        };
        for link in self.links.values_mut() {
            link.accept_incarnation(incarnation);
        }
        if heartbeat.leaving {
            self.state = PeerState::Left(incarnation);
            return Some(PeerChange::Left(incarnation));
        }
        let liveness = Liveness::new(now, heartbeat);
        if join_kind != JoinKind::DaemonRestarted {
            self.restart_times.clear();
        } else if self.detect_crash_loop(now) {
            return self.enter_restarting(now, liveness);
        }
        if let PeerState::Lost { reason, .. } = self.state
            && losses > LOSSES_TOLERATED
        {
            self.state = PeerState::Lost { liveness, reason, join_kind, stable_since: now };
            return None;
        }
        Some(self.enter_reachable(liveness, join_kind))
    }

    /// Records a restart of the peer's daemon and returns whether it is crash-looping.
    fn detect_crash_loop(&mut self, now: Moment) -> bool {
        self.restart_times.push_back(now);
        self.restart_times.retain(|at| now.since(*at) < RESTARTS_WINDOW);
        self.restart_times.len() > RESTARTS_TOLERATED
    }

    fn enter_restarting(&mut self, now: Moment, liveness: Liveness) -> Option<PeerChange> {
        let (reason, join_kind) = (LostReason::Restarting, JoinKind::DaemonRestarted);
        let change = match &self.state {
            PeerState::Lost { .. } => None,
            PeerState::NeverSeen { .. } | PeerState::Reachable(_) | PeerState::Left(_) => {
                Some(self.enter_lost(now, liveness.clone(), reason))
            }
        };
        self.state = PeerState::Lost { liveness, reason, join_kind, stable_since: now };
        change
    }

    fn retire_boot(&mut self, boot: BootId) {
        if self.retired_boots.len() == RETIRED_BOOTS_MAX {
            self.retired_boots.pop_front();
        }
        self.retired_boots.push_back(boot);
    }

    fn enter_reachable(&mut self, liveness: Liveness, join_kind: JoinKind) -> PeerChange {
        let incarnation = liveness.incarnation;
        self.state = PeerState::Reachable(liveness);
        PeerChange::Reachable(incarnation, join_kind)
    }

    /// Checks the peer's timeouts.
    ///
    /// A peer's stall is tolerated once while the local main loop also stalls (`is_locally_stalled`). It is not
    /// tolerated again until the peer makes progress, because the local disk may stay slow while the peer hangs.
    pub(crate) fn check_timeouts(
        &mut self,
        now: Moment,
        options: &Options,
        is_locally_stalled: bool,
    ) -> Option<PeerChange> {
        match &mut self.state {
            PeerState::NeverSeen { since, absence_reported } => {
                let due = !*absence_reported && now.since(*since) >= options.timing().absent;
                *absence_reported |= due;
                due.then_some(PeerChange::Absent)
            }
            PeerState::Reachable(liveness) => {
                let reason = liveness.lost_reason(now, options)?;
                if is_locally_stalled
                    && !liveness.stall_timer_was_reset
                    && reason == LostReason::Stalled
                {
                    return None;
                }
                let liveness = liveness.clone();
                Some(self.enter_lost(now, liveness, reason))
            }
            PeerState::Lost { .. } | PeerState::Left(_) => None,
        }
    }

    fn enter_lost(&mut self, now: Moment, liveness: Liveness, reason: LostReason) -> PeerChange {
        let change =
            PeerChange::Lost(liveness.incarnation, now.since(liveness.last_heartbeat_at), reason);
        self.state =
            PeerState::Lost { liveness, reason, join_kind: JoinKind::Returned, stable_since: now };
        if self.loss_times.len() == LOSS_HISTORY_LEN {
            self.loss_times.pop_front();
        }
        self.loss_times.push_back(now);
        change
    }

    /// When the peer will be lost if no further heartbeat arrives.
    pub(crate) fn deadline(&self, options: &Options) -> Option<Moment> {
        match &self.state {
            PeerState::Reachable(liveness) => {
                Some(liveness.timeout_start + liveness.detection_time(options))
            }
            PeerState::NeverSeen { .. } | PeerState::Lost { .. } | PeerState::Left(_) => None,
        }
    }

    /// The time of the last heartbeat of a peer that is expected to keep sending them.
    pub(crate) fn awaiting_heartbeat_since(&self) -> Option<Moment> {
        match &self.state {
            PeerState::Reachable(liveness) => {
                (!liveness.is_reexecuting).then_some(liveness.timeout_start)
            }
            PeerState::NeverSeen { .. } | PeerState::Lost { .. } | PeerState::Left(_) => None,
        }
    }

    /// Whether no heartbeat of the peer was ever accepted.
    pub(crate) const fn is_never_seen(&self) -> bool {
        matches!(self.state, PeerState::NeverSeen { .. })
    }

    /// Whether the peer counts as reachable but its heartbeats are overdue.
    pub(crate) fn is_late(&self, now: Moment, options: &Options) -> bool {
        match &self.state {
            PeerState::Reachable(liveness) => {
                now.since(liveness.timeout_start) >= options.late_threshold()
            }
            PeerState::NeverSeen { .. } | PeerState::Lost { .. } | PeerState::Left(_) => false,
        }
    }

    /// Whether the peer is late, or so new that other nodes may not have seen it yet.
    pub(crate) fn is_late_or_new(&self, now: Moment, options: &Options) -> bool {
        let is_new = match &self.state {
            PeerState::Reachable(liveness) => {
                now.since(liveness.reachable_since) < options.late_threshold()
            }
            PeerState::NeverSeen { .. } | PeerState::Lost { .. } | PeerState::Left(_) => false,
        };
        is_new || self.is_late(now, options)
    }

    /// Extends the peer's timeouts by `pause`, during which this node was not listening.
    pub(crate) fn extend_timeouts(&mut self, now: Moment, pause: Duration) {
        if self.timeout_extensions == TIMEOUT_EXTENSIONS_MAX {
            return;
        }
        self.timeout_extensions += 1;
        for link in self.links.values_mut() {
            link.extend_timeout(now, pause);
        }
        match &mut self.state {
            PeerState::Reachable(liveness) | PeerState::Lost { liveness, .. } => {
                liveness.timeout_start = (liveness.timeout_start + pause).min(now);
                liveness.progressed_at = (liveness.progressed_at + pause).min(now);
            }
            PeerState::NeverSeen { since, .. } => *since = (*since + pause).min(now),
            PeerState::Left(_) => {}
        }
    }

    /// The peer's entry in the status table.
    pub(crate) fn status(&self, peer: NodeId, now: Moment, options: &Options) -> PeerStatus {
        let standing = match &self.state {
            PeerState::NeverSeen { .. } => PeerLiveness::NeverSeen,
            PeerState::Reachable(_) => PeerLiveness::Reachable,
            PeerState::Lost { liveness, reason, stable_since, .. }
                if now.since(liveness.timeout_start) < options.late_threshold() =>
            {
                let probation = reason.probation(self.recent_losses(now), options);
                PeerLiveness::Returning(probation.saturating_sub(now.since(*stable_since)))
            }
            PeerState::Lost { reason, .. } => PeerLiveness::Lost(*reason),
            PeerState::Left(_) => PeerLiveness::Left,
        };
        let lines = self.links.iter().map(|(&id, link)| link.status(id, now, options));
        PeerStatus {
            peer,
            standing,
            incarnation: self.incarnation(),
            has_twin: self.duplicate_boots.is_recently_active(now),
            longest_silence: match &self.state {
                PeerState::Reachable(liveness) | PeerState::Lost { liveness, .. } => {
                    Some(liveness.gaps.longest())
                }
                PeerState::NeverSeen { .. } | PeerState::Left(_) => None,
            },
            best: self.link_selector.current(),
            links: lines.collect(),
        }
    }
}
