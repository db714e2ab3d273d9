//! One host: its power, its disk, its services, and the daemon that runs on it.

use std::collections::BTreeMap;

use rota_engine::Node;
use rota_engine::entry::Member;
use rota_engine::keys::KeyRing;
use rota_membership::Membership;
use rota_types::{BootId, Incarnation, NodeId, NodeName};

use crate::agents::HostServices;
use crate::bmc::BmcBehaviour;
use crate::clock::{Clock, SECOND, Time};
use crate::daemon::watchdog::ArmedWatchdog;
use crate::disk::SimDisk;
use crate::world::SimEvent;

/// The simulated cluster's name, as encoded in a daemon's runtime state.
pub(crate) const ENCODED_CLUSTER_NAME: &[u8] = b"\xa3sim";

/// One host.
pub struct Host {
    /// Its name.
    pub name: NodeName,
    /// Its node ID.
    pub id: NodeId,
    /// The present boot; none while the power is off.
    pub boot: Option<BootId>,
    /// Its monotonic clock, of this boot.
    pub clock: Clock,
    /// Its BMC.
    pub bmc: BmcBehaviour,
    /// How its BMC and its watchdog work.
    pub firmware: crate::firmware::Firmware,
    /// Whether its `/run` was ever emptied while it ran.
    pub has_lost_memory: bool,
    /// The feature level of its Rota release.
    pub level: u32,
    /// What survives a power-cut.
    pub disk: Disk,
    /// What does not.
    pub run: VolatileState,
    /// The daemon, while it runs.
    pub daemon: Option<Daemon>,
    /// The daemon was shut down, and is not restarted automatically.
    pub departed: bool,
    /// The whole host is paused until then.
    pub paused_until: Time,
    /// The daemon's main loop hangs until then; its heartbeats continue.
    pub hung_until: Time,
    /// A deliberate bug: the main loop is at work on something else until then.
    pub busy_until: Time,
    /// An extra delay of the messages and watchdog feeds of this host.
    pub letters_late: Time,
    /// What waits for the end of a pause.
    pub deferred: Vec<SimEvent>,
    /// What waits for the main loop.
    pub deferred_loop: Vec<SimEvent>,
    /// A BMC has powered it off, and not on again.
    pub off_by_card: bool,
    /// The PDUs that have cut one of its two power supplies.
    pub dead_supplies: std::collections::BTreeSet<rota_types::Text>,
    /// A boot is under way.
    pub booting: bool,
    /// When it was switched on last.
    pub on_since: Time,
    /// Since when the host cannot talk to a majority (as the checker sees it).
    pub alone_since: Option<Time>,
}

/// What survives a power-cut.
pub struct Disk {
    /// The log.
    pub log: SimDisk,
    /// Whether this host belongs to the cluster at all.
    pub provisioned: bool,
    /// Whether it has already created the cluster.
    pub founded: bool,
    /// Its keys, represented only by their numbers.
    pub keys: KeyRing<()>,
    /// Its list of nodes.
    pub roster: Vec<Member>,
}

/// What a power cut destroys: `/run` and all processes.
#[derive(Default)]
pub struct VolatileState {
    /// How often the daemon was started in this boot.
    pub starts: u32,
    /// The daemon's saved runtime state.
    pub memory: Option<Vec<u8>>,
    /// Its watchdog, while that is armed.
    pub dog: Option<ArmedWatchdog>,
    /// Services and agents.
    pub services: HostServices,
}

/// A running daemon.
pub struct Daemon {
    /// Identifies this daemon in scheduled events.
    pub serial: u64,
    /// Its incarnation.
    pub incarnation: Incarnation,
    /// The node.
    pub node: Node,
    /// Its heartbeats.
    pub membership: Membership,
    /// Rounds of the main loop.
    pub progress: u64,
    /// Identifies the latest wake-up request of the heartbeat thread.
    pub member_wake: u64,
    /// When the node will be woken for its monitors.
    pub node_wake: Option<Time>,
    /// A round of its main loop is about to begin.
    pub round_due: bool,
    /// The daemon crashes after carrying out so many more effects.
    pub crash_after: Option<u32>,
    /// The link that was last good to each peer.
    pub links: BTreeMap<NodeId, usize>,
    /// The applied index at the last check.
    pub checked: u64,
}

impl VolatileState {
    /// The state after a power cut, which only broken agents survive.
    pub fn after_power_cut(&mut self) -> Self {
        let mut left = Self::default();
        left.services.broken = std::mem::take(&mut self.services.broken);
        left
    }
}

/// How long a main loop may stall and still count as responsive.
const RESPONSIVE_STALL_MAX: Time = 2 * SECOND;

impl Host {
    /// Whether the daemon responds, possibly after a short stall.
    pub fn is_responsive(&self, now: Time) -> bool {
        self.daemon.is_some()
            && now >= self.paused_until
            && now + RESPONSIVE_STALL_MAX >= self.hung_until
    }

    /// Whether the daemon is running and not stalled.
    pub fn is_working(&self, now: Time) -> bool {
        self.daemon.is_some() && now >= self.paused_until && now >= self.hung_until
    }
}
