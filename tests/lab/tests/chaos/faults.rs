//! Randomly chosen faults.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use rota_lab::{Cluster, Host, Lab, Link};

/// A generator of numbers (splitmix64): the same faults for the same seed.
pub struct Rng(u64);

impl Rng {
    /// The faults of this seed.
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % bound as u64).expect("below a usize")
    }

    /// How long something stays broken.
    pub fn fault_duration(&mut self) -> Duration {
        Duration::from_millis([50, 300, 700, 1_500, 4_000][self.below(5)])
    }
}

/// A fault and the hosts that it affects.
pub struct Fault {
    kind: FaultKind,
    hosts: Vec<Arc<Host>>,
}

#[derive(Clone, Copy, Debug)]
enum FaultKind {
    PowerCut,
    PowerCutOfAll,
    Isolated,
    PairDisconnected,
    CableCut,
    PacketLoss,
    Frozen,
    DaemonKilled,
    DaemonsKilled,
    ServiceKilled,
    StateLost,
    Standby,
    ResourceUpdated,
    ResourcesRefreshed,
}

const KINDS: [FaultKind; 14] = [
    FaultKind::PowerCut,
    FaultKind::PowerCutOfAll,
    FaultKind::Isolated,
    FaultKind::PairDisconnected,
    FaultKind::CableCut,
    FaultKind::PacketLoss,
    FaultKind::Frozen,
    FaultKind::DaemonKilled,
    FaultKind::DaemonsKilled,
    FaultKind::ServiceKilled,
    FaultKind::StateLost,
    FaultKind::Standby,
    FaultKind::ResourceUpdated,
    FaultKind::ResourcesRefreshed,
];

impl Fault {
    /// Picks a random fault.
    pub fn random(rng: &mut Rng, all_hosts: &[Arc<Host>]) -> Self {
        let kind = KINDS[rng.below(KINDS.len())];
        let first = rng.below(all_hosts.len());
        let count = match kind {
            FaultKind::PowerCutOfAll | FaultKind::DaemonsKilled => all_hosts.len(),
            FaultKind::PairDisconnected => 2,
            _ => 1,
        };
        let hosts = (0..count)
            .map(|more| Arc::clone(&all_hosts[(first + more) % all_hosts.len()]))
            .collect();
        Self { kind, hosts }
    }

    /// Asserts that an injection or repair succeeded, unless its host has been fenced meanwhile.
    pub fn assert_ok_or_fenced(&self, result: Result<()>) {
        if let Err(why) = result {
            println!("   {why}");
            assert!(self.hosts.iter().any(|host| !host.is_on()), "{self}: {why:?}");
        }
    }

    /// Injects the fault.
    pub fn inject(&self, lab: &Lab, cluster: &Cluster<'_>) -> Result<()> {
        let host = &self.hosts[0];
        match self.kind {
            FaultKind::PowerCut | FaultKind::PowerCutOfAll => {
                self.hosts.iter().try_for_each(|host| host.power_off())
            }
            FaultKind::Isolated => lab.isolate(host),
            FaultKind::PairDisconnected => lab.disconnect(host, &self.hosts[1]),
            FaultKind::CableCut => lab.cut(host, Link::Ring0),
            FaultKind::PacketLoss => lab.set_packet_loss(host, Link::Ring0, 30),
            FaultKind::Frozen => host.pause(),
            FaultKind::DaemonKilled | FaultKind::DaemonsKilled => {
                self.hosts.iter().try_for_each(|host| cluster.kill_daemon(host))
            }
            // Where it does not run there is nothing to kill.
            FaultKind::ServiceKilled => {
                host.sh("pkill -9 -f '[r]ota-lab-tool names 7778' || true").map(drop)
            }
            FaultKind::StateLost => host.sh("rm -f /run/Stateful-st.state /run/Dummy-*").map(drop),
            FaultKind::Standby => run_rota(cluster, host, &["node", "standby", host.name()]),
            FaultKind::ResourceUpdated => {
                run_rota(cluster, host, &["resource", "update", "first", "fake=a"])
            }
            FaultKind::ResourcesRefreshed => run_rota(cluster, host, &["resource", "refresh"]),
        }
    }

    /// Repairs what the cluster does not repair itself.
    pub fn repair(&self, lab: &Lab, cluster: &Cluster<'_>) -> Result<()> {
        let host = &self.hosts[0];
        match self.kind {
            // No node is left to power the others on.
            FaultKind::PowerCutOfAll => self.hosts.iter().try_for_each(|host| host.power_on()),
            // It may have been fenced meanwhile.
            FaultKind::Frozen => host.resume().or(Ok(())),
            FaultKind::Standby => run_rota(cluster, host, &["node", "unstandby", host.name()]),
            FaultKind::ResourceUpdated => {
                run_rota(cluster, host, &["resource", "update", "first", "fake=b"])
            }
            _ => lab.heal(),
        }
    }
}

fn run_rota(cluster: &Cluster<'_>, host: &Host, args: &[&str]) -> Result<()> {
    let args: Vec<String> = args.iter().map(|word| (*word).to_owned()).collect();
    cluster.run_rota(host, &args).map(drop)
}

impl fmt::Display for Fault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<&str> = self.hosts.iter().map(|host| host.name()).collect();
        write!(out, "{:?} {}", self.kind, names.join(" "))
    }
}
