//! One peer: heard, lost, left, and when it may come back.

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
    /// When it was lost, whichever life of it: the latest times.
    losses: VecDeque<Moment>,
    /// When its daemon was restarted within one boot: the latest times.
    restarts: VecDeque<Moment>,
}

/// What we hold the peer for.
enum Life {
    Unheard {
        since: Moment,
        told: bool,
    },
    Heard(Vitals),
    /// `steady_from` is when its heartbeats began again to come without a long gap; `birth` is what
    /// its return will be.
    Lost {
        vitals: Vitals,
        reason: LostReason,
        birth: Birth,
        steady_from: Moment,
    },
    Left(Incarnation),
}

/// Whom a peer says that it hears, and whom it hears well and does not count yet.
pub(crate) type Heard<'a> = (&'a [(NodeId, Incarnation)], &'a [(NodeId, Incarnation)]);

/// What a heartbeat or the passing of time made of a peer.
pub(crate) enum Turn {
    Heard(Incarnation, Birth),
    Left(Incarnation),
    Lost(Incarnation, Duration, LostReason),
    Absent,
    /// Whom it hears has changed, nothing else.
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

    /// Which life of the peer we know, whatever became of it.
    pub(crate) const fn incarnation(&self) -> Option<Incarnation> {
        match &self.life {
            Life::Unheard { .. } => None,
            Life::Heard(vitals) | Life::Lost { vitals, .. } => Some(vitals.incarnation),
            Life::Left(incarnation) => Some(*incarnation),
        }
    }

    /// The incarnation and row of a peer that counts as heard.
    pub(crate) fn row(&self) -> Option<(Incarnation, Heard<'_>)> {
        match &self.life {
            Life::Heard(vitals) => Some((vitals.incarnation, (&vitals.hears, &vitals.wary))),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => None,
        }
    }

    /// The same of one that is heard well and does not count yet.
    pub(crate) fn wary_row(
        &self,
        now: Moment,
        options: &Options,
    ) -> Option<(Incarnation, Heard<'_>)> {
        let Life::Lost { vitals, .. } = &self.life else { return None };
        let incarnation = self.wary(now, options)?;
        Some((incarnation, (&vitals.hears, &vitals.wary)))
    }

    /// Our own main loop goes on after it stood still: whoever waited for the same disk is about to.
    pub(crate) fn count_progress_anew(&mut self, now: Moment) {
        if let Life::Heard(vitals) = &mut self.life
            && !std::mem::replace(&mut vitals.was_spared, true)
        {
            vitals.progressed_at = now;
        }
    }

    /// The life that is heard well and would count but for the record of its host.
    pub(crate) fn wary(&self, now: Moment, options: &Options) -> Option<Incarnation> {
        let Life::Lost { vitals, reason, birth, steady_from } = &self.life else { return None };
        // A daemon that keeps dying does nothing: that is no mere wariness. Who stood still and does its work again
        // is only watched for longer. (Of three hosts that had waited for one disk the last one was shot.)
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

    /// The life of a peer that is lost, or not trusted yet, and goes on talking.
    pub(crate) fn still_talks(&self, now: Moment, options: &Options) -> Option<Incarnation> {
        let Life::Lost { vitals, .. } = &self.life else { return None };
        (now.since(vitals.counted_from) < options.quiet()).then_some(vitals.incarnation)
    }

    /// Whether the peer counts as heard only because the detection time is long.
    pub(crate) fn is_quiet(&self, now: Moment, options: &Options) -> bool {
        let is_long = options.quiet() < options.timing().silence;
        is_long && self.expected_since().is_some_and(|at| now.since(at) >= options.quiet())
    }

    /// Whether `incarnation` was followed by another one and can only be a recording.
    pub(crate) fn is_over(&self, incarnation: Incarnation) -> bool {
        let older = self
            .incarnation()
            .is_some_and(|known| known.boot == incarnation.boot && incarnation.start < known.start);
        older || self.retired.contains(&incarnation.boot)
    }

    /// Takes in a proven heartbeat.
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
            // Its last words may arrive late; they do not call it back.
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

    /// How often it was lost of late.
    fn recent_losses(&self, now: Moment) -> usize {
        self.losses.iter().filter(|at| now.since(**at) < FLAPPING_WINDOW).count()
    }

    /// A life that we did not know has proven itself. It counts at once, unless its host is lost
    /// again and again: each return would end in another fencing.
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

    /// Notes a restart of the peer's daemon. Whether there were too many of late.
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

    /// Looks whether time has made a verdict due.
    ///
    /// Nobody is blamed for standing still while our own main loop does (`we_stall`), unless it has been spared for
    /// that before and has not gone on since: our disk may be slow for ever, and its loop hang.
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

    /// When the peer will be lost if nothing more is heard.
    pub(crate) fn deadline(&self, options: &Options) -> Option<Moment> {
        match &self.life {
            Life::Heard(vitals) => Some(vitals.counted_from + vitals.silence(options)),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => None,
        }
    }

    /// When a peer was heard last that should be heard all the time.
    pub(crate) fn expected_since(&self) -> Option<Moment> {
        match &self.life {
            Life::Heard(vitals) => (!vitals.back_soon).then_some(vitals.counted_from),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => None,
        }
    }

    /// Whether no life of the peer was ever heard.
    pub(crate) const fn is_unheard(&self) -> bool {
        matches!(self.life, Life::Unheard { .. })
    }

    /// Whether the peer counts as heard but may soon be lost.
    pub(crate) fn is_late(&self, now: Moment, options: &Options) -> bool {
        match &self.life {
            Life::Heard(vitals) => now.since(vitals.counted_from) >= options.late(),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => false,
        }
    }

    /// Whether it is late, or so new that others may not have heard it yet.
    pub(crate) fn is_doubtful(&self, now: Moment, options: &Options) -> bool {
        let is_new = match &self.life {
            Life::Heard(vitals) => now.since(vitals.counts_since) < options.late(),
            Life::Unheard { .. } | Life::Lost { .. } | Life::Left(_) => false,
        };
        is_new || self.is_late(now, options)
    }

    /// We ourselves were away for `pause`: what we did not listen to was no silence.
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

    /// The table lines of this peer.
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
