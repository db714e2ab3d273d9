//! The membership state machine and its entry point.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_types::{Incarnation, LinkId, Moment, NodeId};

use crate::detector::{Peer, PeerChange};
use crate::events::{Effect, Input, PeerLinks, Report};
use crate::limits::{LEAVE_ANNOUNCEMENTS, LINKS_MAX, NODES_MAX, STARTUP_WAIT};
use crate::links::{Link, LinkState};
use crate::message::Heartbeat;
use crate::options::Options;
use crate::reachability::{Reachability, ReachabilityTracker};
use crate::status::Status;

mod local_faults;
mod matrix_updates;

/// One node's side of the heartbeat protocol.
pub struct Membership {
    local_id: NodeId,
    incarnation: Incarnation,
    options: Options,
    priorities: BTreeMap<LinkId, u8>,
    peers: BTreeMap<NodeId, Peer>,
    leave_state: LeaveState,
    is_reexecuting: bool,
    main_loop_iterations: u64,
    /// When the local main loop last made progress.
    progressed_at: Option<Moment>,
    /// The last value reported in [`Report::FencedPeerAlive`].
    lost_but_sending: BTreeMap<NodeId, Incarnation>,
    /// The last value reported in [`Report::Quiet`].
    silent_peers: BTreeSet<NodeId>,
    reachable_peers: Arc<[(NodeId, Incarnation)]>,
    probation_peers: Arc<[(NodeId, Incarnation)]>,
    reachability_version: u64,
    matrix: ReachabilityTracker,
    timer: Option<HeartbeatTimer>,
    heartbeat_rounds: u64,
    /// The end of the start-up wait for peers that have not been seen yet.
    startup_deadline: Option<Moment>,
    /// The highest sequence number that a removed link may have used.
    highest_used_seq: u64,
}

/// The progress of this node's graceful leave.
enum LeaveState {
    Active,
    Leaving { announcements_left: u32 },
    Left,
}

/// The local heartbeat timer, which exists once the peers have been configured.
struct HeartbeatTimer {
    next_heartbeat_at: Moment,
    wake_at: Moment,
    last_step_at: Moment,
}

impl Membership {
    /// Creates a node without peers, which sends nothing until [`Input::Configure`].
    pub fn new(local_id: NodeId, incarnation: Incarnation, options: Options) -> Self {
        Self {
            local_id,
            incarnation,
            options,
            priorities: BTreeMap::new(),
            peers: BTreeMap::new(),
            leave_state: LeaveState::Active,
            is_reexecuting: false,
            main_loop_iterations: 0,
            progressed_at: None,
            lost_but_sending: BTreeMap::new(),
            silent_peers: BTreeSet::new(),
            reachable_peers: Arc::from([]),
            probation_peers: Arc::from([]),
            reachability_version: 0,
            matrix: ReachabilityTracker::new(local_id, incarnation),
            timer: None,
            heartbeat_rounds: 0,
            startup_deadline: None,
            highest_used_seq: 0,
        }
    }

    /// Handles one input and appends the resulting effects.
    ///
    /// `now` must be monotonic. If it goes backwards, the elapsed time counts as zero.
    pub fn step(&mut self, now: Moment, input: Input, effects: &mut Vec<Effect>) {
        self.compensate_local_pause(now, effects);
        match input {
            Input::Configure(peers) => self.configure(now, peers, effects),
            Input::Received { from, link, heartbeat } => {
                self.receive(now, from, link, &heartbeat, effects);
            }
            Input::Woken => self.on_timer(now, effects),
            Input::Progress(rounds) => self.record_progress(now, rounds),
            Input::Leave => self.leave(now, effects),
            Input::Replaced(is_reexecuting) => {
                self.is_reexecuting = is_reexecuting;
                self.schedule_heartbeat_now(now, effects);
            }
            Input::Prefer(priorities) => self.priorities = priorities,
            Input::Retime(options) => {
                self.options = options;
                self.schedule_wakeup(now, effects);
            }
        }
    }

    /// The link to `peer` that the main loop should use. It changes only when it is lost or when
    /// another has been clearly better for a while.
    pub fn best_link(&self, peer: NodeId) -> Option<LinkId> {
        self.peers.get(&peer).and_then(|peer| peer.link_selector.current())
    }

    /// The status of all peers and links at `now`.
    pub fn status(&self, now: Moment) -> Status {
        let lines = self.peers.iter().map(|(&id, peer)| peer.status(id, now, &self.options));
        Status { peers: lines.collect() }
    }

    /// The last reported reachability matrix.
    pub const fn reachability(&self) -> &Reachability {
        self.matrix.last_reported()
    }

    fn configure(&mut self, now: Moment, peers: Vec<PeerLinks>, effects: &mut Vec<Effect>) {
        self.startup_deadline.get_or_insert(now + STARTUP_WAIT.min(self.options.timing().absent));
        let mut before = std::mem::take(&mut self.peers);
        // A peer or link that is removed and added again must not restart at sequence number 1, or the other side would
        // discard the heartbeats as old.
        let links = before.values().flat_map(|peer| peer.links.values());
        self.highest_used_seq = links.map(Link::last_seq).fold(self.highest_used_seq, u64::max);
        for PeerLinks { peer, links } in peers {
            if peer == self.local_id || self.peers.len() + 1 == NODES_MAX {
                continue;
            }
            let mut known = before.remove(&peer).unwrap_or_else(|| Peer::new(now));
            known.links.retain(|link, _| links.contains(link));
            for link in links.into_iter().filter(|link| usize::from(link.0) < LINKS_MAX) {
                known.links.entry(link).or_insert_with(|| Link::new(self.highest_used_seq));
            }
            self.peers.insert(peer, known);
        }
        self.refresh_reachability(now, effects);
        self.schedule_heartbeat_now(now, effects);
    }

    fn leave(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        match self.leave_state {
            LeaveState::Active => {
                self.leave_state = LeaveState::Leaving { announcements_left: LEAVE_ANNOUNCEMENTS };
                self.schedule_heartbeat_now(now, effects);
            }
            LeaveState::Leaving { .. } | LeaveState::Left => {}
        }
    }

    /// Requests an immediate wake-up, at which all heartbeats are sent.
    fn schedule_heartbeat_now(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        self.timer =
            Some(HeartbeatTimer { next_heartbeat_at: now, wake_at: now, last_step_at: now });
        effects.push(Effect::WakeAt(now));
    }

    fn receive(
        &mut self,
        now: Moment,
        from: NodeId,
        link_id: LinkId,
        heartbeat: &Heartbeat,
        effects: &mut Vec<Effect>,
    ) {
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let incarnation = peer.incarnation();
        if peer.is_superseded(heartbeat.incarnation) {
            return;
        }
        let Some(link) = peer.links.get_mut(&link_id) else { return };
        link.record_received(now, heartbeat, incarnation);
        let Some(echo) = link.fresh_echo(now, heartbeat, self.incarnation, &self.options) else {
            // The peer may have nothing to echo yet, so reply at once.
            return self.send_immediate_reply(now, from, link_id, effects);
        };
        self.compensate_isolation(now, from);
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let change = peer.on_heartbeat(now, heartbeat, &self.options);
        let came_up = peer.links.get_mut(&link_id).is_some_and(|link| link.mark_up(now, echo));
        if came_up {
            let state = LinkState::Up;
            effects.push(Effect::Report(Report::LinkChanged { peer: from, link: link_id, state }));
        }
        let changed = change.is_some();
        self.report_change(from, change, effects);
        if came_up {
            self.reselect_link(now, from, effects);
        }
        if changed {
            self.refresh_reachability(now, effects);
        }
        if came_up {
            // The peer needs our echo too.
            self.send_immediate_reply(now, from, link_id, effects);
        }
    }

    fn on_timer(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        self.check_timeouts(now, effects);
        self.report_peer_activity(now, effects);
        if *self.peers_on_probation(now) != *self.probation_peers {
            self.refresh_reachability(now, effects);
        }
        self.report_reachability(now, effects);
        let Some(timer) = &mut self.timer else { return };
        if now >= timer.next_heartbeat_at {
            let interval = match self.leave_state {
                LeaveState::Active => self.options.timing().interval,
                LeaveState::Leaving { .. } | LeaveState::Left => self.options.timing().interval / 2,
            };
            let next = timer.next_heartbeat_at + interval;
            // Skip missed heartbeats instead of sending them late.
            timer.next_heartbeat_at = if next > now { next } else { now + interval };
            self.send_heartbeats(now, effects);
        }
        self.schedule_wakeup(now, effects);
    }

    /// Checks the timeouts of all links and peers.
    fn check_timeouts(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        let mut changes = Vec::new();
        // While this node is isolated, declare all peers lost together.
        let silence = self.options.timing().silence;
        let waits = self.isolated_since(now).is_some_and(|since| now.since(since) < silence);
        let is_locally_stalled = self.is_locally_stalled(now);
        for (&id, peer) in &mut self.peers {
            for (&link, state) in &mut peer.links {
                if state.check_timeout(now, &self.options) {
                    let state = LinkState::Lost;
                    effects.push(Effect::Report(Report::LinkChanged { peer: id, link, state }));
                }
            }
            if waits {
                continue;
            }
            if let Some(change) = peer.check_timeouts(now, &self.options, is_locally_stalled) {
                changes.push((id, change));
            }
        }
        let changed = !changes.is_empty();
        for (id, change) in changes {
            self.report_change(id, Some(change), effects);
        }
        if changed {
            self.refresh_reachability(now, effects);
            // Send at once: the leader removes no peer that we still report as reachable.
            self.timer.iter_mut().for_each(|timer| timer.next_heartbeat_at = now);
        }
    }

    /// Sends a heartbeat to every peer, on each link where one is due.
    fn send_heartbeats(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        self.heartbeat_rounds += 1;
        match &mut self.leave_state {
            LeaveState::Active => {}
            LeaveState::Left => return,
            LeaveState::Leaving { announcements_left: 0 } => {
                self.leave_state = LeaveState::Left;
                return effects.push(Effect::Report(Report::Departed));
            }
            LeaveState::Leaving { announcements_left } => *announcements_left -= 1,
        }
        let peers: Vec<NodeId> = self.peers.keys().copied().collect();
        for &peer in &peers {
            self.send_heartbeats_to(now, peer, effects);
            self.reselect_link(now, peer, effects);
        }
    }

    /// Sends heartbeats to one peer. While the active link is healthy, healthy spare links send at half the rate to
    /// save traffic and wake-ups.
    fn send_heartbeats_to(&mut self, now: Moment, to: NodeId, effects: &mut Vec<Effect>) {
        let template = self.heartbeat_template();
        let skip_spares =
            self.heartbeat_rounds % 2 == 1 && !template.leaving && !template.back_soon;
        let Some(peer) = self.peers.get_mut(&to) else { return };
        let best = peer.link_selector.current();
        let in_use = best.and_then(|best| peer.links.get(&best));
        let skip_spares =
            skip_spares && in_use.is_some_and(|link| link.is_healthy(now, &self.options));
        for (&link, state) in &mut peer.links {
            if skip_spares && Some(link) != best && state.is_healthy(now, &self.options) {
                continue;
            }
            let (seq, echoes) = state.record_send(now);
            let heartbeat = Heartbeat { seq, echoes, ..template.clone() };
            effects.push(Effect::Send { to, link, heartbeat });
        }
    }

    /// Sends an immediate heartbeat to a peer that needs an echo.
    fn send_immediate_reply(
        &mut self,
        now: Moment,
        to: NodeId,
        link: LinkId,
        effects: &mut Vec<Effect>,
    ) {
        match self.leave_state {
            LeaveState::Active => {}
            LeaveState::Leaving { .. } | LeaveState::Left => return,
        }
        let template = self.heartbeat_template();
        let Some(state) = self.peers.get_mut(&to).and_then(|peer| peer.links.get_mut(&link)) else {
            return;
        };
        if state.allow_immediate_reply(now, &self.options) {
            let (seq, echoes) = state.record_send(now);
            let heartbeat = Heartbeat { seq, echoes, ..template };
            effects.push(Effect::Send { to, link, heartbeat });
        }
    }

    /// The heartbeat fields that are the same for all recipients.
    fn heartbeat_template(&self) -> Heartbeat {
        Heartbeat {
            incarnation: self.incarnation,
            seq: 0,
            echoes: [None, None],
            progress: self.main_loop_iterations,
            hears_version: self.reachability_version,
            reachable_peers: self.reachable_peers.clone(),
            on_probation: self.probation_peers.clone(),
            leaving: matches!(self.leave_state, LeaveState::Leaving { .. }),
            back_soon: self.is_reexecuting,
        }
    }

    fn schedule_wakeup(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        if matches!(self.leave_state, LeaveState::Left) {
            self.timer = None;
            return;
        }
        let Some(timer) = &mut self.timer else { return };
        let deadlines =
            |peer: &Peer| [peer.suspicion_deadline(&self.options), peer.deadline(&self.options)];
        let deadlines = self.peers.values().flat_map(deadlines).flatten();
        let soonest = deadlines.filter(|&at| at > now).min();
        timer.wake_at =
            soonest.map_or(timer.next_heartbeat_at, |at| at.min(timer.next_heartbeat_at));
        effects.push(Effect::WakeAt(timer.wake_at));
    }

    fn report_change(&self, peer: NodeId, change: Option<PeerChange>, effects: &mut Vec<Effect>) {
        let report = match change {
            None | Some(PeerChange::RowChanged) => return,
            Some(PeerChange::Reachable(incarnation, birth)) => {
                Report::PeerHeard { peer, incarnation, birth }
            }
            Some(PeerChange::Left(incarnation)) => Report::PeerLeft { peer, incarnation },
            Some(PeerChange::Lost(incarnation, silent_for, reason)) => {
                Report::PeerLost { peer, incarnation, silent_for, reason }
            }
            Some(PeerChange::Absent) => Report::PeerAbsent { peer },
        };
        effects.push(Effect::Report(report));
    }

    fn reselect_link(&mut self, now: Moment, id: NodeId, effects: &mut Vec<Effect>) {
        let Some(peer) = self.peers.get_mut(&id) else { return };
        if peer.link_selector.reselect(now, &peer.links, &self.priorities, &self.options) {
            let link = peer.link_selector.current();
            effects.push(Effect::Report(Report::BestLinkChanged { peer: id, link }));
        }
    }
}
