//! Executes a node's effects in the simulation, as the daemon does with sockets, processes and files.

use std::collections::BTreeSet;

use rota_ids::{BootId, Incarnation, LinkId, NodeId, StartId};
use rota_membership::{
    Effect as MemberEffect, Heartbeat, Input as MemberInput, Membership, Options, PeerLinks,
    Report, Timing,
};
use rota_node::entry::Entry;
use rota_node::message::Message;
use rota_node::state::ClusterState;
use rota_node::{Config, Effect, Event, Node, Now, RunId};
use rota_replica::limits::TICK_MS;
use rota_replica::{LogStore, Replica};

use crate::agents::RunState;
use crate::bugs::Bug;
use crate::clock::{self, MS, SECOND, Time};
use crate::host::Daemon;
use crate::world::{Letter, What, World};

mod cards;
mod consistency;
mod keys;
mod runs;
pub mod watchdog;

/// As the daemon's: how long a member is waited for after a cold start.
const COLD_START_PATIENCE: std::time::Duration = std::time::Duration::from_secs(20);

/// The heartbeat options for this detection time.
fn options(lost_after: Option<std::time::Duration>) -> Options {
    let usual = Timing { absent: COLD_START_PATIENCE, ..Timing::default() };
    Options::new(usual.lost_after(lost_after.unwrap_or(usual.silence))).unwrap_or_default()
}

impl World {
    pub(crate) fn local_now(&self, place: usize) -> Now {
        self.local_time(place, 0)
    }

    /// What the clocks of a host will show after a while.
    fn local_time(&self, place: usize, later: Time) -> Now {
        let host = &self.hosts[place];
        let wall = clock::wall(self.wall_time() + later, host.run.services.wall_is_fast);
        Now { moment: host.clock.local(self.now + later), wall }
    }

    pub(crate) fn is_life(&self, place: usize, serial: u64) -> bool {
        self.hosts[place].daemon.as_ref().is_some_and(|daemon| daemon.serial == serial)
    }

    /// Starts the daemon of a host that is on and belongs to the cluster.
    pub fn start_daemon(&mut self, place: usize) {
        let host = &mut self.hosts[place];
        let Some(boot) = host.boot else { return };
        if host.daemon.is_some() || !host.disk.provisioned || host.booting {
            return;
        }
        host.run.starts += 1;
        host.run.services.lacking = self.setup.lacking_on(place);
        host.departed = false;
        let is_emptied = host.run.memory.is_none() && host.run.starts > 1;
        let life = Incarnation { boot, start: StartId(host.run.starts) };
        let life = if self.has(Bug::TakesForBoot) && is_emptied {
            Incarnation { boot: BootId(boot.0 ^ (self.rng.any() >> 16)), ..life }
        } else {
            life
        };
        let opens_for = self.opens_for();
        let now = self.local_time(place, opens_for);
        let serial = self.next_serial();
        match self.open_replica(place, life) {
            Ok(replica) => {
                let host = &self.hosts[place];
                let config = Config {
                    me: host.id,
                    name: host.name.clone(),
                    life,
                    memory: host.run.memory.clone(),
                    cluster: "sim".into(),
                };
                let daemon = Daemon {
                    serial,
                    life,
                    node: Node::new(config, replica, now),
                    membership: Membership::new(host.id, life, options(None)),
                    progress: 0,
                    member_wake: 0,
                    node_wake: None,
                    crash_after: None,
                    inbox: std::collections::VecDeque::new(),
                    round_due: false,
                    links: std::collections::BTreeMap::new(),
                    checked: 0,
                };
                self.tell(format!("* daemon of {} starts, life {life}", self.name(place)));
                self.inherits_debts(place, serial);
                let level = self.hosts[place].level;
                let daemon = self.hosts[place].daemon.insert(daemon);
                daemon.node.set_level(level);
                self.configure_heartbeats(place);
                self.adopt_runs(place, now);
                self.later(0, What::Tick(place, serial));
                if opens_for > 0 {
                    self.hang(place, opens_for);
                }
            }
            Err(error) => self
                .violated(format!("the log of {} does not open: {error}", self.hosts[place].name)),
        }
    }

    fn open_replica(
        &mut self,
        place: usize,
        life: Incarnation,
    ) -> Result<Replica<crate::disk::SimDisk>, rota_replica::Error> {
        let mut config = rota_replica::Config::new(self.hosts[place].id);
        if let Some(short) = self.setup.short_logs {
            (config.compact_entries, config.keep_entries) = short;
        }
        let log = self.hosts[place].disk.log.clone();
        log.reopen();
        if self.has(Bug::ForgetsVote) {
            log.forget_vote();
        }
        let disk = &mut self.hosts[place].disk;
        if place != 0 || disk.founded || log.bounds().last != 0 {
            return Replica::open(config, log);
        }
        disk.founded = true;
        let member = self.member(place);
        let entry = Entry::Found { cluster: "sim".into(), member, life };
        let state =
            ClusterState::founded_at_level(&entry, clock::wall(self.now, 0), self.lowest_level());
        let bytes = state.encode().unwrap_or_default();
        Replica::bootstrap(config, log, bytes)
    }

    /// Delivers the results that an earlier daemon left. Running agents deliver theirs later.
    fn adopt_runs(&mut self, place: usize, now: Now) {
        let host = &mut self.hosts[place];
        let Some(daemon) = &mut host.daemon else { return };
        let serial = daemon.serial;
        let known: BTreeSet<RunId> = host.run.services.runs.keys().copied().collect();
        daemon.node.resume(now, &known);
        let mut said = Vec::new();
        for (id, run) in &host.run.services.runs {
            if let RunState::Ended(outcome) = &run.state {
                said.push((*id, outcome.clone()));
            }
        }
        for (run, outcome) in said {
            self.later(0, What::AgentSaid(place, serial, run, outcome));
        }
    }

    /// Ends the daemon. Its files remain.
    pub fn daemon_gone(&mut self, place: usize) {
        self.client.forget(place);
        self.close_watchdog(place);
        self.hosts[place].daemon = None;
        self.nobody_answers(place);
        self.hosts[place].deferred_loop.clear();
        self.hosts[place].hung_until = 0;
    }

    /// The daemon crashes; its supervisor starts it again after a while. Agents go on, but some
    /// die with it.
    pub fn crash(&mut self, place: usize, again_after: Time) {
        let Some(boot) = self.hosts[place].boot else { return };
        if self.hosts[place].daemon.is_none() {
            return;
        }
        self.tell(format!("* daemon of {} dies", self.name(place)));
        self.fell(place);
        self.daemon_gone(place);
        let runs: Vec<RunId> = self.hosts[place].run.services.runs.keys().copied().collect();
        for run in runs {
            if self.rng.chance(100) {
                if let Some(lost) = self.hosts[place].run.services.runs.get(&run) {
                    let resource = lost.op.resource.clone();
                    self.harmed(place, &resource);
                }
                let now = self.now;
                let begun = self.hosts[place].run.services.lose(&mut self.rng, now, run);
                self.agent_begun(place, begun);
            }
        }
        self.later(again_after, What::Start(place, boot));
    }

    fn configure_heartbeats(&mut self, place: usize) {
        let me = self.hosts[place].id;
        let links = (0..self.setup.links).filter_map(|link| u8::try_from(link).ok()).map(LinkId);
        let peers = self.hosts[place]
            .disk
            .roster
            .iter()
            .filter(|member| member.id != me)
            .map(|member| PeerLinks { peer: member.id, links: links.clone().collect() })
            .collect();
        self.member_step(place, MemberInput::Configure(peers));
    }

    fn member_step(&mut self, place: usize, input: MemberInput) {
        let moment = self.local_now(place).moment;
        let Some(daemon) = &mut self.hosts[place].daemon else { return };
        let serial = daemon.serial;
        let mut todo = Vec::new();
        daemon.membership.step(moment, input, &mut todo);
        for effect in todo {
            match effect {
                MemberEffect::Send { to, link, heartbeat } => {
                    self.send_heartbeat(place, to, link, heartbeat);
                }
                MemberEffect::WakeAt(at) => {
                    let when = self.hosts[place].clock.when(at).max(self.now);
                    let Some(daemon) = &mut self.hosts[place].daemon else { return };
                    daemon.member_wake += 1;
                    let wish = daemon.member_wake;
                    self.later(when - self.now, What::MemberWake(place, serial, wish));
                }
                MemberEffect::Report(report) => {
                    self.later(0, What::Report(place, serial, Box::new(report)));
                }
            }
        }
    }

    fn send_heartbeat(&mut self, from: usize, to: NodeId, link: LinkId, heartbeat: Heartbeat) {
        let Some(to) = self.place_of(to) else { return };
        self.net.sent.datagrams += 1;
        let Some(travels) = self.net.datagram(&mut self.rng, usize::from(link.0), from, to) else {
            return;
        };
        self.later(travels, What::Heartbeat(to, from, link, Box::new(heartbeat)));
    }

    pub(crate) fn heartbeat_arrives(
        &mut self,
        to: usize,
        from: usize,
        link: LinkId,
        heartbeat: Heartbeat,
    ) {
        if !self.understands(to, from) {
            return;
        }
        self.heard_something(to);
        let from = self.hosts[from].id;
        self.member_step(to, MemberInput::Received { from, link, heartbeat });
    }

    pub(crate) fn member_wake(&mut self, place: usize, serial: u64, wish: u64) {
        let Some(daemon) = &self.hosts[place].daemon else { return };
        if daemon.serial != serial || daemon.member_wake != wish {
            return;
        }
        let progress = daemon.progress;
        self.member_step(place, MemberInput::Progress(progress));
        self.member_step(place, MemberInput::Woken);
    }

    pub(crate) fn report(&mut self, place: usize, serial: u64, report: Report) {
        if !self.is_life(place, serial) {
            return;
        }
        match &report {
            Report::BestLinkChanged { peer, link: Some(link) } => {
                if let Some(daemon) = &mut self.hosts[place].daemon {
                    daemon.links.insert(*peer, usize::from(link.0));
                }
            }
            Report::HearingChanged(_) | Report::LinkChanged { .. } | Report::StillTalking(_) => {}
            Report::BestLinkChanged { .. } => {}
            other => {
                let line = format!("{}: {other:?}", self.name(place));
                self.tell(line);
            }
        }
        let departed = report == Report::Departed;
        self.event(place, Event::Membership(report));
        if departed && self.is_life(place, serial) {
            self.tell(format!("* daemon of {} has left", self.name(place)));
            self.daemon_gone(place);
            self.hosts[place].departed = true;
        }
    }

    pub(crate) fn unreachable(&mut self, place: usize, serial: u64, peer: NodeId) {
        if self.is_life(place, serial) {
            self.event(place, Event::Unreachable(peer));
        }
    }

    pub(crate) fn tick(&mut self, place: usize, serial: u64) {
        if !self.is_life(place, serial) {
            return;
        }
        self.later(TICK_MS * MS, What::Tick(place, serial));
        self.event(place, Event::Tick);
    }

    pub(crate) fn crashes_now(&mut self, place: usize) -> bool {
        let Some(left) =
            self.hosts[place].daemon.as_mut().and_then(|daemon| daemon.crash_after.as_mut())
        else {
            return false;
        };
        *left = left.saturating_sub(1);
        *left == 0
    }

    /// The disk failed under the node: the host loses its power in the middle of a write.
    pub(crate) fn node_failed(&mut self, place: usize, error: &rota_node::Error) {
        let root = format!("{error:?}");
        if root.contains("simulated crash") {
            self.power_off(place);
            let dark = self.rng.between(SECOND, 20 * SECOND);
            self.later(dark, What::Undo(crate::chaos::Undo::PowerOn(place)));
        } else {
            self.violated(format!("{} cannot go on: {root}", self.hosts[place].name));
        }
    }

    pub(crate) fn wake_later(&mut self, place: usize, serial: u64) {
        let clock = self.hosts[place].clock;
        let Some(daemon) = &mut self.hosts[place].daemon else { return };
        let Some(wanted) = daemon.node.next_wake() else { return };
        let when = clock.when(wanted).max(self.now + MS);
        if daemon.node_wake.is_none_or(|known| known > when) {
            daemon.node_wake = Some(when);
            self.later(when - self.now, What::NodeWake(place, serial));
        }
    }

    pub(crate) fn carry_out(&mut self, place: usize, serial: u64, effect: Effect) {
        match effect {
            Effect::Raft { to, message } => self.send_letter(place, to, &Letter::Raft(message)),
            Effect::Peer { to, message } => {
                if let Ok(bytes) = message.encode() {
                    self.send_letter(place, to, &Letter::Peer(bytes));
                }
            }
            Effect::RunAgent { run, op } => self.run_agent(place, serial, run, *op),
            Effect::CancelAgent(run) => self.cancel_agent(place, serial, run),
            Effect::ForgetRun(run) => {
                if !self.keeps_run(place, run) {
                    self.hosts[place].run.services.runs.remove(&run);
                }
            }
            Effect::Remote { stream, message } => self.send_to_remote(stream, message),
            Effect::CheckNetworks(targets) => self.check_networks(place, serial, &targets),
            Effect::Plan(job) => self.make_plan(place, serial, *job),
            Effect::Digest(job) => self.compute_digest(place, serial, &job),
            Effect::Diverged(diverged) => self.record_divergence(place, diverged),
            Effect::RunDevice(order) => self.run_device(place, serial, *order),
            Effect::RollCall { race, rival, .. } => self.call_the_roll(place, serial, race, rival),
            Effect::CancelDevice(attempt) => {
                self.cancelled_cards.insert((place, attempt), self.now);
            }
            Effect::Tell { request, told } => self.told(place, request, &told),
            Effect::Roster(members) => {
                if !members.is_empty() {
                    self.hosts[place].disk.roster = members;
                    self.configure_heartbeats(place);
                }
            }
            Effect::Keys(change) => self.follow_keys(place, &change),
            Effect::TryLinks(trial) => self.try_links(place, &trial),
            // No simulated host is downgraded, and the network faults cover every link mode.
            Effect::KeepLevel(_) | Effect::Named(_) | Effect::LinkMode(_) => {}
            Effect::Prefer(priorities) => self.member_step(place, MemberInput::Prefer(priorities)),
            Effect::LostAfter(time) => self.member_step(place, MemberInput::Retime(options(time))),
            Effect::Remember(memory) => self.hosts[place].run.memory = Some(memory),
            Effect::FeedWatchdog { timeout_s, until } => {
                self.feed_watchdog(place, serial, timeout_s, until)
            }
            Effect::StopWatchdog => self.hosts[place].run.dog = None,
            Effect::ResetHost => {
                self.power_off(place);
                self.power_on(place, 5 * SECOND);
            }
            Effect::Depart => {
                self.check_goodbye(place);
                self.member_step(place, MemberInput::Leave);
            }
            Effect::Die(why) => {
                self.tell(format!("{}: must die: {why}", self.name(place)));
                self.crash(place, 500 * MS);
            }
            Effect::Log(logged) => self.check_level(place, &logged),
            Effect::Tale(story) => {
                self.take_note(&story);
                if let Some(reports) = &mut self.reports {
                    reports.push((place, story.clone()));
                }
                self.tell(format!("{}: {story}", self.name(place)));
                if let Some(why) = self.checks.refused.take() {
                    self.violated(format!("{} refuses its own plan: {why}", self.name(place)));
                }
            }
        }
    }

    fn send_letter(&mut self, from: usize, to: NodeId, letter: &Letter) {
        let Some(peer) = self.place_of(to) else { return };
        let Some(daemon) = &self.hosts[from].daemon else { return };
        let (serial, link) = (daemon.serial, daemon.links.get(&to).copied().unwrap_or(0));
        let bytes = match letter {
            Letter::Raft(bytes) | Letter::Peer(bytes) => bytes.len(),
        };
        self.net.sent.letters += 1;
        self.net.sent.bytes += bytes;
        let way = (from, peer);
        let arrivals = self.net.letter(&mut self.rng, self.now, link, way, bytes);
        if arrivals.is_empty() && self.rng.chance(200) {
            let later = self.rng.between(MS, 300 * MS);
            self.later(later, What::Unreachable(from, serial, to));
        }
        for at in arrivals {
            let letter = letter.clone();
            let late = self.hosts[from].letters_late;
            self.later(at - self.now + late, What::Letter(peer, from, letter));
        }
    }

    pub(crate) fn letter_arrives(&mut self, to: usize, from: usize, letter: Letter) {
        if !self.understands(to, from) {
            return;
        }
        self.heard_something(to);
        let sender = self.hosts[from].id;
        let Some(daemon) = &self.hosts[to].daemon else {
            // The connection is refused, which the sender notices if it is still running.
            if self.hosts[to].boot.is_some()
                && let Some(serial) = self.hosts[from].daemon.as_ref().map(|d| d.serial)
            {
                let peer = self.hosts[to].id;
                self.later(MS, What::Unreachable(from, serial, peer));
            }
            return;
        };
        match letter {
            Letter::Raft(message) => self.event(to, Event::Raft { from: sender, message }),
            Letter::Peer(bytes) => match Message::decode(&bytes) {
                Ok(message) if self.loses.is_some_and(|loses| loses(&message)) => {}
                Ok(Message::StoreIsStale { .. }) if self.bug == Some(Bug::KeepsItsNumber) => {}
                Ok(mut message) => {
                    if let Message::Order(order) = &mut message
                        && self.bug == Some(Bug::ObeysOldOrders)
                    {
                        if self.net.dressed.remove(&bytes) {
                            order.token = order.token.max(daemon.node.newest_token());
                            order.id.number += 1 << 40;
                        } else if self.rng.chance(100) {
                            let late = self.rng.between(5 * SECOND, 60 * SECOND);
                            self.net.dressed.insert(bytes.clone());
                            self.later(late, What::Letter(to, from, Letter::Peer(bytes)));
                        }
                    }
                    self.event(to, Event::Peer { from: sender, message });
                }
                Err(error) => self.violated(format!("a message cannot be read: {error}")),
            },
        }
    }
}
