//! Remote and guest nodes: the production state machine of `rota-remoted` on simulated hosts.

mod chaos;
mod config;
mod daemon;
mod procedures;
pub mod scale;
mod streams;

use std::collections::{BTreeMap, BTreeSet};

use rota_engine::message::FenceDeviceRequest;
use rota_engine::{Input, RunId, StreamId};
use rota_execution::executor::remote::{Gateway, RemoteNode, RemoteSavedState};
use rota_fencing::{Action, Reply};
use rota_types::{BootId, MachineDigest, NodeName, Text};

pub use self::chaos::run;
pub use self::config::{FENCE_DEVICE_ID, RemoteFleet};
pub use self::procedures::MaintenanceScope;
use self::streams::Stream;
use crate::agents::HostServices;
use crate::clock::{MS, SECOND, Time};
use crate::table_check::find_untracked_role;
use crate::world::{SimEvent, World};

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
    /// Whether the fencing of a host without a recent fault is a violation.
    judges_fencing: bool,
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
    pub services: HostServices,
    /// The networks that are cut.
    pub cut: [bool; NETWORKS],
    /// The members that it cannot reach.
    pub unreachable: BTreeSet<usize>,
    /// Its software is frozen until then.
    pub paused_until: Time,
    /// Its firewall drops the checks of the management network. On a further network, that would be a loss.
    pub drops_checks: bool,
    /// Its firewall drops the streams to the members.
    pub drops_streams: bool,
    /// Its BMC does not answer.
    pub is_bmc_dead: bool,
    /// Its daemon is compromised, and reports under this name.
    pub poses_as: Option<NodeName>,
    daemon: Option<RemoteNode>,
    daemon_starts: u32,
    saved_state: Option<RemoteSavedState>,
    gateways: Vec<Gateway>,
    stream: Option<StreamId>,
    wakes_at: Option<Time>,
    /// Until when a fault justifies its fencing.
    suspect_until: Time,
}

impl RemoteHost {
    fn new(name: NodeName, parent: Option<Text>, gateways: Vec<Gateway>) -> Self {
        Self {
            name,
            parent,
            gateways,
            boot: None,
            services: HostServices::default(),
            cut: [false; NETWORKS],
            unreachable: BTreeSet::new(),
            paused_until: 0,
            is_bmc_dead: false,
            drops_checks: false,
            drops_streams: false,
            poses_as: None,
            daemon: None,
            daemon_starts: 0,
            saved_state: None,
            stream: None,
            wakes_at: None,
            suspect_until: 0,
        }
    }
}

/// An event. Those for a host name its index and boot.
#[derive(Clone, Debug)]
pub enum RemoteEvent {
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
    Switch(usize, u64, Box<FenceDeviceRequest>),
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
    pub fn remote_index(&self, name: &str) -> usize {
        self.remotes.by_name[&NodeName::from(name)]
    }

    /// The nodes of any kind on which a resource is really active.
    pub fn active_nodes(&self, resource: &str) -> Vec<NodeName> {
        self.nodes_with(|services| services.active.contains(resource))
    }

    /// The nodes of any kind on which a resource is really promoted.
    pub fn promoted_nodes(&self, resource: &str) -> Vec<NodeName> {
        self.nodes_with(|services| services.promoted.contains(resource))
    }

    fn nodes_with(&self, predicate: impl Fn(&HostServices) -> bool) -> Vec<NodeName> {
        let members = self.hosts.iter().map(|host| (&host.name, &host.run.services));
        let remotes = self.remotes.hosts.iter().map(|host| (&host.name, &host.services));
        members
            .chain(remotes)
            .filter(|(_, services)| predicate(services))
            .map(|it| it.0.clone())
            .collect()
    }

    /// Powers a remote host on.
    pub fn power_on_remote(&mut self, remote_index: usize, boot_time: Time) {
        if self.remotes.hosts[remote_index].boot.is_none() {
            let boot = BootId::new(MachineDigest(1_000 + remote_index as u16), self.rng.next_u64());
            self.remotes.hosts[remote_index].boot = Some(boot);
            self.schedule(boot_time, SimEvent::Remote(RemoteEvent::Start(remote_index, boot)));
        }
    }

    /// Cuts a remote host's power.
    pub fn power_off_remote(&mut self, remote_index: usize) {
        let host = &mut self.remotes.hosts[remote_index];
        if host.boot.take().is_some() {
            (host.daemon, host.saved_state, host.stream, host.wakes_at) = (None, None, None, None);
            (host.services, host.daemon_starts, host.paused_until) =
                (HostServices::default(), 0, 0);
            let line = format!("* remote {} is powered off", host.name);
            self.log(line);
        }
    }

    /// A guest has power exactly while the resource that it runs in is active.
    pub(crate) fn sync_guest_power(&mut self) {
        for remote_index in self.remotes.guests.clone() {
            let parent = self.remotes.hosts[remote_index].parent.as_deref().unwrap_or_default();
            let members = self.hosts.iter().map(|host| &host.run.services);
            let mut all = members.chain(self.remotes.hosts.iter().map(|host| &host.services));
            if all.any(|services| services.active.contains(parent)) {
                self.power_on_remote(remote_index, 2 * SECOND);
            } else {
                self.power_off_remote(remote_index);
            }
        }
    }

    pub(crate) fn on_remote_event(&mut self, event: RemoteEvent) {
        if let RemoteEvent::Start(remote_index, boot)
        | RemoteEvent::Wake(remote_index, boot)
        | RemoteEvent::AgentEnds(remote_index, boot, _) = event
        {
            let host = &self.remotes.hosts[remote_index];
            if host.boot != Some(boot) {
                return;
            }
            if self.now < host.paused_until {
                return self.schedule(100 * MS, SimEvent::Remote(event));
            }
        }
        match event {
            RemoteEvent::Start(remote_index, boot) => self.start_remote(remote_index, boot),
            RemoteEvent::Wake(remote_index, _) => self.wake_remote(remote_index),
            RemoteEvent::AgentEnds(remote_index, _, run) => {
                self.finish_remote_agent(remote_index, run)
            }
            RemoteEvent::Deliver(stream) => self.deliver_stream(stream),
            RemoteEvent::Checked(host_index, daemon_serial, _)
                if !self.is_current_daemon(host_index, daemon_serial) => {}
            RemoteEvent::Checked(host_index, ..)
                if !self.hosts[host_index].is_working(self.now) =>
            {
                self.schedule(100 * MS, SimEvent::Remote(event))
            }
            RemoteEvent::Checked(host_index, _, answered) => {
                self.push_input(host_index, Input::NetworksChecked(answered))
            }
            RemoteEvent::Switch(host_index, daemon_serial, order) => {
                self.execute_remote_bmc_command(host_index, daemon_serial, &order)
            }
            RemoteEvent::Fault => self.inject_remote_fault(),
            RemoteEvent::Repair(remote_index) => self.repair_remote(remote_index),
        }
    }

    pub(crate) fn send_remote_bmc_command(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        order: FenceDeviceRequest,
    ) {
        let Some(&remote_index) = self.remotes.by_name.get(&order.target) else { return };
        if self.remotes.hosts[remote_index].is_bmc_dead || self.net.no_bmc[host_index] {
            let reply = Reply::TimedOut { why: "no answer in time".into() };
            return self.schedule(
                order.timeout_ms * MS,
                SimEvent::BmcReplied(host_index, daemon_serial, order.attempt, reply),
            );
        }
        let delay = self.rng.between(20 * MS, 400 * MS);
        self.schedule(
            delay,
            SimEvent::Remote(RemoteEvent::Switch(host_index, daemon_serial, Box::new(order))),
        );
    }

    fn execute_remote_bmc_command(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        order: &FenceDeviceRequest,
    ) {
        let remote_index = self.remotes.by_name[&order.target];
        let reply = match order.action {
            Action::Off => {
                self.remotes.fenced += 1;
                self.check_fencing_is_justified(remote_index);
                self.power_off_remote(remote_index);
                Reply::ProvenOff { how: "seen off".into() }
            }
            Action::On => {
                self.power_on_remote(remote_index, 8 * SECOND);
                Reply::On
            }
            Action::Status if self.remotes.hosts[remote_index].boot.is_some() => Reply::On,
            Action::Status => Reply::Off,
            Action::Monitor => Reply::Works,
        };
        self.schedule(
            20 * MS,
            SimEvent::BmcReplied(host_index, daemon_serial, order.attempt, reply),
        );
    }

    pub(crate) fn check_remote_instances(&mut self) {
        let Remotes { exclusive, promotable, .. } = &self.remotes;
        let active = exclusive.iter().map(|id| (id, "active", self.active_nodes(id)));
        let promoted = promotable.iter().map(|id| (id, "promoted", self.promoted_nodes(id)));
        let twice = active.chain(promoted).find(|(.., nodes)| nodes.len() > 1 && self.setup.fences);
        if let Some(description) =
            twice.map(|(id, role, nodes)| format!("{id} is {role} on {nodes:?}"))
        {
            self.record_violation(description);
        }
    }

    /// The table must allow whatever runs on a remote node. Large fleets skip this, because it is linear per entry.
    pub(crate) fn check_remote_tables(&mut self) {
        let is_checked = self.setup.fences && self.remotes.hosts.len() <= 16;
        let Some(table) = self.checks.latest_table.table.as_ref().filter(|_| is_checked) else {
            return;
        };
        let states =
            || self.hosts.iter().filter_map(|host| Some(host.daemon.as_ref()?.node.state()));
        let found = self.remotes.hosts.iter_mut().find_map(|host| {
            let (state, id) = states()
                .find_map(|state| Some((state, state.remote_named(&host.name)?.node.id)))?;
            // An unknown host, which is lost without a daemon's start number, may run anything until it is probed. It can
            // still receive a request that was sent before the cluster's recovery.
            if state.lost_remotes().any(|(it, lost)| it.node.id == id && lost.start.0 == 0) {
                host.services.activated.clear();
            }
            find_untracked_role(table, (id, &host.name), &mut host.services)
        });
        if let Some(description) = found {
            self.record_violation(description);
        }
    }
}
