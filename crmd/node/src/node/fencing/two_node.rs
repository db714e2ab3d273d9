//! Of two that vote, the one that is left goes on alone.
//!
//! It may when nothing can have been agreed on without it: it has been together with the other one in this
//! life, and that one has ended, as a device has proven, or as its goodbye said. After a boot it has to meet
//! the other one first: that one may have gone on alone meanwhile.

use std::collections::{BTreeMap, BTreeSet};

use rota_fencing::roll_call::CutOff;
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
use crate::fencing::{Race, configured, strangers};
use crate::limits::{RACE_AGAIN, RACE_AGAIN_MAX, RACE_HANDICAP, RACE_IS_LONG, RACE_LOOKS_AGAIN};
use crate::protocol::entry::Entry;
use crate::state::FenceAsked;
use crate::story::Story;
use rota_executor::order::Token;

use crate::node::Node;

/// What a node remembers of races.
#[derive(Default)]
pub(in crate::node) struct Races {
    lost: Option<Lost>,
    now: Option<Race>,
    count: u64,
    /// When a roll call showed last that this node was cut off: a device may have been told to switch it off then.
    was_cut_off: Option<Moment>,
    /// Whose end was proven last: nobody is shot twice for the same life.
    over: Option<(NodeId, Incarnation)>,
    /// Devices that have switched another host in a race, or show a node off that is heard: the log may not know it.
    pub mistaken: Vec<Mistaken>,
    /// Who led last, as far as this node has heard.
    pub led_last: Option<NodeId>,
}

impl Races {
    /// A roll call has shown who is cut off.
    pub fn roll_called(&mut self, at: Moment, race: AttemptId, who: CutOff) {
        if who == CutOff::Caller {
            self.was_cut_off = Some(at);
        }
        if let Some(now) = &mut self.now {
            now.roll_called(race, who);
        }
    }
}

/// The other one of two, as long as it is to be proven off.
struct Lost {
    node: NodeId,
    since: Moment,
    /// Whether nobody takes over what runs here before this node is proven off.
    is_safe: bool,
    /// How often no device could do it, and when they are asked again.
    failures: u32,
    again: Moment,
    /// What the devices said then.
    why: Text,
}

/// How the end of the other one of two can be proven.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Means {
    /// By fence devices. What runs here goes on meanwhile: nobody takes it over unless this node is proven off.
    Device,
    /// By somebody who vouches for it; in maintenance nobody is shot, and nothing is stopped.
    Patience,
    /// The same where no device can prove it. Then each is a minority like any other, and stops its services.
    Word,
}

/// How the other one of two is.
#[derive(Clone, Copy)]
enum Rival {
    /// Nobody hears it, and what it ran may still run.
    Lost(Incarnation, Means),
    /// It runs nothing and decides nothing.
    Gone,
}

impl<S: LogStore> Node<S> {
    /// The other one of two that vote, when this node may go on without it.
    fn rival(&self, now: Now) -> Option<(NodeId, Rival)> {
        let me = self.config.me;
        let members = self.replica.members();
        let are_two =
            members.voters.len() == 2 && !members.is_joint() && members.voters.contains(&me);
        let other = members.voters.iter().copied().find(|node| *node != me).filter(|_| are_two)?;
        if !self.state.roster.contains_key(&other) && self.state.roster.contains_key(&me) {
            // It was taken out, and went before its vote did.
            return Some((other, Rival::Gone));
        }
        let was_together = self.state.is_member(me, self.config.life);
        let goes = self.shutdown.is_requested() || self.shutdown.is_departing();
        if !self.replica.may_vote_alone(other)
            || !was_together
            || goes
            || self.is_diverged()
            || self.state.is_witness(me)
            || self.hears_rival(other)
        {
            return None;
        }
        let life = self.state.view.members.get(&other).copied();
        let is_over = |life: &Incarnation| {
            self.state.ended.get(&other).is_some_and(|ended| ended.boot == life.boot)
                || self.neighbours.has_left(other, *life)
                || self.fencing.two_node.over == Some((other, *life))
        };
        match life.filter(|life| !is_over(life) && !self.state.is_witness(other)) {
            None => Some((other, Rival::Gone)),
            Some(life) => Some((other, Rival::Lost(life, self.means(now, other)))),
        }
    }

    /// What may be done about the other one of two.
    fn means(&self, now: Now, other: NodeId) -> Means {
        if !rota_policy::fences(&self.state.cib, now.wall, &self.zone) {
            return Means::Word;
        }
        if cib::is_maintenance_mode(&self.state.cib, now.wall, &self.zone) {
            return Means::Patience;
        }
        let proves = |name| self.race_devices(now, name).iter().any(|device| device.fences(name));
        if self.state.name_of(other).is_some_and(proves) { Means::Device } else { Means::Word }
    }

    /// The devices whose word ends a race for a node: who is only shut out of its disks or its network lives on
    /// and holds what it has, and some devices have switched another host before.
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

    /// Letters arrive before heartbeats count again from one that was lost repeatedly.
    fn hears_rival(&self, other: NodeId) -> bool {
        self.neighbours.hears(other) || self.replica.hears_letters_of(other)
    }

    /// Whether what runs here goes on though there is no majority, since the other one of two is to be proven off.
    pub(in crate::node) fn is_racing(&self) -> bool {
        self.fencing.two_node.lost.as_ref().is_some_and(|lost| lost.is_safe)
    }

    /// The other one of two that is to be proven off, for people.
    pub(in crate::node) fn race_now(&self) -> Option<FencingNow> {
        let lost = self.fencing.two_node.lost.as_ref()?;
        let target = self.state.name_of(lost.node)?.clone();
        let phase = match lost.why.is_empty() {
            true => "no device has proven it off yet".into(),
            false => lost.why.clone(),
        };
        Some(FencingNow { target, phase, stuck: true })
    }

    /// Begins a race, goes on with it, or calls it off.
    pub(in crate::node) fn go_on_with_race(&mut self, now: Now) {
        match self.rival(now) {
            None => {
                self.fencing.two_node.lost = None;
                self.call_off_race(now);
            }
            Some((other, Rival::Gone)) => {
                self.fencing.two_node.lost = None;
                self.call_off_race(now);
                self.go_on_alone(other);
            }
            Some((other, Rival::Lost(life, means))) => {
                let (since, again) = (now.moment, now.moment);
                let why = Text::default();
                let new = Lost { node: other, since, is_safe: false, failures: 0, again, why };
                let lost = self.fencing.two_node.lost.get_or_insert(new);
                lost.is_safe = means != Means::Word;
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
                let Some(race) = &mut self.fencing.two_node.now else { return };
                // One whose main loop stands still goes on talking, and is shot: the device is to be the right one.
                let heard = Event::Heard { nodes: nodes_heard, copies };
                let world = [Event::Devices { devices, topology }, Event::Nodes(nodes), heard];
                let mut steps = Vec::new();
                race.go_on(now.moment, world, (means == Means::Device, is_audible), &mut steps);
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
        let stays_off = self.state.left_off.contains(&name)
            || self.state.fence_asked.get(&name).is_some_and(is_off)
            || matches!(action.as_deref(), Some("off" | "poweroff"));
        let whom = (self.waits_for(now, &name), stays_off);
        let rival = (name.clone(), life);
        let mut race = Race::new(rival, self.config.me, whom, AttemptId(first), now.moment);
        if self.fencing.two_node.was_cut_off.is_some_and(|at| now.moment.since(at) < RACE_HANDICAP)
        {
            race.roll_called(AttemptId(first), CutOff::Caller);
        }
        let looking = self.race_devices(now, &name).into_iter().enumerate();
        for (number, device) in looking.filter(|_| means == Means::Device) {
            let Some(plug) = device.targets.plug(&name).filter(|_| device.fences(&name)) else {
                continue;
            };
            let attempt = AttemptId(first + number as u64);
            race.looks(attempt, &device);
            let look = Step::Run {
                attempt,
                executor: self.config.me,
                timeout: device.timeouts.status,
                device: device.id,
                action: Action::Status,
                target: name.clone(),
                plug,
            };
            self.take_race_steps(now, vec![look]);
        }
        if means == Means::Device {
            self.call_the_roll(now, AttemptId(first), other);
        }
        if means == Means::Device
            && self.fencing.two_node.lost.as_ref().is_none_or(|lost| lost.why.is_empty())
        {
            let why = "it is lost, and one of two goes on alone when the other one is off";
            self.todo.push(Effect::Tale(Story::Fencing { target: name, why: why.into() }));
        }
        self.fencing.two_node.now = Some(race);
    }

    fn call_off_race(&mut self, now: Now) {
        if let Some(mut race) = self.fencing.two_node.now.take() {
            let mut steps = Vec::new();
            race.call_off(now.moment, &mut steps);
            self.take_race_steps(now, steps);
        }
    }

    /// A device has answered; whether that was for the race.
    pub(in crate::node) fn race_answered(&mut self, now: Now, attempt: AttemptId, reply: &Reply) {
        let Some(race) = &mut self.fencing.two_node.now else { return };
        let mut steps = Vec::new();
        race.answered(attempt, reply.clone(), now.moment, &mut steps);
        if let (Some(reply), Some(lost)) = (race.reaches_nobody(), &mut self.fencing.two_node.lost)
        {
            let why = Text::from(format!("no fence device answers: {reply}"));
            let target = self.state.name_of(lost.node).filter(|_| lost.why.is_empty()).cloned();
            (lost.why, lost.again) = (why.clone(), now.moment + RACE_LOOKS_AGAIN);
            self.todo.extend(target.map(|target| Effect::Tale(Story::Stuck { target, why })));
            return self.call_off_race(now);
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
                // Of what failed there would be more each minute.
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
            // Then from the start, with all its waiting: when what had failed works again it does so for both.
            if let Some(lost) = &mut self.fencing.two_node.lost {
                let pause = RACE_AGAIN.saturating_mul(1 << lost.failures.min(8));
                lost.again = now.moment + pause.min(RACE_AGAIN_MAX);
                lost.failures += 1;
            }
            self.call_off_race(now);
        }
    }

    /// The DC of two has had the other one switched off. The log cannot take that proof without its vote, and it was
    /// switched off once more for being lost, in the middle of its boot.
    pub(super) fn spare_a_race(&mut self, now: Now, verdict: &Verdict) {
        let Proof::PoweredOff { devices } = &verdict.proof else { return };
        let other = self.state.node_named(&verdict.target).map(|member| member.id);
        let Some(other) = other.filter(|other| self.replica.may_vote_alone(*other)) else { return };
        let trusted = self.race_devices(now, &verdict.target);
        if devices.iter().all(|proof| trusted.iter().any(|device| device.id == proof.device)) {
            self.fencing.two_node.over = verdict.incarnation.map(|life| (other, life));
        }
    }

    fn has_won(&mut self, now: Now, verdict: Verdict) {
        let Some(other) = self.state.node_named(&verdict.target).map(|member| member.id) else {
            return;
        };
        self.fencing.two_node.over = verdict.incarnation.map(|life| (other, life));
        self.proposals.submit(now, Entry::Verdict(verdict), Purpose::Plain);
        self.go_on_alone(other);
        self.fencing.two_node.now = None;
    }

    /// An administrator vouches that the other one of two is off: the log has to know that it is lost before.
    pub(in crate::node) fn is_vouched_for(&mut self, now: Now, target: &NodeName) {
        let Some(other) = self.state.node_named(target).map(|member| member.id) else { return };
        if self.life_of_rival(other).is_none() {
            return;
        }
        let mut members = self.state.view.members.clone();
        members.remove(&other);
        let view = self.state.view.next(members, &BTreeMap::new());
        self.proposals.submit(now, Entry::View(view), Purpose::Plain);
        self.call_off_race(now);
        self.go_on_alone(other);
    }

    /// The life of the other one of two that this node tries to prove off.
    pub(in crate::node) fn life_of_rival(&self, node: NodeId) -> Option<Incarnation> {
        let is_it = self.fencing.two_node.lost.as_ref().is_some_and(|lost| lost.node == node);
        self.state.view.members.get(&node).copied().filter(|_| is_it)
    }

    fn go_on_alone(&mut self, other: NodeId) {
        if !self.replica.vote_alone(other) {
            return;
        }
        if let Some(without) = self.state.name_of(other).cloned() {
            self.todo.push(Effect::Tale(Story::VotesAlone { without }));
        }
    }
}
