//! Remote and guest nodes: the production state machine of `rota-remoted` on simulated hosts.

mod chaos;
mod config;
mod daemon;
pub mod scale;
mod streams;

use std::collections::{BTreeMap, BTreeSet};

use rota_executor::remote::{Gateway, RemoteNode, Saved};
use rota_fencing::{Action, Reply};
use rota_ids::{BootId, Machine, NodeName, Text};
use rota_node::message::DeviceOrder;
use rota_node::{Event, RunId, StreamId};

pub use self::chaos::run;
pub use self::config::{DEVICE, Fleet};
use self::streams::Stream;
use crate::agents::Services;
use crate::clock::{MS, SECOND, Time};
use crate::table_check::hidden;
use crate::world::{What, World};

/// The networks of each remote host: management and storage.
pub const NETWORKS: usize = 2;

/// All remote and guest nodes of a world.
#[derive(Default)]
pub struct Remotes {
    /// Hosts first, then guests.
    pub hosts: Vec<RemoteHost>,
    by_name: BTreeMap<NodeName, usize>,
    guests: Vec<usize>,
    streams: BTreeMap<StreamId, Stream>,
    /// Resources of which at most one instance may be active.
    exclusive: Vec<Text>,
    /// Resources of which at most one instance may be promoted.
    promotable: Vec<Text>,
    /// How many times a remote host was powered off by its fence device.
    pub fenced: usize,
    /// How many starts have run on remote and guest nodes.
    pub starts: usize,
}

/// A host or virtual machine.
pub struct RemoteHost {
    /// Its node name.
    pub name: NodeName,
    /// The resource that a guest runs in.
    pub parent: Option<Text>,
    /// None while it is off.
    pub boot: Option<BootId>,
    /// What really runs.
    pub services: Services,
    /// The networks that are cut.
    pub cut: [bool; NETWORKS],
    /// The members that it cannot reach.
    pub unreachable: BTreeSet<usize>,
    /// Its software is frozen until then.
    pub paused_until: Time,
    /// Its BMC does not answer.
    pub is_bmc_dead: bool,
    /// Its daemon is compromised, and reports under this name.
    pub poses_as: Option<NodeName>,
    daemon: Option<RemoteNode>,
    starts: u32,
    saved: Option<Saved>,
    gateways: Vec<Gateway>,
    stream: Option<StreamId>,
    wakes_at: Option<Time>,
}

impl RemoteHost {
    fn new(name: NodeName, parent: Option<Text>, gateways: Vec<Gateway>) -> Self {
        Self {
            name,
            parent,
            gateways,
            boot: None,
            services: Services::default(),
            cut: [false; NETWORKS],
            unreachable: BTreeSet::new(),
            paused_until: 0,
            is_bmc_dead: false,
            poses_as: None,
            daemon: None,
            starts: 0,
            saved: None,
            stream: None,
            wakes_at: None,
        }
    }
}

/// An event. Those for a host name its index and boot.
#[derive(Clone, Debug)]
pub enum Step {
    /// Its daemon starts, unless it runs.
    Start(usize, BootId),
    /// Its daemon's timer expires.
    Wake(usize, BootId),
    /// An agent ends.
    AgentEnds(usize, BootId, RunId),
    /// A stream delivers what it holds.
    Deliver(StreamId),
    /// A round of network checks ends on a member.
    Checked(usize, u64, Vec<bool>),
    /// An order of a member's daemon arrives at a BMC.
    Switch(usize, u64, Box<DeviceOrder>),
    /// A random fault occurs.
    Fault,
    /// A host's faults end, and it is powered on.
    Repair(usize),
}

impl World {
    /// The remote or guest node with this name.
    ///
    /// # Panics
    /// If there is none.
    pub fn remote_named(&self, name: &str) -> usize {
        self.remotes.by_name[&NodeName::from(name)]
    }

    /// The nodes of any kind on which a resource is really active.
    pub fn holders(&self, resource: &str) -> Vec<NodeName> {
        self.nodes_with(|services| services.active.contains(resource))
    }

    /// The nodes of any kind on which a resource is really promoted.
    pub fn primaries(&self, resource: &str) -> Vec<NodeName> {
        self.nodes_with(|services| services.promoted.contains(resource))
    }

    fn nodes_with(&self, has: impl Fn(&Services) -> bool) -> Vec<NodeName> {
        let members = self.hosts.iter().map(|host| (&host.name, &host.run.services));
        let remotes = self.remotes.hosts.iter().map(|host| (&host.name, &host.services));
        members
            .chain(remotes)
            .filter(|(_, services)| has(services))
            .map(|it| it.0.clone())
            .collect()
    }

    /// Powers a remote host on.
    pub fn remote_on(&mut self, at: usize, boots_for: Time) {
        if self.remotes.hosts[at].boot.is_none() {
            let boot = BootId::of(Machine(1_000 + at as u16), self.rng.any());
            self.remotes.hosts[at].boot = Some(boot);
            self.later(boots_for, What::Remote(Step::Start(at, boot)));
        }
    }

    /// Cuts a remote host's power.
    pub fn remote_off(&mut self, at: usize) {
        let host = &mut self.remotes.hosts[at];
        if host.boot.take().is_some() {
            (host.daemon, host.saved, host.stream, host.wakes_at) = (None, None, None, None);
            (host.services, host.starts, host.paused_until) = (Services::default(), 0, 0);
            let line = format!("* remote {} is powered off", host.name);
            self.tell(line);
        }
    }

    /// A guest has power exactly while the resource that it runs in is active.
    pub(crate) fn follow_parents(&mut self) {
        for at in self.remotes.guests.clone() {
            let parent = self.remotes.hosts[at].parent.as_deref().unwrap_or_default();
            let members = self.hosts.iter().map(|host| &host.run.services);
            let mut all = members.chain(self.remotes.hosts.iter().map(|host| &host.services));
            if all.any(|services| services.active.contains(parent)) {
                self.remote_on(at, 2 * SECOND);
            } else {
                self.remote_off(at);
            }
        }
    }

    pub(crate) fn remote_step(&mut self, step: Step) {
        if let Step::Start(at, boot) | Step::Wake(at, boot) | Step::AgentEnds(at, boot, _) = step {
            let host = &self.remotes.hosts[at];
            if host.boot != Some(boot) {
                return;
            }
            if self.now < host.paused_until {
                return self.later(100 * MS, What::Remote(step));
            }
        }
        match step {
            Step::Start(at, boot) => self.start_remote(at, boot),
            Step::Wake(at, _) => self.wake_remote(at),
            Step::AgentEnds(at, _, run) => self.remote_agent_ends(at, run),
            Step::Deliver(stream) => self.deliver(stream),
            Step::Checked(place, serial, _) if !self.is_life(place, serial) => {}
            Step::Checked(place, ..) if !self.hosts[place].is_working(self.now) => {
                self.later(100 * MS, What::Remote(step))
            }
            Step::Checked(place, _, answered) => {
                self.event(place, Event::NetworksChecked(answered))
            }
            Step::Switch(place, serial, order) => self.bmc_acts(place, serial, &order),
            Step::Fault => self.remote_fault(),
            Step::Repair(at) => self.repair_remote(at),
        }
    }

    pub(crate) fn switch_remote(&mut self, place: usize, serial: u64, order: DeviceOrder) {
        let Some(&at) = self.remotes.by_name.get(&order.target) else { return };
        if self.remotes.hosts[at].is_bmc_dead || self.net.no_bmc[place] {
            let reply = Reply::TimedOut { why: "no answer in time".into() };
            return self
                .later(order.timeout_ms * MS, What::CardSaid(place, serial, order.attempt, reply));
        }
        let delay = self.rng.between(20 * MS, 400 * MS);
        self.later(delay, What::Remote(Step::Switch(place, serial, Box::new(order))));
    }

    fn bmc_acts(&mut self, place: usize, serial: u64, order: &DeviceOrder) {
        let at = self.remotes.by_name[&order.target];
        let reply = match order.action {
            Action::Off => {
                self.remotes.fenced += 1;
                self.remote_off(at);
                Reply::ProvenOff { how: "seen off".into() }
            }
            Action::On => {
                self.remote_on(at, 8 * SECOND);
                Reply::On
            }
            Action::Status if self.remotes.hosts[at].boot.is_some() => Reply::On,
            Action::Status => Reply::Off,
            Action::Monitor => Reply::Works,
        };
        self.later(20 * MS, What::CardSaid(place, serial, order.attempt, reply));
    }

    pub(crate) fn check_remote_instances(&mut self) {
        let Remotes { exclusive, promotable, .. } = &self.remotes;
        let active = exclusive.iter().map(|id| (id, "active", self.holders(id)));
        let promoted = promotable.iter().map(|id| (id, "promoted", self.primaries(id)));
        let twice = active.chain(promoted).find(|(.., nodes)| nodes.len() > 1 && self.setup.fences);
        if let Some(what) = twice.map(|(id, role, nodes)| format!("{id} is {role} on {nodes:?}")) {
            self.violated(what);
        }
    }

    /// The table must allow whatever runs on a remote node. Large fleets skip this, because it is linear per entry.
    pub(crate) fn check_remote_tables(&mut self) {
        let is_checked = self.setup.fences && self.remotes.hosts.len() <= 16;
        let Some(table) = self.checks.latest.table.as_ref().filter(|_| is_checked) else { return };
        let states =
            || self.hosts.iter().filter_map(|host| Some(host.daemon.as_ref()?.node.state()));
        let found = self.remotes.hosts.iter_mut().find_map(|host| {
            let id = states().find_map(|state| state.remote_named(&host.name))?.node.id;
            hidden(table, (id, &host.name), &mut host.services)
        });
        if let Some(what) = found {
            self.violated(what);
        }
    }
}
