//! Randomly chosen faults.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use rota_lab::{Cluster, Host, Lab, Link};

/// A generator of numbers (splitmix64): the same faults for the same seed.
pub struct Dice(u64);

impl Dice {
    /// The faults of this seed.
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    fn throw(&mut self, sides: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % sides as u64).expect("below a usize")
    }

    /// How long something stays broken.
    pub fn pause(&mut self) -> Duration {
        Duration::from_millis([50, 300, 700, 1_500, 4_000][self.throw(5)])
    }
}

/// A fault and the hosts that it affects.
pub struct Fault {
    kind: Kind,
    hosts: Vec<Arc<Host>>,
}

#[derive(Clone, Copy, Debug)]
enum Kind {
    PowerCut,
    PowerCutOfAll,
    Isolated,
    Apart,
    CableCut,
    Loss,
    Frozen,
    DaemonKilled,
    DaemonsKilled,
    ServiceKilled,
    StateLost,
    Standby,
    Edited,
    Refreshed,
}

const KINDS: [Kind; 14] = [
    Kind::PowerCut,
    Kind::PowerCutOfAll,
    Kind::Isolated,
    Kind::Apart,
    Kind::CableCut,
    Kind::Loss,
    Kind::Frozen,
    Kind::DaemonKilled,
    Kind::DaemonsKilled,
    Kind::ServiceKilled,
    Kind::StateLost,
    Kind::Standby,
    Kind::Edited,
    Kind::Refreshed,
];

impl Fault {
    /// Picks a random fault.
    pub fn draw(dice: &mut Dice, all: &[Arc<Host>]) -> Self {
        let kind = KINDS[dice.throw(KINDS.len())];
        let first = dice.throw(all.len());
        let count = match kind {
            Kind::PowerCutOfAll | Kind::DaemonsKilled => all.len(),
            Kind::Apart => 2,
            _ => 1,
        };
        let hosts = (0..count).map(|more| Arc::clone(&all[(first + more) % all.len()])).collect();
        Self { kind, hosts }
    }

    /// Asserts that an injection or repair succeeded, unless its host has been fenced meanwhile.
    pub fn checked(&self, done: Result<()>) {
        if let Err(why) = done {
            println!("   {why}");
            assert!(self.hosts.iter().any(|host| !host.is_on()), "{self}: {why:?}");
        }
    }

    /// Injects the fault.
    pub fn strike(&self, lab: &Lab, cluster: &Cluster<'_>) -> Result<()> {
        let host = &self.hosts[0];
        match self.kind {
            Kind::PowerCut | Kind::PowerCutOfAll => {
                self.hosts.iter().try_for_each(|host| host.power_off())
            }
            Kind::Isolated => lab.isolate(host),
            Kind::Apart => lab.part(host, &self.hosts[1]),
            Kind::CableCut => lab.cut(host, Link::Ring0),
            Kind::Loss => lab.loss(host, Link::Ring0, 30),
            Kind::Frozen => host.pause(),
            Kind::DaemonKilled | Kind::DaemonsKilled => {
                self.hosts.iter().try_for_each(|host| cluster.kill_daemon(host))
            }
            // Where it does not run there is nothing to kill.
            Kind::ServiceKilled => {
                host.sh("pkill -9 -f '[r]ota-lab-tool names 7778' || true").map(drop)
            }
            Kind::StateLost => host.sh("rm -f /run/Stateful-st.state /run/Dummy-*").map(drop),
            Kind::Standby => rota(cluster, host, &["node", "standby", host.name()]),
            Kind::Edited => rota(cluster, host, &["resource", "update", "first", "fake=a"]),
            Kind::Refreshed => rota(cluster, host, &["resource", "refresh"]),
        }
    }

    /// Repairs what the cluster does not repair itself.
    pub fn mend(&self, lab: &Lab, cluster: &Cluster<'_>) -> Result<()> {
        let host = &self.hosts[0];
        match self.kind {
            // No node is left to power the others on.
            Kind::PowerCutOfAll => self.hosts.iter().try_for_each(|host| host.power_on()),
            // It may have been fenced meanwhile.
            Kind::Frozen => host.resume().or(Ok(())),
            Kind::Standby => rota(cluster, host, &["node", "unstandby", host.name()]),
            Kind::Edited => rota(cluster, host, &["resource", "update", "first", "fake=b"]),
            _ => lab.heal(),
        }
    }
}

fn rota(cluster: &Cluster<'_>, host: &Host, words: &[&str]) -> Result<()> {
    let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
    cluster.rota(host, &words).map(drop)
}

impl fmt::Display for Fault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<&str> = self.hosts.iter().map(|host| host.name()).collect();
        write!(out, "{:?} {}", self.kind, names.join(" "))
    }
}
