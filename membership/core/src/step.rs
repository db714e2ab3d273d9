//! The membership state machine and its entry point.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_ids::{Incarnation, LinkId, Moment, NodeId};

use crate::detector::{Peer, Turn};
use crate::events::{Effect, Input, PeerLinks, Report};
use crate::hearing::{Hearing, Matrix};
use crate::limits::{GOODBYES, LINKS_MAX, NODES_MAX, OPENING};
use crate::links::{Link, LinkState};
use crate::message::Heartbeat;
use crate::options::Options;
use crate::status::Status;

mod own;
mod rows;

/// One node's side of the heartbeat protocol.
pub struct Membership {
    me: NodeId,
    incarnation: Incarnation,
    options: Options,
    priorities: BTreeMap<LinkId, u8>,
    peers: BTreeMap<NodeId, Peer>,
    presence: Presence,
    back_soon: bool,
    progress: u64,
    /// When the local main loop last made progress.
    progressed_at: Option<Moment>,
    /// The last value reported in [`Report::StillTalking`].
    talking: BTreeMap<NodeId, Incarnation>,
    /// The last value reported in [`Report::Quiet`].
    quiet: BTreeSet<NodeId>,
    hears: Arc<[(NodeId, Incarnation)]>,
    wary: Arc<[(NodeId, Incarnation)]>,
    hears_version: u64,
    matrix: Matrix,
    pace: Option<Pace>,
    beats: u64,
    /// The end of the start-up wait for peers that have not been seen yet.
    opening_until: Option<Moment>,
    /// The highest sequence number that a removed link may have used.
    used_seq: u64,
}

/// The progress of this node's graceful leave.
enum Presence {
    Here,
    Leaving { goodbyes_left: u32 },
    Gone,
}

/// Our own timer. Exists from the first configuration on.
struct Pace {
    beat_at: Moment,
    wake_at: Moment,
    last_step: Moment,
}

impl Membership {
    /// Creates a node without peers, which sends nothing until [`Input::Configure`].
    pub fn new(me: NodeId, incarnation: Incarnation, options: Options) -> Self {
        Self {
            me,
            incarnation,
            options,
            priorities: BTreeMap::new(),
            peers: BTreeMap::new(),
            presence: Presence::Here,
            back_soon: false,
            progress: 0,
            progressed_at: None,
            talking: BTreeMap::new(),
            quiet: BTreeSet::new(),
            hears: Arc::from([]),
            wary: Arc::from([]),
            hears_version: 0,
            matrix: Matrix::of_one(me, incarnation),
            pace: None,
            beats: 0,
            opening_until: None,
            used_seq: 0,
        }
    }

    /// Advances the machine by one input and says what must now be done.
    ///
    /// `now` must not go back; if it does, the time between counts as none.
    pub fn step(&mut self, now: Moment, input: Input, todo: &mut Vec<Effect>) {
        self.account_for_own_pause(now, todo);
        match input {
            Input::Configure(peers) => self.configure(now, peers, todo),
            Input::Received { from, link, heartbeat } => {
                self.receive(now, from, link, &heartbeat, todo);
            }
            Input::Woken => self.wake(now, todo),
            Input::Progress(rounds) => self.go_on(now, rounds),
            Input::Leave => self.leave(now, todo),
            Input::Replaced(back_soon) => {
                self.back_soon = back_soon;
                self.beat_now(now, todo);
            }
            Input::Prefer(priorities) => self.priorities = priorities,
            Input::Retime(options) => {
                self.options = options;
                self.sleep(now, todo);
            }
        }
    }

    /// The link to `peer` that the main loop should use. It changes only when it is lost or when
    /// another has been clearly better for a while.
    pub fn best_link(&self, peer: NodeId) -> Option<LinkId> {
        self.peers.get(&peer).and_then(|peer| peer.best.current())
    }

    /// All peers and links as they are at `now`.
    pub fn status(&self, now: Moment) -> Status {
        let lines = self.peers.iter().map(|(&id, peer)| peer.status(id, now, &self.options));
        Status { peers: lines.collect() }
    }

    /// The last reported reachability matrix.
    pub const fn hearing(&self) -> &Hearing {
        self.matrix.told()
    }

    fn configure(&mut self, now: Moment, peers: Vec<PeerLinks>, todo: &mut Vec<Effect>) {
        self.opening_until.get_or_insert(now + OPENING.min(self.options.timing().absent));
        let mut before = std::mem::take(&mut self.peers);
        // A peer or link that is removed and added again must not restart at sequence number 1, or the other side would
        // discard the heartbeats as old.
        let links = before.values().flat_map(|peer| peer.links.values());
        self.used_seq = links.map(Link::last_seq).fold(self.used_seq, u64::max);
        for PeerLinks { peer, links } in peers {
            if peer == self.me || self.peers.len() + 1 == NODES_MAX {
                continue;
            }
            let mut known = before.remove(&peer).unwrap_or_else(|| Peer::new(now));
            known.links.retain(|link, _| links.contains(link));
            for link in links.into_iter().filter(|link| usize::from(link.0) < LINKS_MAX) {
                known.links.entry(link).or_insert_with(|| Link::new(self.used_seq));
            }
            self.peers.insert(peer, known);
        }
        self.refresh_hearing(now, todo);
        self.beat_now(now, todo);
    }

    fn leave(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        match self.presence {
            Presence::Here => {
                self.presence = Presence::Leaving { goodbyes_left: GOODBYES };
                self.beat_now(now, todo);
            }
            Presence::Leaving { .. } | Presence::Gone => {}
        }
    }

    /// Asks for a wake-up at once, at which all heartbeats are sent.
    fn beat_now(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        self.pace = Some(Pace { beat_at: now, wake_at: now, last_step: now });
        todo.push(Effect::WakeAt(now));
    }

    fn receive(
        &mut self,
        now: Moment,
        from: NodeId,
        link_id: LinkId,
        heartbeat: &Heartbeat,
        todo: &mut Vec<Effect>,
    ) {
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let life = peer.incarnation();
        if peer.is_over(heartbeat.incarnation) {
            return;
        }
        let Some(link) = peer.links.get_mut(&link_id) else { return };
        link.note(now, heartbeat, life);
        let Some(proof) = link.proof(now, heartbeat, self.incarnation, &self.options) else {
            // The peer may have nothing to echo yet, so reply at once.
            return self.prompt(now, from, link_id, todo);
        };
        self.account_for_own_deafness(now, from);
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let turn = peer.hear(now, heartbeat, &self.options);
        let revived = peer.links.get_mut(&link_id).is_some_and(|link| link.heard(now, proof));
        if revived {
            let state = LinkState::Heard;
            todo.push(Effect::Report(Report::LinkChanged { peer: from, link: link_id, state }));
        }
        let turned = turn.is_some();
        self.tell(from, turn, todo);
        if revived {
            self.review_best_link(now, from, todo);
        }
        if turned {
            self.refresh_hearing(now, todo);
        }
        if revived {
            // The peer needs our echo too.
            self.prompt(now, from, link_id, todo);
        }
    }

    fn wake(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        self.judge(now, todo);
        self.tell_who_talks(now, todo);
        if *self.wary_of(now) != *self.wary {
            self.refresh_hearing(now, todo);
        }
        self.review_hearing(now, todo);
        let Some(pace) = &mut self.pace else { return };
        if now >= pace.beat_at {
            let interval = match self.presence {
                Presence::Here => self.options.timing().interval,
                Presence::Leaving { .. } | Presence::Gone => self.options.timing().interval / 2,
            };
            let next = pace.beat_at + interval;
            // Heartbeats that were missed are not made up for.
            pace.beat_at = if next > now { next } else { now + interval };
            self.beat(now, todo);
        }
        self.sleep(now, todo);
    }

    /// Checks the timeouts of all links and peers.
    fn judge(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        let mut turns = Vec::new();
        // While this node is isolated, declare all peers lost together.
        let silence = self.options.timing().silence;
        let waits = self.deaf_since(now).is_some_and(|since| now.since(since) < silence);
        let we_stall = self.stalls(now);
        for (&id, peer) in &mut self.peers {
            for (&link, state) in &mut peer.links {
                if state.check(now, &self.options) {
                    let state = LinkState::Lost;
                    todo.push(Effect::Report(Report::LinkChanged { peer: id, link, state }));
                }
            }
            if waits {
                continue;
            }
            if let Some(turn) = peer.check(now, &self.options, we_stall) {
                turns.push((id, turn));
            }
        }
        let turned = !turns.is_empty();
        for (id, turn) in turns {
            self.tell(id, Some(turn), todo);
        }
        if turned {
            self.refresh_hearing(now, todo);
            // Send at once: the leader removes no peer that we still report as reachable.
            self.pace.iter_mut().for_each(|pace| pace.beat_at = now);
        }
    }

    /// One heartbeat to everyone, on every link that is due.
    fn beat(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        self.beats += 1;
        match &mut self.presence {
            Presence::Here => {}
            Presence::Gone => return,
            Presence::Leaving { goodbyes_left: 0 } => {
                self.presence = Presence::Gone;
                return todo.push(Effect::Report(Report::Departed));
            }
            Presence::Leaving { goodbyes_left } => *goodbyes_left -= 1,
        }
        let peers: Vec<NodeId> = self.peers.keys().copied().collect();
        for &peer in &peers {
            self.beat_to(now, peer, todo);
            self.review_best_link(now, peer, todo);
        }
    }

    /// Sends heartbeats to one peer. While the active link is healthy, healthy spare links send at half the rate to
    /// save traffic and wake-ups.
    fn beat_to(&mut self, now: Moment, to: NodeId, todo: &mut Vec<Effect>) {
        let words = self.words();
        let spares_rest = self.beats % 2 == 1 && !words.leaving && !words.back_soon;
        let Some(peer) = self.peers.get_mut(&to) else { return };
        let best = peer.best.current();
        let in_use = best.and_then(|best| peer.links.get(&best));
        let spares_rest =
            spares_rest && in_use.is_some_and(|link| link.is_well(now, &self.options));
        for (&link, state) in &mut peer.links {
            if spares_rest && Some(link) != best && state.is_well(now, &self.options) {
                continue;
            }
            let (seq, echoes) = state.send(now);
            let heartbeat = Heartbeat { seq, echoes, ..words.clone() };
            todo.push(Effect::Send { to, link, heartbeat });
        }
    }

    /// Sends an immediate heartbeat to a peer that needs an echo.
    fn prompt(&mut self, now: Moment, to: NodeId, link: LinkId, todo: &mut Vec<Effect>) {
        match self.presence {
            Presence::Here => {}
            Presence::Leaving { .. } | Presence::Gone => return,
        }
        let words = self.words();
        let Some(state) = self.peers.get_mut(&to).and_then(|peer| peer.links.get_mut(&link)) else {
            return;
        };
        if state.may_prompt(now, &self.options) {
            let (seq, echoes) = state.send(now);
            let heartbeat = Heartbeat { seq, echoes, ..words };
            todo.push(Effect::Send { to, link, heartbeat });
        }
    }

    /// The heartbeat fields that are the same for all recipients.
    fn words(&self) -> Heartbeat {
        Heartbeat {
            incarnation: self.incarnation,
            seq: 0,
            echoes: [None, None],
            progress: self.progress,
            hears_version: self.hears_version,
            hears: self.hears.clone(),
            wary: self.wary.clone(),
            leaving: matches!(self.presence, Presence::Leaving { .. }),
            back_soon: self.back_soon,
        }
    }

    fn sleep(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        if matches!(self.presence, Presence::Gone) {
            self.pace = None;
            return;
        }
        let Some(pace) = &mut self.pace else { return };
        let deadlines = self.peers.values().filter_map(|peer| peer.deadline(&self.options));
        let soonest = deadlines.filter(|&at| at > now).min();
        pace.wake_at = soonest.map_or(pace.beat_at, |at| at.min(pace.beat_at));
        todo.push(Effect::WakeAt(pace.wake_at));
    }

    fn tell(&self, peer: NodeId, turn: Option<Turn>, todo: &mut Vec<Effect>) {
        let report = match turn {
            None | Some(Turn::Row) => return,
            Some(Turn::Heard(incarnation, birth)) => Report::PeerHeard { peer, incarnation, birth },
            Some(Turn::Left(incarnation)) => Report::PeerLeft { peer, incarnation },
            Some(Turn::Lost(incarnation, silent_for, reason)) => {
                Report::PeerLost { peer, incarnation, silent_for, reason }
            }
            Some(Turn::Absent) => Report::PeerAbsent { peer },
        };
        todo.push(Effect::Report(report));
    }

    fn review_best_link(&mut self, now: Moment, id: NodeId, todo: &mut Vec<Effect>) {
        let Some(peer) = self.peers.get_mut(&id) else { return };
        if peer.best.review(now, &peer.links, &self.priorities, &self.options) {
            let link = peer.best.current();
            todo.push(Effect::Report(Report::BestLinkChanged { peer: id, link }));
        }
    }
}
