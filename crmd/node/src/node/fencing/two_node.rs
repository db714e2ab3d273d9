//! Lets one of two voters continue alone once its peer has left or is fenced.
//!
//! [`rota_fencing::two_node`] has the rules that make this safe.

use std::collections::{BTreeMap, BTreeSet};

use rota_fencing::lifecycle::PowerState;
use rota_fencing::roll_call::CutOff;
use rota_fencing::two_node::may_take_over;
use rota_fencing::{
    Action, AttemptId, Device, Effect as Step, Event, Mistaken, Outcome, Proof, Reply, Verdict,
    Wish,
};
use rota_ids::{Incarnation, Moment, NodeId, NodeName, Text};
use rota_replica::LogStore;
use rota_status::FencingNow;

use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now};
use crate::fencing::{Race, Split, configured, strangers};
use crate::limits::{RACE_AGAIN, RACE_AGAIN_MAX, RACE_HANDICAP, RACE_IS_LONG, RACE_LOOKS_AGAIN};
use crate::protocol::entry::Entry;
use crate::state::FenceAsked;
use crate::story::Story;
use rota_executor::order::Token;

use crate::node::Node;

/// This node's state in two-node fence races.
#[derive(Default)]
pub(in crate::node) struct Races {
    lost: Option<Lost>,
    now: Option<Race>,
    count: u64,
    /// Since when the two voters have not received each other's heartbeats in both directions.
    split_since: Option<Moment>,
    /// When this node last failed the ARP check. Its peer may have sent a power-off then.
    was_cut_off: Option<Moment>,
    /// The incarnation that this node fenced last, which the log may not have yet.
    fenced: Option<(NodeId, Incarnation)>,
    /// Devices that have powered off the wrong host, or report a running node as off.
    pub mistaken: Vec<Mistaken>,
    /// The last Raft leader that this node knew.
    pub last_leader: Option<NodeId>,
}

impl Races {
    /// Takes the result of an ARP check.
    pub fn arp_checked(&mut self, at: Moment, race: AttemptId, who: CutOff) {
        if who == CutOff::Caller {
            self.was_cut_off = Some(at);
        }
        if let Some(now) = &mut self.now {
            now.arp_checked(race, who);
        }
    }
}

/// The peer, until its fencing is confirmed.
struct Lost {
    node: NodeId,
    since: Moment,
    /// Whether the peer has to fence this node before it recovers this node's resources.
    is_safe: bool,
    /// How often all devices have failed, and when they are tried again.
    failures: u32,
    again: Moment,
    /// Their last error.
    why: Text,
}

/// How the peer's fencing can be confirmed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Means {
    /// By a fence device. This node's resources keep running meanwhile.
    Device,
    /// Only manually, because of maintenance mode. Resources keep running.
    Maintenance,
    /// Only manually, because no device can. Both nodes apply `no-quorum-policy`.
    Manual,
}

/// The state of the peer.
#[derive(Clone, Copy)]
enum Rival {
    /// It is unreachable, and may run resources.
    Lost(Incarnation, Means),
    /// It runs nothing and decides nothing.
    Gone,
}

impl<S: LogStore> Node<S> {
    /// The other voter, if there are exactly two.
    fn other_voter(&self) -> Option<NodeId> {
        let me = self.config.me;
        let members = self.replica.members();
        let are_two =
            members.voters.len() == 2 && !members.is_joint() && members.voters.contains(&me);
        members.voters.iter().copied().find(|node| *node != me).filter(|_| are_two)
    }

    /// The other voter, if this node may continue without it.
    fn rival(&self, now: Now) -> Option<(NodeId, Rival)> {
        let (me, other) = (self.config.me, self.other_voter()?);
        if !self.state.roster.contains_key(&other) && self.state.roster.contains_key(&me) {
            // It was removed, and stopped before it had lost its vote.
            return Some((other, Rival::Gone));
        }
        let was_together = may_take_over(self.state.node_state(me), self.config.life);
        let goes = self.shutdown.is_requested() || self.shutdown.is_departing();
        if !self.replica.may_vote_alone(other)
            || !was_together
            || goes
            || self.is_diverged()
            || self.state.is_witness(me)
            || self.hears_rival(other)
                && !(self.blocks_recovery(other) && self.means(now, other) == Means::Device)
        {
            return None;
        }
        let life = self.state.view.members.get(&other).copied();
        let is_over = |life: &Incarnation| {
            self.state.has_ended(other, life.boot)
                || self.neighbours.has_left(other, *life)
                || self.fencing.two_node.fenced == Some((other, *life))
        };
        match life.filter(|life| !is_over(life) && !self.state.is_witness(other)) {
            None => Some((other, Rival::Gone)),
            Some(life) => Some((other, Rival::Lost(life, self.means(now, other)))),
        }
    }

    /// How the fencing of the peer can be confirmed.
    fn means(&self, now: Now, other: NodeId) -> Means {
        if !rota_policy::fences(&self.state.cib, now.wall, &self.zone) {
            return Means::Manual;
        }
        if cib::is_maintenance_mode(&self.state.cib, now.wall, &self.zone) {
            return Means::Maintenance;
        }
        let proves = |name| self.race_devices(now, name).iter().any(|device| device.fences(name));
        if self.state.name_of(other).is_some_and(proves) { Means::Device } else { Means::Manual }
    }

    /// The devices that can decide a race. Storage and network fencing leave the peer running, and a device
    /// that has hit the wrong host is not trusted.
    pub(super) fn race_devices(&self, now: Now, target: &NodeName) -> Vec<Device> {
        let known = strangers::known(&self.state, now.wall, &self.zone);
        let is_stranger = |device: &Device| {
            let mut all = known.iter().chain(&self.fencing.two_node.mistaken);
            all.any(|one| one.target == *target && one.device == *device)
        };
        let mut devices = configured::devices(&self.state, now.wall, &self.zone);
        devices.retain(|device| !device.unfences && !is_stranger(device));
        devices
    }

    /// After repeated losses, Raft messages arrive before heartbeats count again.
    fn hears_rival(&self, other: NodeId) -> bool {
        self.neighbours.hears(other) || self.replica.hears_letters_of(other)
    }

    /// Whether this node keeps its resources without quorum, because its peer would have to fence it first.
    pub(crate) fn is_racing(&self) -> bool {
        self.fencing.two_node.lost.as_ref().is_some_and(|lost| lost.is_safe)
    }

    /// The race, for the status.
    pub(in crate::node) fn race_now(&self) -> Option<FencingNow> {
        let lost = self.fencing.two_node.lost.as_ref()?;
        let target = self.state.name_of(lost.node)?.clone();
        let phase = match lost.why.is_empty() {
            true => "no device has confirmed the power-off yet".into(),
            false => lost.why.clone(),
        };
        Some(FencingNow { target, phase, stuck: true })
    }

    /// Begins, advances or cancels the race.
    pub(in crate::node) fn advance_race(&mut self, now: Now) {
        let is_split = self.other_voter().is_some_and(|peer| !self.neighbours.is_mutual(peer));
        let since = &mut self.fencing.two_node.split_since;
        *since = is_split.then(|| since.unwrap_or(now.moment));
        match self.rival(now) {
            None => {
                self.fencing.two_node.lost = None;
                self.cancel_race(now);
            }
            Some((other, Rival::Gone)) => {
                self.fencing.two_node.lost = None;
                self.cancel_race(now);
                self.become_sole_voter(other);
            }
            Some((other, Rival::Lost(life, means))) => {
                let (since, again) = (now.moment, now.moment);
                let why = Text::default();
                let new = Lost { node: other, since, is_safe: false, failures: 0, again, why };
                let lost = self.fencing.two_node.lost.get_or_insert(new);
                lost.is_safe = means != Means::Manual;
                let (since, again) = (lost.since, lost.again);
                if now.moment.since(since) >= RACE_IS_LONG {
                    self.refuse_what_ends_with_this_boot();
                }
                if self.fencing.two_node.now.is_none() && now.moment >= again {
                    self.begin_race(now, other, life, means);
                }
                let Some(name) = self.state.name_of(other) else { return };
                let devices = self.race_devices(now, name);
                let topology = configured::topology(&self.state);
                let mut nodes = configured::executors(&self.state);
                nodes.retain(|node| node.id == self.config.me);
                let (nodes_heard, copies) = (self.heard_in_their_lives(), BTreeSet::new());
                let is_audible = nodes_heard.contains(name);
                let began = self.fencing.two_node.split_since.unwrap_or(since);
                let Some(race) = &mut self.fencing.two_node.now else { return };
                // A winner that cannot write could recover nothing.
                let is_due = !self.replica.is_disk_stalled()
                    && race.is_due(now.moment, Split { began, peer_lost: since }, is_audible);
                // A peer whose main loop hangs still sends heartbeats, which shows whether the device hit it.
                let heard = Event::Heard { nodes: nodes_heard, copies };
                let world = [Event::Devices { devices, topology }, Event::Nodes(nodes), heard];
                let mut steps = Vec::new();
                race.advance(now.moment, world, means == Means::Device && is_due, &mut steps);
                self.take_race_steps(now, steps);
            }
        }
    }

    fn begin_race(&mut self, now: Now, other: NodeId, life: Incarnation, means: Means) {
        let Some(name) = self.state.name_of(other).cloned() else { return };
        self.fencing.two_node.count += 1;
        let first = (1 << 61)
            | (u64::from(self.config.life.start.0) << 32)
            | ((self.fencing.two_node.count % (1 << 16)) << 16);
        let is_off = |asked: &FenceAsked| asked.wish == Wish::Off;
        let action = cib::property(&self.state.cib, "stonith-action", now.wall, &self.zone);
        let stays_off = self.state.power(&name) == PowerState::HeldOff
            || self.state.fence_request(&name).is_some_and(is_off)
            || matches!(action.as_deref(), Some("off" | "poweroff"));
        let whom = (self.turn(now, (other, &name)), stays_off);
        let rival = (name.clone(), life);
        let mut race = Race::new(rival, self.config.me, whom, AttemptId(first), now.moment);
        if self.fencing.two_node.was_cut_off.is_some_and(|at| now.moment.since(at) < RACE_HANDICAP)
        {
            race.arp_checked(AttemptId(first), CutOff::Caller);
        }
        let devices = self.race_devices(now, &name).into_iter().enumerate();
        for (number, device) in devices.filter(|_| means == Means::Device) {
            let Some(plug) = device.targets.plug(&name).filter(|_| device.fences(&name)) else {
                continue;
            };
            let attempt = AttemptId(first + number as u64);
            race.await_status(attempt, &device);
            let query = Step::Run {
                attempt,
                executor: self.config.me,
                timeout: device.timeouts.status,
                device: device.id,
                action: Action::Status,
                target: name.clone(),
                plug,
            };
            self.take_race_steps(now, vec![query]);
        }
        if means == Means::Device {
            self.start_arp_check(now, AttemptId(first), other);
        }
        if means == Means::Device
            && self.fencing.two_node.lost.as_ref().is_none_or(|lost| lost.why.is_empty())
        {
            let why = match self.blocks_recovery(other) {
                true => {
                    "it cannot write its Raft log, which blocks a recovery in a two-node cluster"
                }
                false => "it was lost in a two-node cluster",
            };
            self.todo.push(Effect::Tale(Story::Fencing { target: name, why: why.into() }));
        }
        self.fencing.two_node.now = Some(race);
    }

    fn cancel_race(&mut self, now: Now) {
        if let Some(mut race) = self.fencing.two_node.now.take() {
            let mut steps = Vec::new();
            race.cancel(now.moment, &mut steps);
            self.take_race_steps(now, steps);
        }
    }

    /// Passes a device's reply to the race.
    pub(in crate::node) fn race_answered(&mut self, now: Now, attempt: AttemptId, reply: &Reply) {
        let Some(race) = &mut self.fencing.two_node.now else { return };
        let mut steps = Vec::new();
        race.answered(attempt, reply.clone(), now.moment, &mut steps);
        if let (Some(reply), Some(lost)) =
            (race.devices_unreachable(), &mut self.fencing.two_node.lost)
        {
            let why = Text::from(format!("no fence device responds: {reply}"));
            let target = self.state.name_of(lost.node).filter(|_| lost.why.is_empty()).cloned();
            (lost.why, lost.again) = (why.clone(), now.moment + RACE_LOOKS_AGAIN);
            self.todo.extend(target.map(|target| Effect::Tale(Story::Stuck { target, why })));
            return self.cancel_race(now);
        }
        self.take_race_steps(now, steps);
    }

    fn take_race_steps(&mut self, now: Now, steps: Vec<Step>) {
        let reboots = self.fencing.two_node.now.as_ref().is_some_and(Race::reboots);
        let mut has_failed = false;
        for step in steps {
            match step {
                Step::Run { .. } => {
                    let token = Token {
                        term: self.replica.term(),
                        view: self.state.view.id,
                        transition: 0,
                    };
                    if let Some((me, order)) = self.device_order(now, step, token, |_| reboots) {
                        self.drive(now, me, order);
                    }
                }
                Step::Cancel { attempt, .. } => self.take_back_device(now, attempt),
                Step::Proven(verdict) => self.has_won(now, verdict),
                // Failures repeat, and would pile up without a quorum.
                Step::Note(entry) if matches!(entry.outcome, Outcome::Proven(_)) => {
                    self.proposals.submit(now, Entry::FencingNote(entry), Purpose::Plain);
                }
                Step::Exhausted { target, why, .. } => {
                    if let Some(lost) = &mut self.fencing.two_node.lost {
                        lost.why = why.clone();
                    }
                    self.todo.push(Effect::Tale(Story::Stuck { target, why }));
                    has_failed = true;
                }
                Step::Note(_) | Step::WakeAt(_) => {}
            }
        }
        if has_failed {
            let strangers: Vec<_> =
                self.fencing.two_node.now.iter().flat_map(Race::strangers).collect();
            self.fencing.two_node.mistaken.extend(strangers);
            // The next race waits for its turn again, because the devices recover for both nodes at once.
            if let Some(lost) = &mut self.fencing.two_node.lost {
                let pause = RACE_AGAIN.saturating_mul(1 << lost.failures.min(8));
                lost.again = now.moment + pause.min(RACE_AGAIN_MAX);
                lost.failures += 1;
            }
            self.cancel_race(now);
        }
    }

    /// The DC has fenced its peer. The verdict cannot be committed without the peer's vote, and a race would
    /// power the peer off again while it boots.
    pub(super) fn adopt_verdict_of_dc(&mut self, now: Now, verdict: &Verdict) {
        let Proof::PoweredOff { devices } = &verdict.proof else { return };
        let other = self.state.node_named(&verdict.target).map(|member| member.id);
        let Some(other) = other.filter(|other| self.replica.may_vote_alone(*other)) else { return };
        let trusted = self.race_devices(now, &verdict.target);
        if devices.iter().all(|proof| trusted.iter().any(|device| device.id == proof.device)) {
            self.fencing.two_node.fenced = verdict.incarnation.map(|life| (other, life));
        }
    }

    fn has_won(&mut self, now: Now, verdict: Verdict) {
        let Some(other) = self.state.node_named(&verdict.target).map(|member| member.id) else {
            return;
        };
        self.fencing.two_node.fenced = verdict.incarnation.map(|life| (other, life));
        self.proposals.submit(now, Entry::Verdict(verdict), Purpose::Plain);
        self.become_sole_voter(other);
        self.fencing.two_node.now = None;
    }

    /// An administrator confirms that the peer is off. The log has to record its loss first.
    pub(in crate::node) fn continue_without(&mut self, now: Now, target: &NodeName) {
        let Some(other) = self.state.node_named(target).map(|member| member.id) else { return };
        if self.incarnation_of_rival(other).is_none() {
            return;
        }
        let mut members = self.state.view.members.clone();
        members.remove(&other);
        let view = self.state.view.next(members, &BTreeMap::new());
        self.proposals.submit(now, Entry::View(view), Purpose::Plain);
        self.cancel_race(now);
        self.become_sole_voter(other);
    }

    /// The incarnation of the peer that this node is trying to fence.
    pub(in crate::node) fn incarnation_of_rival(&self, node: NodeId) -> Option<Incarnation> {
        let is_it = self.fencing.two_node.lost.as_ref().is_some_and(|lost| lost.node == node);
        self.state.view.members.get(&node).copied().filter(|_| is_it)
    }

    fn become_sole_voter(&mut self, other: NodeId) {
        if !self.replica.vote_alone(other) {
            return;
        }
        if let Some(without) = self.state.name_of(other).cloned() {
            self.todo.push(Effect::Tale(Story::VotesAlone { without }));
        }
    }
}
