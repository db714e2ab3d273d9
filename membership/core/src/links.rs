//! The state of each link to a peer, and the choice of the link to use.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_types::{Incarnation, LinkId, Moment};

use crate::limits::SEND_HISTORY_LEN;
use crate::message::{Echo, Heartbeat};
use crate::options::Options;
use crate::status::LinkStatus;

/// The state of one link to one peer, for both directions together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LinkState {
    /// No fresh heartbeat has ever arrived on the link.
    Untried,
    /// The link is up: heartbeats pass in both directions.
    Up,
    /// The link has been silent for at least half of its timeout.
    Late,
    /// The link works in one direction only, or has been silent for the detection time (0.4 s if that is longer).
    Lost,
}

/// One link to one peer.
pub(crate) struct Link {
    liveness: LinkLiveness,
    last_seq: u64,
    sent_at: [Moment; SEND_HISTORY_LEN],
    last_immediate_reply_at: Option<Moment>,
    last_accepted: Option<ReceivedHeartbeat>,
    last_unverified: Option<ReceivedHeartbeat>,
    inbound_loss: LossRate,
    outbound_loss_permille: u16,
    round_trip: Option<Duration>,
}

/// Whether two-way heartbeats arrive.
enum LinkLiveness {
    NeverUp,
    /// The link is up. `timeout_start` is `last_heartbeat_at` plus this node's own pauses.
    Up {
        last_heartbeat_at: Moment,
        timeout_start: Moment,
    },
    Lost {
        last_heartbeat_at: Moment,
    },
}

/// The newest heartbeat of one incarnation on this link.
#[derive(Clone, Copy)]
struct ReceivedHeartbeat {
    incarnation: Incarnation,
    seq: u64,
    received_at: Moment,
}

impl Link {
    /// A link whose next heartbeat has the number after `last_seq`.
    pub(crate) fn new(last_seq: u64) -> Self {
        Self {
            liveness: LinkLiveness::NeverUp,
            last_seq,
            sent_at: [Moment::ORIGIN; SEND_HISTORY_LEN],
            last_immediate_reply_at: None,
            last_accepted: None,
            last_unverified: None,
            inbound_loss: LossRate::default(),
            outbound_loss_permille: 0,
            round_trip: None,
        }
    }

    /// The number of the last heartbeat that was sent.
    pub(crate) const fn last_seq(&self) -> u64 {
        self.last_seq
    }

    /// The sequence number and echoes of the heartbeat that is sent `now`.
    pub(crate) fn record_send(&mut self, now: Moment) -> (u64, [Option<Echo>; 2]) {
        self.last_seq += 1;
        let slot = send_history_index(self.last_seq);
        self.sent_at[slot] = now;
        let echo = |received: ReceivedHeartbeat| Echo {
            incarnation: received.incarnation,
            seq: received.seq,
            held: now.since(received.received_at),
            loss_permille: self.inbound_loss.permille(),
        };
        (self.last_seq, [self.last_accepted.map(echo), self.last_unverified.map(echo)])
    }

    /// Whether an immediate reply is allowed. At most one is sent per interval, so that replayed packets cannot amplify
    /// traffic.
    pub(crate) fn allow_immediate_reply(&mut self, now: Moment, options: &Options) -> bool {
        let allowed = self
            .last_immediate_reply_at
            .is_none_or(|at| now.since(at) >= options.timing().interval);
        if allowed {
            self.last_immediate_reply_at = Some(now);
        }
        allowed
    }

    /// Finds the echo that proves `heartbeat` fresh: it acknowledges a heartbeat recently sent on this link by this
    /// incarnation.
    pub(crate) fn fresh_echo(
        &self,
        now: Moment,
        heartbeat: &Heartbeat,
        local_incarnation: Incarnation,
        options: &Options,
    ) -> Option<Echo> {
        let fresh = |echo: &&Echo| {
            echo.incarnation == local_incarnation
                && self.send_time(echo.seq).is_some_and(|at| now.since(at) < options.max_echo_age())
        };
        heartbeat.echoes.iter().flatten().find(fresh).copied()
    }

    fn send_time(&self, seq: u64) -> Option<Moment> {
        let remembered = seq > 0
            && seq <= self.last_seq
            && self.last_seq - seq < u64::try_from(SEND_HISTORY_LEN).unwrap_or(u64::MAX);
        remembered.then(|| self.sent_at[send_history_index(seq)])
    }

    /// Stores a heartbeat for echoing. `accepted` is the peer's accepted incarnation.
    pub(crate) fn record_received(
        &mut self,
        now: Moment,
        heartbeat: &Heartbeat,
        accepted: Option<Incarnation>,
    ) {
        let is_accepted = accepted == Some(heartbeat.incarnation);
        let received =
            if is_accepted { &mut self.last_accepted } else { &mut self.last_unverified };
        let Heartbeat { incarnation, seq, .. } = *heartbeat;
        let before = received
            .filter(|received| received.incarnation == incarnation)
            .map(|received| received.seq);
        if before.is_some_and(|before| seq <= before) {
            return;
        }
        *received = Some(ReceivedHeartbeat { incarnation, seq, received_at: now });
        if is_accepted {
            self.inbound_loss.record(before.map_or(0, |before| seq - before - 1));
        }
    }

    /// Accepts `incarnation` as the peer's current one.
    pub(crate) fn accept_incarnation(&mut self, incarnation: Incarnation) {
        self.last_accepted =
            self.last_unverified.take().filter(|received| received.incarnation == incarnation);
        self.inbound_loss = LossRate::default();
        self.outbound_loss_permille = 0;
    }

    /// Records a fresh heartbeat and returns whether the link has just come up.
    pub(crate) fn mark_up(&mut self, now: Moment, echo: Echo) -> bool {
        if let Some(sent_at) = self.send_time(echo.seq) {
            let sample = now.since(sent_at).saturating_sub(echo.held);
            // RFC 6298: the smoothed round trip takes an eighth of each sample.
            self.round_trip = Some(self.round_trip.map_or(sample, |old| old * 7 / 8 + sample / 8));
        }
        self.outbound_loss_permille = echo.loss_permille.min(1000);
        let came_up = !matches!(self.liveness, LinkLiveness::Up { .. });
        self.liveness = LinkLiveness::Up { last_heartbeat_at: now, timeout_start: now };
        came_up
    }

    /// Whether the link has just become lost.
    pub(crate) fn check_timeout(&mut self, now: Moment, options: &Options) -> bool {
        match self.liveness {
            LinkLiveness::Up { last_heartbeat_at, timeout_start }
                if now.since(timeout_start) >= options.link_timeout() =>
            {
                self.liveness = LinkLiveness::Lost { last_heartbeat_at };
                true
            }
            LinkLiveness::Up { .. } | LinkLiveness::NeverUp | LinkLiveness::Lost { .. } => false,
        }
    }

    /// Extends the link's timeout by a local pause.
    pub(crate) fn extend_timeout(&mut self, now: Moment, pause: Duration) {
        if let LinkLiveness::Up { timeout_start, .. } = &mut self.liveness {
            *timeout_start = (*timeout_start + pause).min(now);
        }
    }

    fn state(&self, now: Moment, options: &Options) -> LinkState {
        match self.liveness {
            LinkLiveness::NeverUp => LinkState::Untried,
            LinkLiveness::Lost { .. } => LinkState::Lost,
            LinkLiveness::Up { timeout_start, .. }
                if now.since(timeout_start) >= options.late_threshold() =>
            {
                LinkState::Late
            }
            LinkLiveness::Up { .. } => LinkState::Up,
        }
    }

    /// The link's entry in the status table.
    pub(crate) fn status(&self, link: LinkId, now: Moment, options: &Options) -> LinkStatus {
        LinkStatus {
            link,
            state: self.state(now, options),
            round_trip: self.round_trip,
            loss_here_permille: self.inbound_loss.permille(),
            loss_there_permille: self.outbound_loss_permille,
            silent_for: match self.liveness {
                LinkLiveness::NeverUp => None,
                LinkLiveness::Up { last_heartbeat_at, .. }
                | LinkLiveness::Lost { last_heartbeat_at } => Some(now.since(last_heartbeat_at)),
            },
        }
    }

    /// Whether heartbeats go both ways, in time, and none is lost.
    pub(crate) fn is_healthy(&self, now: Moment, options: &Options) -> bool {
        self.loss_penalty(now, options) == Some(0)
    }

    /// The link's penalty: the loss rate of both directions in thousandths, plus 1000 if it is late; `None` if it is
    /// unusable.
    fn loss_penalty(&self, now: Moment, options: &Options) -> Option<u32> {
        let lost = u32::from(self.inbound_loss.permille()) + u32::from(self.outbound_loss_permille);
        match self.state(now, options) {
            LinkState::Untried | LinkState::Lost => None,
            LinkState::Late => Some(lost + 1000),
            LinkState::Up => Some(lost),
        }
    }
}

/// The index in `sent_at` that holds the send time of heartbeat `seq`.
fn send_history_index(seq: u64) -> usize {
    usize::try_from(seq % SEND_HISTORY_LEN as u64).unwrap_or_default()
}

/// A moving average of heartbeat loss. Each sample weighs 1/32, which covers about a second.
#[derive(Default)]
struct LossRate {
    millionths: u32,
}

impl LossRate {
    const SMOOTHING_DIVISOR: u32 = 32;
    const TOTAL_LOSS: u32 = 1_000_000;

    /// Records `missed` lost heartbeats followed by a received one.
    fn record(&mut self, missed: u64) {
        for _ in 0..missed.min(SEND_HISTORY_LEN as u64) {
            self.millionths += (Self::TOTAL_LOSS - self.millionths) / Self::SMOOTHING_DIVISOR;
        }
        self.millionths -= self.millionths / Self::SMOOTHING_DIVISOR;
    }

    fn permille(&self) -> u16 {
        u16::try_from(self.millionths / 1000).unwrap_or(1000)
    }
}

/// Selects the active link to a peer, and tracks how long another link has been better.
#[derive(Default)]
pub(crate) struct LinkSelector {
    current: Option<LinkId>,
    better_link_since: Option<(LinkId, Moment)>,
}

impl LinkSelector {
    /// How much lower another link's loss rate must be to replace the active link, in thousandths over both directions.
    const SWITCH_MARGIN_PERMILLE: u32 = 50;

    /// A link within this much loss of the best counts as equally good. It is well below [`Self::SWITCH_MARGIN_PERMILLE`], or the
    /// choice would oscillate.
    const TIE_MARGIN_PERMILLE: u32 = 10;

    pub(crate) const fn current(&self) -> Option<LinkId> {
        self.current
    }

    /// Reselects the link and returns whether it changed.
    ///
    /// A lost link is replaced at once. A usable one is replaced only by a link that has been clearly better, or
    /// equally good and preferred, for the duration `Timing::steady`.
    pub(crate) fn reselect(
        &mut self,
        now: Moment,
        links: &BTreeMap<LinkId, Link>,
        priorities: &BTreeMap<LinkId, u8>,
        options: &Options,
    ) -> bool {
        let priority = |id: LinkId| priorities.get(&id).copied().unwrap_or_default();
        let penalty_of = |link: &Link| link.loss_penalty(now, options);
        let usable =
            links.iter().filter_map(|(&id, link)| penalty_of(link).map(|penalty| (penalty, id)));
        let least = usable.clone().map(|(penalty, _)| penalty).min().unwrap_or_default();
        let good = usable.filter(|(penalty, _)| *penalty <= least + Self::TIE_MARGIN_PERMILLE);
        let best = good.min_by_key(|&(penalty, id)| (std::cmp::Reverse(priority(id)), penalty, id));
        let current = self.current.and_then(|id| Some((links.get(&id).and_then(penalty_of)?, id)));
        let next = match (current, best) {
            (None, best) => best.map(|(_, id)| id),
            (Some((penalty, used)), Some((_, id)))
                if least + Self::SWITCH_MARGIN_PERMILLE < penalty
                    || priority(id) > priority(used) =>
            {
                self.switch_if_stable(now, id, options)
            }
            (Some(_), Some(_) | None) => {
                self.better_link_since = None;
                self.current
            }
        };
        let changed = next != self.current;
        if changed {
            self.better_link_since = None;
        }
        self.current = next;
        changed
    }

    fn switch_if_stable(&mut self, now: Moment, id: LinkId, options: &Options) -> Option<LinkId> {
        let since = match self.better_link_since {
            Some((challenger, since)) if challenger == id => since,
            Some(_) | None => now,
        };
        self.better_link_since = Some((id, since));
        if now.since(since) >= options.timing().steady { Some(id) } else { self.current }
    }
}
