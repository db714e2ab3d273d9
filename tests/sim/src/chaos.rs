//! Random faults: what breaks, when, and for how long.

use crate::client::ClientAction;
use crate::clock::{MS, SECOND, Time};
use crate::rng::Rng;
use crate::world::{SimEvent, World};

mod agents;
mod disks;
mod hosts;
mod messages;
mod migrations;
mod network;
mod node_replacement;
mod repair;
mod role_interference;

/// How often each kind of fault happens, as weights.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultProfile {
    /// Milliseconds between two faults, on average.
    pub pace_ms: u64,
    /// Power-cuts.
    pub power: u64,
    /// Crashes of daemons.
    pub crash: u64,
    /// Pauses of hosts and main loops.
    pub pause: u64,
    /// Cuts of networks.
    pub cut: u64,
    /// Loss and delay.
    pub network_faults: u64,
    /// BMC faults.
    pub cards: u64,
    /// Agents that fail, and services that die.
    pub agents: u64,
    /// What administrators do.
    pub admin: u64,
    /// Lost stores.
    pub store: u64,
    /// Changes by clients.
    pub change: u64,
    /// Jumps of wall clocks.
    pub walls: u64,
    /// What administrators do to the configuration of a rough world.
    pub edits: u64,
    /// Disks that are full, slow, stalled or failing.
    pub disk: u64,
    /// Message loss while heartbeats pass.
    pub post: u64,
    /// Hosts that are removed, and replaced or used again.
    pub members: u64,
    /// Hosts whose `/run` is emptied while they run.
    pub memory: u64,
    /// BMCs of powered-off hosts that lie, or control another host.
    pub lies: u64,
    /// Faults of the DC during a promotion or a fencing.
    pub dc: u64,
    /// Migrations, and faults during them.
    pub moves: u64,
    /// Operations of a primary, and administrators who interfere with them.
    pub meddles: u64,
    /// Restarts of BMCs, after which they report a running host as off. Hosts then also have BMCs that report "off"
    /// early, and watchdogs that fire late.
    pub firmware: u64,
    /// Whether logs are large, so that daemons need long to open them.
    pub logs: u64,
    /// Whether administrators withdraw fencing requests.
    pub regrets: bool,
    /// Whether a migrating service is probed, by agents that report long after their check.
    pub hasty: bool,
    /// Whether daemons are killed while they run a fence device. Off by default, because it would change the seeds that
    /// tests replay.
    pub drivers: bool,
}

impl FaultProfile {
    /// Nothing breaks; clients write something now and then.
    pub const NO_FAULTS: Self = Self {
        pace_ms: 1_500,
        power: 0,
        crash: 0,
        pause: 0,
        cut: 0,
        network_faults: 0,
        cards: 0,
        agents: 0,
        admin: 0,
        store: 0,
        change: 1,
        walls: 0,
        edits: 0,
        disk: 0,
        post: 0,
        members: 0,
        memory: 0,
        lies: 0,
        dc: 0,
        moves: 0,
        meddles: 0,
        firmware: 0,
        logs: 0,
        regrets: false,
        hasty: false,
        drivers: false,
    };

    /// The profile of a seed: some kinds are left out, so that others show what they do alone.
    pub fn from_seed(seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x00c4_a050);
        let mut weight = |most: u64| if rng.chance(450) { rng.between(1, most) } else { 0 };
        let (power, crash, pause, cut) = (weight(6), weight(6), weight(5), weight(8));
        let (packet_loss, bmc_faults, agents) = (weight(5), weight(6), weight(8));
        let (admin, store) = (weight(3), weight(2));
        let mean_interval_ms = [400, 1_500, 4_000, 12_000][rng.index(4)];
        Self {
            pace_ms: mean_interval_ms,
            power,
            crash,
            pause,
            cut,
            network_faults: packet_loss,
            cards: bmc_faults,
            agents,
            admin,
            store,
            change: 4,
            ..Self::NO_FAULTS
        }
    }

    /// The profile of a `--rough` seed, which adds agent faults and configuration changes.
    pub fn extended_from_seed(seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x0070_0c4a);
        let (agents, edits) = (rng.between(3, 12), rng.between(0, 4));
        let mut rare_weight = || if rng.chance(300) { rng.between(1, 3) } else { 0 };
        let (disk, message_loss) = (rare_weight(), rare_weight());
        let (members, memory, false_bmc_reports) = (rare_weight(), rare_weight(), rare_weight());
        let (dc, logs) = (rare_weight(), rare_weight());
        let plain = Self::from_seed(seed);
        Self {
            agents,
            edits,
            disk,
            post: message_loss,
            members,
            memory,
            lies: false_bmc_reports,
            dc,
            logs,
            ..plain
        }
    }

    /// The same with frequent migrations, spaced so that they can progress.
    pub fn with_migrations(self) -> Self {
        Self { moves: 20, pace_ms: self.pace_ms.clamp(3_000, 6_000), ..self }
    }

    /// The same with frequent disk faults, and with power cuts and crashes that expose lost writes.
    pub fn with_disk_faults(self) -> Self {
        let (power, crash) = (self.power.max(2), self.crash.max(2));
        Self { disk: 8, power, crash, pace_ms: self.pace_ms.clamp(1_500, 4_000), ..self }
    }

    /// The same with frequent operations on a primary.
    pub fn with_role_interference(self) -> Self {
        Self { meddles: 20, pace_ms: self.pace_ms.clamp(3_000, 6_000), ..self }
    }
}

/// The end of a fault, or a delayed fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultEvent {
    /// The power comes back.
    PowerOn(usize),
    /// One direction between two hosts works again.
    Mend(usize, usize),
    /// Packet loss and delay end.
    Weather,
    /// The BMC works again.
    Card(usize),
    /// A BMC has held the power button for long enough.
    ButtonHeld(usize),
    /// The host reaches the BMCs again.
    CardNet(usize),
    /// A daemon that left is started again.
    Return(usize),
    /// Broken agents are repaired.
    Packages,
    /// The pending fault hits the DC.
    Ambush,
    /// The daemon that runs a fence device on this host is killed.
    KillDriver(usize),
    /// A fault hits the migration between these hosts.
    Migration(usize, usize),
    /// An administrator interferes with an operation of this piece on this host.
    Meddle(usize, usize),
    /// A removed host joins again.
    Member(usize),
    /// The disk recovers.
    Disk(usize),
    /// Messages from one host to the other arrive again.
    Post(usize, usize),
    /// Messages of all types arrive again.
    Kinds,
    /// A link flaps this many more times.
    Flap(usize, usize, u32),
}

impl World {
    /// Starts the random faults.
    pub fn start_faults(&mut self) {
        self.calm = false;
        if self.profile.disk > 0 {
            (0..self.hosts.len()).for_each(|host| self.repair_disk(host));
        }
        self.schedule(SECOND, SimEvent::Chance);
    }

    pub(crate) fn on_fault_timer(&mut self) {
        if self.calm {
            return;
        }
        let pace = self.profile.pace_ms;
        let wait = self.rng.between(pace / 5, pace * 9 / 5);
        self.schedule(wait * MS, SimEvent::Chance);
        self.inject_random_fault();
    }

    fn inject_random_fault(&mut self) {
        let p = self.profile.clone();
        let weights = [
            p.power,
            p.crash,
            p.pause,
            p.cut,
            p.network_faults,
            p.cards,
            p.agents,
            p.admin,
            p.store,
            p.change,
            p.walls,
            p.edits,
            p.disk,
            p.post,
            p.members,
            p.memory,
            p.lies,
            p.dc,
            p.moves,
            p.meddles,
            p.firmware,
        ];
        let mut roll = self.rng.below(weights.iter().sum());
        let mut kind = 0;
        for (index, weight) in weights.iter().enumerate() {
            if roll < *weight {
                kind = index;
                break;
            }
            roll -= weight;
        }
        let host = self.rng.index(self.hosts.len());
        match kind {
            0 => self.inject_power_cut(host),
            1 => self.inject_daemon_crash(host),
            2 => self.inject_pause(host),
            3 => self.inject_network_cut(host),
            4 => self.inject_packet_loss(),
            5 => self.inject_bmc_fault(host),
            6 => self.inject_agent_fault(host),
            7 => self.inject_admin_action(host),
            8 => self.inject_store_loss(host),
            10 => self.inject_clock_jump(host),
            11 => self.inject_config_change(),
            12 => self.inject_disk_fault(host),
            13 => self.inject_message_loss(host),
            14 => self.inject_node_replacement(host),
            15 => self.inject_runtime_state_loss(host),
            16 => self.inject_false_bmc_reports(host),
            17 => self.arm_dc_fault(),
            18 => self.trigger_migration(),
            19 => self.inject_primary_fault(),
            20 => self.inject_bmc_restart(host),
            _ => self.run_client_action(ClientAction::Change),
        }
    }

    pub(crate) fn random_duration(&mut self) -> Time {
        match self.rng.below(4) {
            0 => self.rng.between(50 * MS, 900 * MS),
            1 => self.rng.between(SECOND, 5 * SECOND),
            2 => self.rng.between(3 * SECOND, 20 * SECOND),
            _ => self.rng.between(10 * SECOND, 70 * SECOND),
        }
    }
}
