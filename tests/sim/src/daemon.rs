//! Executes a node's effects in the simulation, as the daemon does with sockets, processes and files.

use std::collections::BTreeSet;

use rota_engine::message::Message;
use rota_engine::state::ClusterState;
use rota_engine::timers::Timers;
use rota_engine::{Config, Input, Node, Now, Output, RunId};
use rota_membership::{
    Effect as MemberEffect, Heartbeat, Input as MemberInput, Membership, Options, PeerLinks, Report,
};
use rota_raft::limits::TICK_MS;
use rota_raft::{LogStore, Replica};
use rota_types::{BootId, Incarnation, LinkId, NodeId, StartId};

use crate::agents::RunState;
use crate::clock::{self, MS, SECOND, Time};
use crate::host::Daemon;
use crate::injected_bugs::InjectedBug;
use crate::world::{SimEvent, WireMessage, World};

mod agent_runs;
mod consistency;
mod fence_devices;
mod keys;
pub mod watchdog;

fn heartbeat_options(timers: Timers) -> Options {
    Options::new(timers.heartbeat_timing()).unwrap_or_default()
}

impl World {
    pub(crate) fn local_now(&self, host_index: usize) -> Now {
        self.local_time(host_index, 0)
    }

    /// What the clocks of a host will show after a while.
    fn local_time(&self, host_index: usize, delay: Time) -> Now {
        let host = &self.hosts[host_index];
        let wall = clock::wall_clock(self.wall_time() + delay, host.run.services.wall_is_fast);
        Now { moment: host.clock.to_local(self.now + delay), wall }
    }

    pub(crate) fn is_current_daemon(&self, host_index: usize, daemon_serial: u64) -> bool {
        self.hosts[host_index].daemon.as_ref().is_some_and(|daemon| daemon.serial == daemon_serial)
    }

    /// Starts the daemon of a host that is on and belongs to the cluster.
    pub fn start_daemon(&mut self, host_index: usize) {
        let host = &mut self.hosts[host_index];
        let Some(boot) = host.boot else { return };
        if host.daemon.is_some() || !host.disk.provisioned || host.booting {
            return;
        }
        host.run.starts += 1;
        host.run.services.lacking = self.setup.missing_agents_on(host_index);
        host.departed = false;
        let is_emptied = host.run.memory.is_none() && host.run.starts > 1;
        let incarnation = Incarnation { boot, start: StartId(host.run.starts) };
        let incarnation = if self.has_bug(InjectedBug::TakesForBoot) && is_emptied {
            Incarnation { boot: BootId(boot.0 ^ (self.rng.next_u64() >> 16)), ..incarnation }
        } else {
            incarnation
        };
        let open_delay = self.log_open_delay();
        let now = self.local_time(host_index, open_delay);
        let daemon_serial = self.next_serial();
        match self.open_replica(host_index, incarnation) {
            Ok(replica) => {
                let host = &self.hosts[host_index];
                let config = Config {
                    me: host.id,
                    name: host.name.clone(),
                    incarnation,
                    memory: host.run.memory.clone(),
                    cluster: "sim".into(),
                };
                let daemon = Daemon {
                    serial: daemon_serial,
                    incarnation,
                    node: Node::new(config, replica, now),
                    membership: Membership::new(
                        host.id,
                        incarnation,
                        heartbeat_options(Timers::DEFAULT),
                    ),
                    progress: 0,
                    member_wake: 0,
                    node_wake: None,
                    crash_after: None,
                    round_due: false,
                    links: std::collections::BTreeMap::new(),
                    checked: 0,
                };
                self.log(format!(
                    "* daemon of {} starts, life {incarnation}",
                    self.name(host_index)
                ));
                self.inherit_pending_power_ons(host_index, daemon_serial);
                let level = self.hosts[host_index].level;
                let daemon = self.hosts[host_index].daemon.insert(daemon);
                daemon.node.set_level(level);
                if let Some(saved) = self.provisional_writes.get(&host_index).cloned() {
                    // Only Raft's inputs can fail.
                    let _ = daemon.node.handle(now, Input::ProvisionalWrites(saved));
                }
                self.configure_heartbeats(host_index);
                self.adopt_runs(host_index, now);
                self.schedule(0, SimEvent::Tick(host_index, daemon_serial));
                if open_delay > 0 {
                    self.hang(host_index, open_delay);
                }
            }
            Err(error) => self.record_violation(format!(
                "the log of {} does not open: {error}",
                self.hosts[host_index].name
            )),
        }
    }

    fn open_replica(
        &mut self,
        host_index: usize,
        incarnation: Incarnation,
    ) -> Result<Replica, rota_raft::Error> {
        let mut config = rota_raft::Config::new(self.hosts[host_index].id);
        if let Some(short) = self.setup.short_logs {
            (config.compact_entries, config.keep_entries) = short;
        }
        let log = self.hosts[host_index].disk.log.clone();
        log.reopen();
        if self.has_bug(InjectedBug::ForgetsVote) {
            log.forget_vote();
        }
        let disk = &mut self.hosts[host_index].disk;
        if host_index != 0 || disk.founded || log.bounds().last != 0 {
            return Replica::open(config, Box::new(log));
        }
        disk.founded = true;
        let member = self.member(host_index);
        let (at, level) = (clock::wall_clock(self.now, 0), self.lowest_feature_level());
        let state = ClusterState::bootstrap("sim".into(), member, incarnation, at, level);
        let bytes = state.encode().unwrap_or_default();
        Replica::bootstrap(config, Box::new(log), bytes)
    }

    /// Delivers the results that an earlier daemon left. Running agents deliver theirs later.
    fn adopt_runs(&mut self, host_index: usize, now: Now) {
        let host = &mut self.hosts[host_index];
        let Some(daemon) = &mut host.daemon else { return };
        let daemon_serial = daemon.serial;
        let known: BTreeSet<RunId> = host.run.services.runs.keys().copied().collect();
        daemon.node.resume(now, &known);
        let mut finished = Vec::new();
        for (id, run) in &host.run.services.runs {
            if let RunState::Ended(outcome) = &run.state {
                finished.push((*id, outcome.clone()));
            }
        }
        for (run, outcome) in finished {
            self.schedule(0, SimEvent::AgentReplied(host_index, daemon_serial, run, outcome));
        }
    }

    /// Ends the daemon. Its files remain.
    pub fn terminate_daemon(&mut self, host_index: usize) {
        self.client.drop_requests_to(host_index);
        self.close_watchdog(host_index);
        self.hosts[host_index].daemon = None;
        self.inputs.remove(&host_index);
        self.fail_pending_writes(host_index);
        self.hosts[host_index].deferred_loop.clear();
        self.hosts[host_index].hung_until = 0;
    }

    /// The daemon crashes; its supervisor starts it again after a while. Agents go on, but some
    /// die with it.
    pub fn crash(&mut self, host_index: usize, restart_delay: Time) {
        let Some(boot) = self.hosts[host_index].boot else { return };
        if self.hosts[host_index].daemon.is_none() {
            return;
        }
        self.log(format!("* daemon of {} dies", self.name(host_index)));
        self.record_outage(host_index);
        self.terminate_daemon(host_index);
        let runs: Vec<RunId> = self.hosts[host_index].run.services.runs.keys().copied().collect();
        for run in runs {
            if self.rng.chance(100) {
                if let Some(lost) = self.hosts[host_index].run.services.runs.get(&run) {
                    let resource = lost.op.resource.clone();
                    self.record_failure(host_index, &resource);
                }
                let now = self.now;
                let started = self.hosts[host_index].run.services.kill_run(&mut self.rng, now, run);
                self.on_agent_started(host_index, started);
            }
        }
        self.schedule(restart_delay, SimEvent::Start(host_index, boot));
    }

    fn configure_heartbeats(&mut self, host_index: usize) {
        let me = self.hosts[host_index].id;
        let links = (0..self.setup.links).filter_map(|link| u8::try_from(link).ok()).map(LinkId);
        let peers = self.hosts[host_index]
            .disk
            .roster
            .iter()
            .filter(|member| member.id != me)
            .map(|member| PeerLinks { peer: member.id, links: links.clone().collect() })
            .collect();
        self.step_membership(host_index, MemberInput::Configure(peers));
    }

    fn step_membership(&mut self, host_index: usize, input: MemberInput) {
        let moment = self.local_now(host_index).moment;
        let Some(daemon) = &mut self.hosts[host_index].daemon else { return };
        let daemon_serial = daemon.serial;
        let mut todo = Vec::new();
        daemon.membership.step(moment, input, &mut todo);
        for effect in todo {
            match effect {
                MemberEffect::Send { to, link, heartbeat } => {
                    self.send_heartbeat(host_index, to, link, heartbeat);
                }
                MemberEffect::WakeAt(at) => {
                    let when = self.hosts[host_index].clock.to_sim_time(at).max(self.now);
                    let Some(daemon) = &mut self.hosts[host_index].daemon else { return };
                    daemon.member_wake += 1;
                    let timer_id = daemon.member_wake;
                    self.schedule(
                        when - self.now,
                        SimEvent::MemberWake(host_index, daemon_serial, timer_id),
                    );
                }
                MemberEffect::Report(report) => {
                    self.schedule(0, SimEvent::Report(host_index, daemon_serial, Box::new(report)));
                }
            }
        }
    }

    fn send_heartbeat(&mut self, from: usize, to: NodeId, link: LinkId, heartbeat: Heartbeat) {
        let Some(to) = self.index_by_id(to) else { return };
        self.net.sent.datagrams += 1;
        let Some(travels) = self.net.datagram_delay(&mut self.rng, usize::from(link.0), from, to)
        else {
            return;
        };
        self.schedule(travels, SimEvent::Heartbeat(to, from, link, Box::new(heartbeat)));
    }

    pub(crate) fn on_heartbeat(
        &mut self,
        to: usize,
        from: usize,
        link: LinkId,
        heartbeat: Heartbeat,
    ) {
        if !self.accepts_keys_of(to, from) {
            return;
        }
        self.recheck_isolation(to);
        let from = self.hosts[from].id;
        self.step_membership(to, MemberInput::Received { from, link, heartbeat });
    }

    pub(crate) fn on_heartbeat_timer(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        timer_id: u64,
    ) {
        let Some(daemon) = &self.hosts[host_index].daemon else { return };
        if daemon.serial != daemon_serial || daemon.member_wake != timer_id {
            return;
        }
        let progress = daemon.progress;
        self.step_membership(host_index, MemberInput::Progress(progress));
        self.step_membership(host_index, MemberInput::Woken);
    }

    pub(crate) fn on_membership_report(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        report: Report,
    ) {
        if !self.is_current_daemon(host_index, daemon_serial) {
            return;
        }
        match &report {
            Report::BestLinkChanged { peer, link: Some(link) } => {
                if let Some(daemon) = &mut self.hosts[host_index].daemon {
                    daemon.links.insert(*peer, usize::from(link.0));
                }
            }
            Report::HearingChanged(_) | Report::LinkChanged { .. } | Report::FencedPeerAlive(_) => {
            }
            Report::BestLinkChanged { .. } => {}
            other => {
                let line = format!("{}: {other:?}", self.name(host_index));
                self.log(line);
            }
        }
        let departed = report == Report::Departed;
        self.push_input(host_index, Input::Membership(report));
        if departed && self.is_current_daemon(host_index, daemon_serial) {
            self.log(format!("* daemon of {} has left", self.name(host_index)));
            self.terminate_daemon(host_index);
            self.hosts[host_index].departed = true;
        }
    }

    pub(crate) fn on_peer_unreachable(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        peer: NodeId,
    ) {
        if self.is_current_daemon(host_index, daemon_serial) {
            self.push_input(host_index, Input::PeerUnreachable(peer));
        }
    }

    pub(crate) fn tick(&mut self, host_index: usize, daemon_serial: u64) {
        if !self.is_current_daemon(host_index, daemon_serial) {
            return;
        }
        self.schedule(TICK_MS * MS, SimEvent::Tick(host_index, daemon_serial));
        self.push_input(host_index, Input::Tick);
    }

    pub(crate) fn count_down_to_crash(&mut self, host_index: usize) -> bool {
        let Some(left) =
            self.hosts[host_index].daemon.as_mut().and_then(|daemon| daemon.crash_after.as_mut())
        else {
            return false;
        };
        *left = left.saturating_sub(1);
        *left == 0
    }

    /// The disk failed under the node: the host loses its power in the middle of a write.
    pub(crate) fn on_node_error(&mut self, host_index: usize, error: &rota_engine::Error) {
        let root = format!("{error:?}");
        let is_fork = matches!(error, rota_engine::Error::Replica(rota_raft::Error::Diverged(_)));
        if root.contains("simulated crash") {
            self.power_off(host_index);
            let downtime = self.rng.between(SECOND, 20 * SECOND);
            self.schedule(downtime, SimEvent::Undo(crate::chaos::FaultEvent::PowerOn(host_index)));
        } else if is_fork && self.may_fork()
            || matches!(
                error,
                rota_engine::Error::Import(rota_engine::import::ImportExit::Resynchronize)
            )
        {
            self.set_log_aside(host_index);
        } else {
            self.record_violation(format!("{} cannot go on: {root}", self.hosts[host_index].name));
        }
    }

    pub(crate) fn schedule_node_timer(&mut self, host_index: usize, daemon_serial: u64) {
        let clock = self.hosts[host_index].clock;
        let Some(daemon) = &mut self.hosts[host_index].daemon else { return };
        let Some(wanted) = daemon.node.next_wake() else { return };
        let when = clock.to_sim_time(wanted).max(self.now + MS);
        if daemon.node_wake.is_none_or(|known| known > when) {
            daemon.node_wake = Some(when);
            self.schedule(when - self.now, SimEvent::NodeWake(host_index, daemon_serial));
        }
    }

    pub(crate) fn execute_output(&mut self, host_index: usize, daemon_serial: u64, output: Output) {
        match output {
            Output::Raft { to, message } => {
                self.send_message(host_index, to, &WireMessage::Raft(message))
            }
            Output::Peer { to, message } => {
                if let Ok(bytes) = message.encode() {
                    self.send_message(host_index, to, &WireMessage::Peer(bytes));
                }
            }
            Output::RunAgent { run, op } => self.run_agent(host_index, daemon_serial, run, *op),
            Output::CancelAgent(run) => self.cancel_agent(host_index, daemon_serial, run),
            Output::ForgetRun(run) => {
                if !self.bug_retains_run(host_index, run) {
                    self.hosts[host_index].run.services.runs.remove(&run);
                }
            }
            Output::Remote { stream, message } => self.send_to_remote(stream, message),
            Output::CheckNetworks(targets) => {
                self.check_networks(host_index, daemon_serial, &targets)
            }
            Output::Schedule(job) => self.run_scheduler(host_index, daemon_serial, *job),
            Output::Digest(job) => self.compute_digest(host_index, daemon_serial, &job),
            Output::RecordDivergence(diverged) => self.record_divergence(host_index, diverged),
            Output::RunDevice(order) => self.run_fence_device(host_index, daemon_serial, *order),
            Output::CheckArp { race, peer, .. } => {
                self.run_arp_check(host_index, daemon_serial, race, peer)
            }
            Output::CancelDevice(attempt) => {
                self.cancelled_bmc_commands.insert((host_index, attempt), self.now);
            }
            Output::Reply { request, reply } => {
                let reply =
                    reply.unwrap_or_else(|it| rota_engine::ClientReply::Refused(it.message));
                self.on_reply(host_index, request, &reply)
            }
            Output::NotifyRemote(stream, notice) => self.notify_remote(stream, notice),
            Output::AccessTieBreaker(exchange) => {
                self.begin_exchange(host_index, daemon_serial, *exchange)
            }
            Output::Roster(members) => {
                if !members.is_empty() {
                    self.hosts[host_index].disk.roster = members;
                    self.configure_heartbeats(host_index);
                }
            }
            Output::RotateKeys(change) => self.apply_key_change(host_index, &change),
            Output::TryLinks(trial) => self.try_links(host_index, &trial),
            // No simulated host is downgraded, and the network faults cover every link mode.
            Output::RecordLevel(_) | Output::SaveClusterName(_) | Output::SetLinkMode(_) => {}
            Output::SetLinkPriorities(priorities) => {
                self.step_membership(host_index, MemberInput::Prefer(priorities))
            }
            Output::SetTimers(timers) => {
                self.step_membership(host_index, MemberInput::Retime(heartbeat_options(timers)))
            }
            Output::SaveRuntimeState(memory) => self.hosts[host_index].run.memory = Some(memory),
            Output::FeedWatchdog { timeout_s, until } => {
                self.feed_watchdog(host_index, daemon_serial, timeout_s, until)
            }
            Output::StopWatchdog => self.hosts[host_index].run.dog = None,
            Output::ResetHost => {
                self.power_off(host_index);
                self.power_on(host_index, 5 * SECOND);
            }
            Output::Depart => {
                self.check_clean_shutdown(host_index);
                self.step_membership(host_index, MemberInput::Leave);
            }
            Output::Exit(why) => {
                self.log(format!("{}: must die: {why}", self.name(host_index)));
                self.crash(host_index, 500 * MS);
            }
            Output::Observe(logged) => {
                self.check_feature_level(host_index, &logged);
                if let Some(observed) = &mut self.observed {
                    observed.push((self.now, host_index, logged));
                }
            }
            Output::LogNotice(notice) => self.log(format!("{}: {notice}", self.name(host_index))),
            Output::SaveProvisionalWrites { serial, content } => {
                self.provisional_writes.insert(host_index, content);
                self.push_input(host_index, Input::ProvisionalWritesSaved(serial, None));
            }
            Output::GuardUnits(_) => {}
            Output::SetAsideWrites(text) => {
                self.log(format!("{}: sets aside: {}", self.name(host_index), text.trim_end()))
            }
            Output::LogSuspicion(node, step) => {
                self.log(format!("{}: {node} {step}", self.name(host_index)))
            }
            Output::Log(event) => self.on_log_event(host_index, event),
        }
    }

    fn on_log_event(&mut self, host_index: usize, log_event: rota_engine::LogEvent) {
        self.observe_event(&log_event);
        if log_event == rota_engine::LogEvent::QuorumLost {
            self.check_survivor_keeps_serving(host_index);
        }
        if let Some(reports) = &mut self.reports {
            reports.push((host_index, log_event.clone()));
        }
        self.log(format!("{}: {log_event}", self.name(host_index)));
        if let Some(why) = self.checks.refused.take() {
            self.record_violation(format!("{} refuses its own plan: {why}", self.name(host_index)));
        }
    }

    fn send_message(&mut self, from: usize, to: NodeId, payload: &WireMessage) {
        let Some(peer) = self.index_by_id(to) else { return };
        let Some(daemon) = &self.hosts[from].daemon else { return };
        let (daemon_serial, link) = (daemon.serial, daemon.links.get(&to).copied().unwrap_or(0));
        let bytes = match payload {
            WireMessage::Raft(bytes) | WireMessage::Peer(bytes) => bytes.len(),
        };
        self.net.sent.letters += 1;
        self.net.sent.bytes += bytes;
        let way = (from, peer);
        let arrivals = self.net.message_arrivals(&mut self.rng, self.now, link, way, bytes);
        if arrivals.is_empty() && self.rng.chance(200) {
            let delay = self.rng.between(MS, 300 * MS);
            self.schedule(delay, SimEvent::Unreachable(from, daemon_serial, to));
        }
        for at in arrivals {
            let payload = payload.clone();
            let late = self.hosts[from].letters_late;
            self.schedule(at - self.now + late, SimEvent::Letter(peer, from, payload));
        }
    }

    pub(crate) fn on_message(&mut self, to: usize, from: usize, payload: WireMessage) {
        if !self.accepts_keys_of(to, from) {
            return;
        }
        self.recheck_isolation(to);
        let sender = self.hosts[from].id;
        if self.hosts[to].daemon.is_none() {
            // The connection is refused, which the sender notices if it is still running.
            if self.hosts[to].boot.is_some()
                && let Some(daemon_serial) = self.hosts[from].daemon.as_ref().map(|d| d.serial)
            {
                let peer = self.hosts[to].id;
                self.schedule(MS, SimEvent::Unreachable(from, daemon_serial, peer));
            }
            return;
        };
        match payload {
            WireMessage::Raft(message) => {
                self.push_input(to, Input::Raft { from: sender, message })
            }
            WireMessage::Peer(bytes) => match Message::decode(&bytes) {
                Ok(message) if self.loses.is_some_and(|loses| loses(&message)) => {}
                Ok(Message::StoreIsStale { .. })
                    if self.bug == Some(InjectedBug::KeepsItsNumber) => {}
                Ok(message) => self.push_input(to, Input::Peer { from: sender, message }),
                Err(error) => self.record_violation(format!("a message cannot be read: {error}")),
            },
        }
    }
}
