//! The simulated world: hosts, networks and the event queue.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};

use rota_engine::entry::Member;
use rota_engine::message::{FenceDeviceRequest, Message};
use rota_engine::{AgentOutcome, RunId, SchedulerResult};
use rota_fencing::{AttemptId, Reply};
use rota_membership::{Heartbeat, Report};
use rota_types::{BootId, LinkId, MachineDigest, NodeId, NodeName};

use crate::bmc::BmcBehaviour;
use crate::checks::{SafetyChecker, Violation};
use crate::client::Client;
use crate::clock::{Clock, MS, SECOND, Time};
use crate::disk::SimDisk;
use crate::host::{Disk, Host, VolatileState};
use crate::injected_bugs::InjectedBug;
use crate::net::Net;
use crate::rng::Rng;
use crate::setup::ClusterSetup;

/// How many lines of the simulation log are kept.
const LOG_LINES_MAX: usize = 20_000;

/// Selects the messages to drop.
pub type DropFilter = fn(&Message) -> bool;

/// A scheduled event.
#[derive(Clone, Debug)]
pub enum SimEvent {
    /// The host has booted: its daemon is started.
    Booted(usize, BootId),
    /// The daemon is started (again) in this boot.
    Start(usize, BootId),
    /// The main loop's tick.
    Tick(usize, u64),
    /// The node wanted to be woken.
    NodeWake(usize, u64),
    /// The heartbeat thread wanted to be woken.
    MemberWake(usize, u64, u64),
    /// The main loop runs a round.
    Round(usize, u64),
    /// A scheduler run completes.
    Planned(usize, u64, Box<SchedulerResult>),
    /// A state digest is computed.
    Digested(usize, u64, rota_engine::consistency::StateDigest),
    /// A heartbeat arrives: receiver, sender and link.
    Heartbeat(usize, usize, LinkId, Box<Heartbeat>),
    /// A message arrives: receiver and sender.
    Letter(usize, usize, WireMessage),
    /// The heartbeat thread tells the main loop something.
    Report(usize, u64, Box<Report>),
    /// The transport tells the main loop that a peer cannot be reached.
    Unreachable(usize, u64, NodeId),
    /// An agent exits.
    AgentEnds(usize, BootId, RunId),
    /// A running agent writes an attribute.
    AgentWrites(usize, BootId, RunId, Box<crate::agent_models::AttributeWrite>),
    /// The daemon receives an agent's result.
    AgentReplied(usize, u64, RunId, AgentOutcome),
    /// A BMC executes a command.
    CardActs(Box<BmcCommand>),
    /// A fence agent reads the power state again.
    CardPolled(Box<crate::firmware::PowerPoll>),
    /// The daemon learns what a fence device's monitor has found.
    CardMonitored(usize, u64, Box<rota_engine::MonitoredPower>),
    /// A BMC's reply arrives.
    BmcReplied(usize, u64, AttemptId, Reply),
    /// An ARP check finds a node cut off.
    RollCalled(usize, u64, AttemptId, rota_fencing::arp_check::IsolatedHost),
    /// A watchdog may expire.
    Bite(usize, BootId),
    /// A pause of the host may be over.
    Resume(usize),
    /// A pause of the main loop may be over.
    Unhang(usize),
    /// The next random fault occurs.
    Chance,
    /// A fault ends.
    Undo(crate::chaos::FaultEvent),
    /// The administrator or a client does something.
    Client(crate::client::ClientAction),
    /// An administrator changes the configuration.
    Admin(crate::admin::AdminAction),
    /// Something happens to a remote node or its stream.
    Remote(crate::remotes::RemoteEvent),
    /// The periodic checks run.
    Look,
}

/// A BMC command in transit.
#[derive(Clone, Debug)]
pub struct BmcCommand {
    /// The host that sent it.
    pub executor: usize,
    /// The serial of its daemon.
    pub serial: u64,
    /// The host that the BMC belongs to.
    pub target: usize,
    /// The request.
    pub order: FenceDeviceRequest,
    /// When it was asked.
    pub told_at: Time,
    /// How long after this the answer comes; never, if none.
    pub answers_after: Option<Time>,
    /// The BMC's behaviour.
    pub mood: BmcBehaviour,
}

/// A message between daemons, other than a heartbeat.
#[derive(Clone, Debug)]
pub enum WireMessage {
    /// A Raft message.
    Raft(Vec<u8>),
    /// Everything else, as bytes.
    Peer(Vec<u8>),
}

struct ScheduledEvent {
    at: Time,
    seq: u64,
    event: SimEvent,
}

impl PartialEq for ScheduledEvent {
    fn eq(&self, other: &Self) -> bool {
        (self.at, self.seq) == (other.at, other.seq)
    }
}
impl Eq for ScheduledEvent {}
impl PartialOrd for ScheduledEvent {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}
impl Ord for ScheduledEvent {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at, self.seq).cmp(&(other.at, other.seq))
    }
}

/// The simulation of one seed.
pub struct World {
    /// What it is made of.
    pub setup: ClusterSetup,
    /// The time.
    pub now: Time,
    /// The shared random number generator.
    pub rng: Rng,
    /// The hosts.
    pub hosts: Vec<Host>,
    /// The remote and guest nodes.
    pub remotes: crate::remotes::Remotes,
    /// The store of a pair's tie-breaker.
    pub tie_breaker: crate::quorum::TieBreakerStore,
    /// The networks.
    pub net: Net,
    /// The checkers.
    pub checks: SafetyChecker,
    /// The checkers of rough worlds.
    pub expect: crate::invariants::InvariantCheckers,
    /// The clients' requests and their answers.
    pub client: Client,
    /// A deliberate bug.
    pub bug: Option<InjectedBug>,
    /// What each daemon has passed to its history since a test set this, by time and host.
    pub observed: Option<Vec<crate::world::Observed>>,
    pub(crate) checker_bug: Option<crate::checker_bugs::CheckerBug>,
    /// How long after the last host was admitted the cluster is configured.
    pub settles: Time,
    /// Caps the random duration of a scheduler run, for scenarios that bound the recovery time.
    pub planning_max: Time,
    /// The simulation log.
    pub story: VecDeque<(Time, String)>,
    /// Whether the log is printed as it is written.
    pub verbose: bool,
    /// The first thing that a checker found.
    pub violation: Option<Violation>,
    /// The messages to drop, from any sender.
    pub loses: Option<DropFilter>,
    /// Random faults are off.
    pub calm: bool,
    /// The next promotion or fencing is the moment to hit the DC.
    pub(crate) dc_fault_armed: bool,
    /// How often each kind of fault happens.
    pub profile: crate::chaos::FaultProfile,
    /// The number of events so far.
    pub events: u64,
    /// If set, collects what the nodes report, each with its host.
    pub reports: Option<Vec<(usize, rota_engine::LogEvent)>>,
    /// If set, computing a transition takes this long instead of a random time.
    pub planning_time: Option<Time>,
    /// The agent and the harm checker of an operator run.
    pub(crate) operator: Option<crate::operator::OperatorState>,
    pub(crate) pair: crate::pairs::PairState,
    /// The provisional attribute writes on each host's disk.
    pub(crate) provisional_writes: BTreeMap<usize, Vec<u8>>,
    /// The inputs that wait for each host's main loop.
    pub(crate) inputs: BTreeMap<usize, VecDeque<rota_engine::Input>>,
    queue: BinaryHeap<Reverse<ScheduledEvent>>,
    seq: u64,
    last_serial: u64,
    /// The cancelled BMC commands.
    pub(crate) cancelled_bmc_commands: BTreeMap<(usize, AttemptId), Time>,
}

impl World {
    /// The world of this seed, with all hosts switched off and nothing begun.
    pub fn new(seed: u64, setup: ClusterSetup) -> Self {
        let mut rng = Rng::new(seed ^ 0x5eed_5eed_5eed_5eed);
        let hosts = (0..setup.hosts).map(|host_index| new_host(&mut rng, host_index)).collect();
        let net = Net::new(setup.hosts, setup.links);
        Self {
            checks: SafetyChecker::new(&setup),
            expect: crate::invariants::InvariantCheckers::new(&setup),
            client: Client::default(),
            net,
            remotes: Default::default(),
            tie_breaker: Default::default(),
            hosts,
            rng,
            setup,
            now: 0,
            bug: None,
            checker_bug: None,
            observed: None,
            planning_max: Time::MAX,
            settles: 2 * SECOND,
            story: VecDeque::new(),
            verbose: false,
            violation: None,
            loses: None,
            calm: false,
            dc_fault_armed: false,
            profile: crate::chaos::FaultProfile::from_seed(seed),
            events: 0,
            reports: None,
            planning_time: None,
            operator: None,
            pair: Default::default(),
            provisional_writes: BTreeMap::new(),
            inputs: BTreeMap::new(),
            queue: BinaryHeap::new(),
            seq: 0,
            last_serial: 0,
            cancelled_bmc_commands: BTreeMap::new(),
        }
    }

    /// Schedules an event.
    pub fn schedule(&mut self, delay: Time, event: SimEvent) {
        self.seq += 1;
        self.queue.push(Reverse(ScheduledEvent { at: self.now + delay, seq: self.seq, event }));
    }

    /// The events that have not happened yet, in no particular order.
    pub fn scheduled(&self) -> impl Iterator<Item = &SimEvent> {
        self.queue.iter().map(|Reverse(item)| &item.event)
    }

    /// A new serial number.
    pub(crate) fn next_serial(&mut self) -> u64 {
        self.last_serial += 1;
        self.last_serial
    }

    /// Adds a line to the simulation log.
    pub fn log(&mut self, line: String) {
        if self.verbose {
            println!("{:>10.3}  {line}", seconds(self.now));
        }
        if self.story.len() == LOG_LINES_MAX {
            self.story.pop_front();
        }
        self.story.push_back((self.now, line));
    }

    /// Records a violation. Only the first is kept.
    pub fn record_violation(&mut self, description: impl Into<String>) {
        let description = description.into();
        self.log(format!("VIOLATION: {description}"));
        let at = self.now;
        self.violation.get_or_insert(Violation { at, what: description });
    }

    /// Lets time pass, until then or until a checker finds something.
    pub fn run_until(&mut self, end: Time) {
        while self.violation.is_none() {
            let due = self.queue.peek().is_some_and(|Reverse(item)| item.at <= end);
            let next = if due { self.queue.pop() } else { None };
            let Some(Reverse(item)) = next else {
                self.now = end;
                return;
            };
            self.now = item.at;
            self.events += 1;
            self.dispatch(item.event);
            self.advance_exchanges();
            self.sync_guest_power();
        }
    }

    /// Lets so much time pass.
    pub fn run_for(&mut self, duration: Time) {
        self.run_until(self.now + duration);
    }

    /// Runs until a condition holds. Returns whether it did in time.
    pub fn run_until_true(
        &mut self,
        timeout: Time,
        mut predicate: impl FnMut(&Self) -> bool,
    ) -> bool {
        let end = self.now + timeout;
        while self.now < end && self.violation.is_none() {
            if predicate(self) {
                return true;
            }
            self.run_for(10 * MS);
        }
        predicate(self)
    }

    /// The index of the host with this node ID.
    pub fn index_by_id(&self, id: NodeId) -> Option<usize> {
        self.hosts.iter().position(|host| host.id == id)
    }

    /// The index of the host with this name.
    pub fn index_by_name(&self, name: &NodeName) -> Option<usize> {
        self.hosts.iter().position(|host| host.name == *name)
    }

    /// A host's roster entry.
    pub fn member(&self, host_index: usize) -> Member {
        let links = (0..self.setup.links)
            .map(|link| {
                let octet = u8::try_from(host_index + 1).unwrap_or(u8::MAX);
                let net = u8::try_from(link).unwrap_or(u8::MAX);
                std::net::SocketAddr::from(([10, 0, net, octet], 5405))
            })
            .collect();
        Member { id: self.hosts[host_index].id, name: self.hosts[host_index].name.clone(), links }
    }

    fn dispatch(&mut self, event: SimEvent) {
        let Some(event) = self.defer_if_stalled(event) else { return };
        match event {
            SimEvent::Booted(host_index, boot) => self.on_booted(host_index, boot),
            SimEvent::Start(host_index, boot) => {
                if self.hosts[host_index].boot == Some(boot) {
                    self.start_daemon(host_index);
                }
            }
            SimEvent::Tick(host_index, daemon_serial) => self.tick(host_index, daemon_serial),
            SimEvent::NodeWake(host_index, daemon_serial) => {
                self.on_node_timer(host_index, daemon_serial)
            }
            SimEvent::Round(host_index, daemon_serial) => {
                self.run_loop_iteration(host_index, daemon_serial)
            }
            SimEvent::Digested(host_index, daemon_serial, digest) => {
                self.on_digest(host_index, daemon_serial, digest)
            }
            SimEvent::Planned(host_index, daemon_serial, result) => {
                self.on_scheduler_result(host_index, daemon_serial, result)
            }
            SimEvent::MemberWake(host_index, daemon_serial, timer_id) => {
                self.on_heartbeat_timer(host_index, daemon_serial, timer_id)
            }
            SimEvent::Heartbeat(to, from, link, heartbeat) => {
                self.on_heartbeat(to, from, link, *heartbeat);
            }
            SimEvent::Letter(to, from, message) => self.on_message(to, from, message),
            SimEvent::Report(host_index, daemon_serial, report) => {
                self.on_membership_report(host_index, daemon_serial, *report)
            }
            SimEvent::Unreachable(host_index, daemon_serial, peer) => {
                self.on_peer_unreachable(host_index, daemon_serial, peer)
            }
            SimEvent::AgentEnds(host_index, boot, run) => self.finish_agent(host_index, boot, run),
            SimEvent::AgentWrites(host_index, boot, run, write) => {
                self.on_agent_write(host_index, boot, run, *write);
            }
            SimEvent::AgentReplied(host_index, daemon_serial, run, outcome) => {
                self.on_agent_result(host_index, daemon_serial, run, outcome);
            }
            SimEvent::RollCalled(host_index, daemon_serial, race, isolated) => {
                self.on_arp_check_result(host_index, daemon_serial, race, isolated)
            }
            SimEvent::CardActs(order) => self.execute_bmc_command(*order),
            SimEvent::CardPolled(poll) => self.poll_power(*poll),
            SimEvent::CardMonitored(host, serial, power) => self.on_monitored(host, serial, *power),
            SimEvent::BmcReplied(host_index, daemon_serial, attempt, reply) => {
                self.on_bmc_reply(host_index, daemon_serial, attempt, reply);
            }
            SimEvent::Bite(host_index, boot) => self.on_watchdog_timer(host_index, boot),
            SimEvent::Resume(host_index) => self.resume(host_index),
            SimEvent::Unhang(host_index) => self.resume_main_loop(host_index),
            SimEvent::Chance => self.on_fault_timer(),
            SimEvent::Undo(fault) => self.on_fault_event(fault),
            SimEvent::Client(step) => self.run_client_action(step),
            SimEvent::Admin(action) => self.run_admin_action(action),
            SimEvent::Remote(step) => self.on_remote_event(step),
            SimEvent::Look => {
                self.check_minority_stops();
                self.run_periodic_checks();
                self.schedule(500 * MS, SimEvent::Look);
            }
        }
    }

    /// Defers the events of a paused or hung host.
    fn defer_if_stalled(&mut self, event: SimEvent) -> Option<SimEvent> {
        let (host_index, needs_loop) = match &event {
            SimEvent::Booted(host_index, _) | SimEvent::Start(host_index, _) => {
                (*host_index, false)
            }
            SimEvent::MemberWake(host_index, _, _) | SimEvent::AgentEnds(host_index, _, _) => {
                (*host_index, false)
            }
            SimEvent::AgentWrites(host_index, ..) => (*host_index, false),
            SimEvent::Heartbeat(to, ..) => (*to, false),
            SimEvent::Tick(host_index, _) | SimEvent::NodeWake(host_index, _) => {
                (*host_index, true)
            }
            SimEvent::Round(host_index, _)
            | SimEvent::Planned(host_index, ..)
            | SimEvent::Digested(host_index, ..) => (*host_index, true),
            SimEvent::Letter(to, ..) => (*to, true),
            SimEvent::Report(host_index, _, _) | SimEvent::Unreachable(host_index, _, _) => {
                (*host_index, true)
            }
            SimEvent::AgentReplied(host_index, ..)
            | SimEvent::BmcReplied(host_index, ..)
            | SimEvent::CardMonitored(host_index, ..)
            | SimEvent::RollCalled(host_index, ..) => (*host_index, true),
            SimEvent::CardActs(_)
            | SimEvent::CardPolled(_)
            | SimEvent::Bite(..)
            | SimEvent::Resume(_)
            | SimEvent::Unhang(_)
            | SimEvent::Chance
            | SimEvent::Undo(_)
            | SimEvent::Client(_)
            | SimEvent::Admin(_)
            | SimEvent::Remote(_)
            | SimEvent::Look => return Some(event),
        };
        let host = &mut self.hosts[host_index];
        if self.now < host.paused_until {
            host.deferred.push(event);
            None
        } else if needs_loop && self.now < host.hung_until {
            host.deferred_loop.push(event);
            None
        } else {
            Some(event)
        }
    }

    /// Stops all software of a host for a while (SIGSTOP of everything, or a hypervisor's pause).
    pub fn pause(&mut self, host_index: usize, duration: Time) {
        let until = self.now + duration;
        self.record_stall(host_index);
        self.hosts[host_index].paused_until = until;
        self.log(format!(
            "* {} stands still for {:.3} s",
            self.hosts[host_index].name,
            seconds(duration)
        ));
        self.schedule(duration, SimEvent::Resume(host_index));
    }

    fn resume(&mut self, host_index: usize) {
        if self.now < self.hosts[host_index].paused_until {
            return;
        }
        for event in std::mem::take(&mut self.hosts[host_index].deferred) {
            self.schedule(0, event);
        }
    }

    /// Stops the main loop of a daemon for a while.
    pub fn hang(&mut self, host_index: usize, duration: Time) {
        self.record_stall(host_index);
        self.hosts[host_index].hung_until = self.now + duration;
        self.log(format!(
            "* main loop of {} hangs {:.3} s",
            self.name(host_index),
            seconds(duration)
        ));
        self.schedule(duration, SimEvent::Unhang(host_index));
    }

    fn resume_main_loop(&mut self, host_index: usize) {
        if self.now < self.hosts[host_index].hung_until {
            return;
        }
        for event in std::mem::take(&mut self.hosts[host_index].deferred_loop) {
            self.schedule(0, event);
        }
    }

    /// A host's name.
    pub fn name(&self, host_index: usize) -> NodeName {
        self.hosts[host_index].name.clone()
    }

    /// Switches a host on; its daemon starts when it has booted.
    pub fn power_on(&mut self, host_index: usize, boot_time: Time) {
        if self.hosts[host_index].boot.is_some() {
            return;
        }
        self.allow_power_on(host_index);
        let boot = BootId::new(MachineDigest(1 + host_index as u16), self.rng.next_u64());
        let skew = i32::try_from(self.rng.below(401)).unwrap_or(200) - 200;
        let now = self.now;
        let host = &mut self.hosts[host_index];
        host.boot = Some(boot);
        host.clock = Clock::new(now, skew);
        host.run = host.run.after_power_cut();
        host.booting = true;
        host.on_since = now;
        host.off_by_card = false;
        if host.dead_supplies.len() == crate::setup::PDU_SUFFIXES.len() {
            // An administrator has restored both supplies.
            host.dead_supplies.clear();
        }
        host.departed = false;
        self.log(format!("* {} is switched on", self.hosts[host_index].name));
        self.schedule(boot_time, SimEvent::Booted(host_index, boot));
    }

    fn on_booted(&mut self, host_index: usize, boot: BootId) {
        if self.hosts[host_index].boot != Some(boot) {
            return;
        }
        self.hosts[host_index].booting = false;
        self.start_daemon(host_index);
    }

    /// Cuts a host's power, which loses everything that is not on its disk.
    pub fn power_off(&mut self, host_index: usize) {
        if self.hosts[host_index].boot.is_none() {
            return;
        }
        self.log(format!("* {} loses its power", self.hosts[host_index].name));
        self.record_outage(host_index);
        self.record_pair_power_off(host_index);
        self.terminate_daemon(host_index);
        let unsynced = self.hosts[host_index].disk.log.unsynced_steps();
        let keep = self.rng.index(unsynced + 1);
        let host = &mut self.hosts[host_index];
        host.disk.log.power_cut(keep);
        host.boot = None;
        host.booting = false;
        host.departed = false;
        host.run = host.run.after_power_cut();
        host.deferred.clear();
        host.deferred_loop.clear();
        host.paused_until = 0;
        host.hung_until = 0;
    }

    /// The host index and term of each leader.
    pub fn leaders(&self) -> Vec<(usize, u64)> {
        let led = |host: &Host| {
            let node = &host.daemon.as_ref()?.node;
            let leads = node.replica().role() == rota_raft::Role::Leader;
            leads.then(|| node.replica().term().0)
        };
        let all = self.hosts.iter().enumerate();
        all.filter_map(|(host_index, host)| led(host).map(|term| (host_index, term))).collect()
    }

    /// The CIB of a leader, or of any node if there is none.
    pub fn cib(&self) -> Option<&rota_cib::Cib> {
        let leader = self.leaders().first().map(|(host_index, _)| *host_index);
        let daemons = || self.hosts.iter().filter_map(|host| host.daemon.as_ref());
        let daemon = leader.and_then(|host_index| self.hosts[host_index].daemon.as_ref());
        daemon.or_else(|| daemons().next()).map(|daemon| &*daemon.node.state().cib)
    }

    /// The hosts on which a resource is really active.
    pub fn active_hosts(&self, resource: &str) -> Vec<usize> {
        let all = self.hosts.iter().enumerate();
        all.filter(|(_, host)| host.run.services.active.contains(resource))
            .map(|(host_index, _)| host_index)
            .collect()
    }

    /// The hosts on which a resource is really promoted.
    pub fn promoted_hosts(&self, resource: &str) -> Vec<usize> {
        let all = self.hosts.iter().enumerate();
        all.filter(|(_, host)| host.run.services.promoted.contains(resource))
            .map(|(host_index, _)| host_index)
            .collect()
    }
}

fn new_host(rng: &mut Rng, host_index: usize) -> Host {
    let number = u32::try_from(host_index + 1).unwrap_or(u32::MAX);
    Host {
        name: NodeName::from(format!("n{number}").as_str()),
        id: NodeId(number),
        boot: None,
        clock: Clock::new(0, 0),
        bmc: BmcBehaviour::Good,
        firmware: crate::firmware::Firmware::default(),
        has_lost_memory: false,
        level: rota_engine::level::LATEST,
        disk: Disk {
            log: SimDisk::new(u64::from(number), 1_000 + rng.below(1_000)),
            provisioned: host_index == 0,
            keys: rota_engine::keys::KeyRing::new(0, ()),
            founded: false,
            roster: Vec::new(),
        },
        run: VolatileState::default(),
        daemon: None,
        departed: false,
        paused_until: 0,
        hung_until: 0,
        busy_until: 0,
        letters_late: 0,
        deferred: Vec::new(),
        deferred_loop: Vec::new(),
        off_by_card: false,
        dead_supplies: std::collections::BTreeSet::new(),
        booting: false,
        on_since: 0,
        alone_since: None,
    }
}

/// A time in seconds, for display.
#[expect(clippy::cast_precision_loss, reason = "for people")]
pub fn seconds(time: Time) -> f64 {
    time as f64 / SECOND as f64
}

/// An event that a daemon has passed to its history, with the time and the host.
pub type Observed = (Time, usize, rota_engine::ObserverEvent);
