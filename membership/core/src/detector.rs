//! The failure detector's state for one peer: reachable, lost, left or on probation.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use rota_ids::{BootId, Incarnation, LinkId, Moment, NodeId};

use crate::events::{Birth, LostReason};
use crate::limits::{
    FLAPPING_WINDOW, LOSSES_FORGIVEN, LOSSES_REMEMBERED, PAUSES_FORGIVEN_MAX, RESTARTS_TOLERATED,
    RESTARTS_WINDOW, RETIRED_BOOTS_MAX,
};
use crate::links::{Best, Link};
use crate::message::Heartbeat;
use crate::options::Options;
use crate::status::{PeerStatus, Standing};
use crate::twins::Twins;
use crate::vitals::Vitals;

/// One configured peer.
pub(crate) struct Peer {
    pub(crate) links: BTreeMap<LinkId, Link>,
    pub(crate) best: Best,
    life: Life,
    retired: VecDeque<BootId>,
    twins: Twins,
    pauses_forgiven: u32,
    /// The times of its recent losses, across incarnations.
    losses: VecDeque<Moment>,
    /// The times of its recent daemon restarts within one boot.
    restarts: VecDeque<Moment>,
}

/// The peer's state as seen from this node.
enum Life {
    Unheard {
        since: Moment,
        told: bool,
    },
    Heard(Vitals),
    /// `steady_from` is the start of its current run of regular heartbeats. `birth` is reported when it returns.
    Lost {
        vitals: Vitals,
        reason: LostReason,
        birth: Birth,
        steady_from: Moment,
    },
    Left(Incarnation),
}

/// The nodes that a peer reports as reachable, and those that it has on probation.
pub(crate) type Heard<'a> = (&'a [(NodeId, Incarnation)], &'a [(NodeId, Incarnation)]);

/// A change in a peer's state, caused by a heartbeat or a timeout.
pub(crate) enum Turn {
    Heard(Incarnation, Birth),
    Left(Incarnation),
    Lost(Incarnation, Duration, LostReason),
    Absent,
    /// Only its row of the reachability matrix has changed.
    Row,
}

impl Peer {
    pub(crate) fn new(now: Moment) -> Self {
        Self {
            links: BTreeMap::new(),
            best: Best::default(),
            life: Life::Unheard { since: now, told: false },
            retired: VecDeque::new(),
            twins: Twins::default(),
            pauses_forgiven: 0,
            losses: VecDeque::new(),
            restarts: VecDeque::new(),
        }
    }

    /// The peer's last known incarnation, in any state.
    pub(crate) const fn incarnation(&self) -> Option<Incarnation> {
        match &self.life {
            Life::Unheard { .. } => None,
            Life::Heard(vitals) | Life::Lost { vitals, .. } => Some(vitals.incarnation),
            Life::Left(incarnation) => Some(*incarnation),
        }
    }

    /// The incarnation and matrix row of a reachable peer.
    pub(crate) fn row(&self) -> Option<(Incarnation, Heard<'_>)> {
        match &self.life {
            Life::Heard(vitals) => Some((vitals.incarnation, (&vitals.hears, &vitals.wary))),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => None,
        }
    }

    /// The incarnation and matrix row of a peer on probation.
    pub(crate) fn wary_row(
        &self,
        now: Moment,
        options: &Options,
    ) -> Option<(Incarnation, Heard<'_>)> {
        let Life::Lost { vitals, .. } = &self.life else { return None };
        let incarnation = self.wary(now, options)?;
        Some((incarnation, (&vitals.hears, &vitals.wary)))
    }

    /// Resets the peer's stall timer, once, after our own main loop resumes. It may have waited for the same disk.
    pub(crate) fn count_progress_anew(&mut self, now: Moment) {
        if let Life::Heard(vitals) = &mut self.life
            && !std::mem::replace(&mut vitals.was_spared, true)
        {
            vitals.progressed_at = now;
        }
    }

    /// The peer's incarnation, if it is healthy and excluded only by its probation.
    pub(crate) fn wary(&self, now: Moment, options: &Options) -> Option<Incarnation> {
        let Life::Lost { vitals, reason, birth, steady_from } = &self.life else { return None };
        // A crash-looping daemon does no work, so it stays lost. A peer that recovered from a stall is only on
        // probation, or the last host to recover from a shared disk stall would be fenced.
        let is_for_its_record = match reason {
            LostReason::Silent => self.recent_losses(now) > LOSSES_FORGIVEN,
            LostReason::Stalled => true,
            LostReason::Restarting => false,
        };
        if !is_for_its_record {
            return None;
        }
        let is_well =
            now.since(vitals.counted_from) < options.late() && !vitals.is_stalled(now, options);
        let ordinary = match birth {
            Birth::Returned => options.timing().steady,
            Birth::First | Birth::DaemonRestarted | Birth::HostRestarted => Duration::ZERO,
        };
        (is_well && now.since(*steady_from) >= ordinary).then_some(vitals.incarnation)
    }

    /// The incarnation of a peer that is lost or on probation but still sends heartbeats.
    pub(crate) fn still_talks(&self, now: Moment, options: &Options) -> Option<Incarnation> {
        let Life::Lost { vitals, .. } = &self.life else { return None };
        (now.since(vitals.counted_from) < options.quiet()).then_some(vitals.incarnation)
    }

    /// Whether the peer is silent and counts as reachable only because the detection time is long.
    pub(crate) fn is_quiet(&self, now: Moment, options: &Options) -> bool {
        let is_long = options.quiet() < options.timing().silence;
        is_long && self.expected_since().is_some_and(|at| now.since(at) >= options.quiet())
    }

    /// Whether `incarnation` has been superseded, so that its heartbeats can only be replays.
    pub(crate) fn is_over(&self, incarnation: Incarnation) -> bool {
        let older = self
            .incarnation()
            .is_some_and(|known| known.boot == incarnation.boot && incarnation.start < known.start);
        older || self.retired.contains(&incarnation.boot)
    }

    /// Processes a heartbeat whose freshness was verified.
    pub(crate) fn hear(
        &mut self,
        now: Moment,
        heartbeat: &Heartbeat,
        options: &Options,
    ) -> Option<Turn> {
        self.pauses_forgiven = 0;
        let losses = self.recent_losses(now);
        if self.incarnation() != Some(heartbeat.incarnation) {
            if self.is_another_machine(now, heartbeat.incarnation, options) {
                return None;
            }
            return self.adopt(now, heartbeat, losses);
        }
        self.twins.hear_known(now, options);
        match &mut self.life {
            // Delayed heartbeats do not bring back a peer that has left.
            Life::Left(_) | Life::Unheard { .. } => None,
            Life::Heard(_) | Life::Lost { .. } if heartbeat.leaving => {
                self.life = Life::Left(heartbeat.incarnation);
                Some(Turn::Left(heartbeat.incarnation))
            }
            Life::Heard(vitals) => vitals.take(now, heartbeat).then_some(Turn::Row),
            Life::Lost { vitals, reason, birth, steady_from } => {
                let gap = now.since(vitals.counted_from) > options.late();
                let has_new_row = vitals.take(now, heartbeat);
                if gap || vitals.is_stalled(now, options) {
                    *steady_from = now;
                }
                if now.since(*steady_from) < reason.probation(losses, options) {
                    return has_new_row.then_some(Turn::Row);
                }
                let (vitals, birth) = (Vitals { counts_since: now, ..vitals.clone() }, *birth);
                Some(self.enter_heard(vitals, birth))
            }
        }
    }

    /// Whether this comes from a copy of the host.
    fn is_another_machine(&mut self, now: Moment, other: Incarnation, options: &Options) -> bool {
        let talks = match &self.life {
            Life::Heard(vitals) | Life::Lost { vitals, .. } => {
                now.since(vitals.counted_from) < options.timing().silence
            }
            Life::Unheard { .. } | Life::Left(_) => false,
        };
        self.incarnation().is_some_and(|known| known.boot != other.boot)
            && self.twins.refuses(now, other.boot, talks)
    }

    /// The number of losses within the flapping window.
    fn recent_losses(&self, now: Moment) -> usize {
        self.losses.iter().filter(|at| now.since(**at) < FLAPPING_WINDOW).count()
    }

    /// Accepts a new incarnation. It counts at once unless its host is flapping, since each return would end in another
    /// fencing.
    fn adopt(&mut self, now: Moment, heartbeat: &Heartbeat, losses: usize) -> Option<Turn> {
        let incarnation = heartbeat.incarnation;
        let birth = match self.incarnation() {
            None => Birth::First,
            Some(known) if known.boot == incarnation.boot => Birth::DaemonRestarted,
            Some(known) => {
                self.retire(known.boot);
                Birth::HostRestarted
            }
        };
        for link in self.links.values_mut() {
            link.believe(incarnation);
        }
        if heartbeat.leaving {
            self.life = Life::Left(incarnation);
            return Some(Turn::Left(incarnation));
        }
        let vitals = Vitals::new(now, heartbeat);
        if birth != Birth::DaemonRestarted {
            self.restarts.clear();
        } else if self.keeps_dying(now) {
            return self.enter_restarting(now, vitals);
        }
        if let Life::Lost { reason, .. } = self.life
            && losses > LOSSES_FORGIVEN
        {
            self.life = Life::Lost { vitals, reason, birth, steady_from: now };
            return None;
        }
        Some(self.enter_heard(vitals, birth))
    }

    /// Records a restart of the peer's daemon and returns whether it is crash-looping.
    fn keeps_dying(&mut self, now: Moment) -> bool {
        self.restarts.push_back(now);
        self.restarts.retain(|at| now.since(*at) < RESTARTS_WINDOW);
        self.restarts.len() > RESTARTS_TOLERATED
    }

    fn enter_restarting(&mut self, now: Moment, vitals: Vitals) -> Option<Turn> {
        let (reason, birth) = (LostReason::Restarting, Birth::DaemonRestarted);
        let turn = match &self.life {
            Life::Lost { .. } => None,
            Life::Unheard { .. } | Life::Heard(_) | Life::Left(_) => {
                Some(self.enter_lost(now, vitals.clone(), reason))
            }
        };
        self.life = Life::Lost { vitals, reason, birth, steady_from: now };
        turn
    }

    fn retire(&mut self, boot: BootId) {
        if self.retired.len() == RETIRED_BOOTS_MAX {
            self.retired.pop_front();
        }
        self.retired.push_back(boot);
    }

    fn enter_heard(&mut self, vitals: Vitals, birth: Birth) -> Turn {
        let incarnation = vitals.incarnation;
        self.life = Life::Heard(vitals);
        Turn::Heard(incarnation, birth)
    }

    /// Checks the peer's timeouts.
    ///
    /// A stall is excused once while our own main loop also stalls (`we_stall`). It is not excused again without
    /// progress, because our disk may stay slow while the peer's loop hangs.
    pub(crate) fn check(&mut self, now: Moment, options: &Options, we_stall: bool) -> Option<Turn> {
        match &mut self.life {
            Life::Unheard { since, told } => {
                let due = !*told && now.since(*since) >= options.timing().absent;
                *told |= due;
                due.then_some(Turn::Absent)
            }
            Life::Heard(vitals) => {
                let reason = vitals.verdict(now, options)?;
                if we_stall && !vitals.was_spared && reason == LostReason::Stalled {
                    return None;
                }
                let vitals = vitals.clone();
                Some(self.enter_lost(now, vitals, reason))
            }
            Life::Lost { .. } | Life::Left(_) => None,
        }
    }

    fn enter_lost(&mut self, now: Moment, vitals: Vitals, reason: LostReason) -> Turn {
        let turn = Turn::Lost(vitals.incarnation, now.since(vitals.heard_at), reason);
        self.life = Life::Lost { vitals, reason, birth: Birth::Returned, steady_from: now };
        if self.losses.len() == LOSSES_REMEMBERED {
            self.losses.pop_front();
        }
        self.losses.push_back(now);
        turn
    }

    /// When the peer will be lost if no further heartbeat arrives.
    pub(crate) fn deadline(&self, options: &Options) -> Option<Moment> {
        match &self.life {
            Life::Heard(vitals) => Some(vitals.counted_from + vitals.silence(options)),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => None,
        }
    }

    /// The time of the last heartbeat of a peer that is expected to keep sending them.
    pub(crate) fn expected_since(&self) -> Option<Moment> {
        match &self.life {
            Life::Heard(vitals) => (!vitals.back_soon).then_some(vitals.counted_from),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => None,
        }
    }

    /// Whether no heartbeat of the peer was ever accepted.
    pub(crate) const fn is_unheard(&self) -> bool {
        matches!(self.life, Life::Unheard { .. })
    }

    /// Whether the peer counts as reachable but its heartbeats are overdue.
    pub(crate) fn is_late(&self, now: Moment, options: &Options) -> bool {
        match &self.life {
            Life::Heard(vitals) => now.since(vitals.counted_from) >= options.late(),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => false,
        }
    }

    /// Whether the peer is late, or so new that other nodes may not have seen it yet.
    pub(crate) fn is_doubtful(&self, now: Moment, options: &Options) -> bool {
        let is_new = match &self.life {
            Life::Heard(vitals) => now.since(vitals.counts_since) < options.late(),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => false,
        };
        is_new || self.is_late(now, options)
    }

    /// Extends the peer's timeouts by `pause`, during which this node was not listening.
    pub(crate) fn forgive(&mut self, now: Moment, pause: Duration) {
        if self.pauses_forgiven == PAUSES_FORGIVEN_MAX {
            return;
        }
        self.pauses_forgiven += 1;
        for link in self.links.values_mut() {
            link.forgive(now, pause);
        }
        match &mut self.life {
            Life::Heard(vitals) | Life::Lost { vitals, .. } => {
                vitals.counted_from = (vitals.counted_from + pause).min(now);
                vitals.progressed_at = (vitals.progressed_at + pause).min(now);
            }
            Life::Unheard { since, .. } => *since = (*since + pause).min(now),
            Life::Left(_) => {}
        }
    }

    /// The peer's entry in the status table.
    pub(crate) fn status(&self, peer: NodeId, now: Moment, options: &Options) -> PeerStatus {
        let standing = match &self.life {
            Life::Unheard { .. } => Standing::Unheard,
            Life::Heard(_) => Standing::Heard,
            Life::Lost { vitals, reason, steady_from, .. }
                if now.since(vitals.counted_from) < options.late() =>
            {
                let probation = reason.probation(self.recent_losses(now), options);
                Standing::Returning(probation.saturating_sub(now.since(*steady_from)))
            }
            Life::Lost { reason, .. } => Standing::Lost(*reason),
            Life::Left(_) => Standing::Left,
        };
        let lines = self.links.iter().map(|(&id, link)| link.status(id, now, options));
        PeerStatus {
            peer,
            standing,
            incarnation: self.incarnation(),
            has_twin: self.twins.are_heard(now),
            longest_silence: match &self.life {
                Life::Heard(vitals) | Life::Lost { vitals, .. } => Some(vitals.gaps.longest()),
                Life::Unheard { .. } | Life::Left(_) => None,
            },
            best: self.best.current(),
            links: lines.collect(),
        }
    }
}
