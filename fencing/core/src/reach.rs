//! Fencing coverage: the results of each node's device tests, and which nodes could fence which. This only informs the
//! operator and decides no fencing.

mod agenda;
mod flaws;
mod index;
mod words;

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{BootId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

pub use agenda::{Turn, next_turn};
pub use flaws::why_unused;
use index::Index;

use crate::device::{Device, DeviceId};
use crate::executors::Executor;
use crate::proof::Reply;
use crate::topology::Topology;

/// The result of testing one device from one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    /// The testing node.
    pub node: NodeName,
    /// The device.
    pub device: DeviceId,
    /// The target, or `None` if the device has none.
    pub target: Option<NodeName>,
    /// The time of the test.
    pub at: WallTime,
    /// The power state, or why there is none.
    pub reply: Reply,
    /// The test's duration in milliseconds, including the login.
    pub took_ms: u64,
    /// The round-trip time in an open session, in microseconds.
    pub round_trip_us: Option<u64>,
    /// The connection details: cipher suite and privilege, or certificate.
    pub session: Option<Text>,
    /// Warnings about a device that responds.
    pub concerns: Vec<Text>,
    /// The device reports a live node as off, so it controls another host.
    #[serde(default)]
    pub misleads: bool,
}

impl Look {
    /// Whether the test succeeded.
    pub fn is_good(&self) -> bool {
        matches!(self.reply, Reply::On | Reply::Off | Reply::Works)
    }
}

/// Turns "off" into a refusal if the target was alive in the same boot, both at the test and after its loss would have
/// been detected (`heard`). The device then controls another host, and would wrongly confirm fencing.
pub fn judged(reply: Reply, target: &NodeName, heard: [Option<BootId>; 2]) -> Reply {
    // A VM may have rebooted in between, in which case the device was right.
    let is_heard = matches!(heard, [Some(then), Some(later)] if then == later);
    match reply {
        Reply::Off if is_heard => Reply::Refused {
            why: format!(
                "it reports {target} as off while that node is sending heartbeats: this device controls another host"
            )
            .into(),
        },
        other => other,
    }
}

/// Adds test results. A node tests a device for all targets at once, so its earlier results for that device are
/// replaced.
pub fn learn(known: &mut Vec<Look>, news: Vec<Look>) {
    let replaced: BTreeSet<_> = news.iter().map(|new| (&new.node, &new.device)).collect();
    known.retain(|old| !replaced.contains(&(&old.node, &old.device)));
    known.extend(news);
}

/// The inputs of the coverage analysis.
#[derive(Clone, Copy, Debug)]
pub struct World<'a> {
    /// The devices.
    pub devices: &'a [Device],
    /// Their levels.
    pub topology: &'a Topology,
    /// The online nodes, as executors and as targets.
    pub nodes: &'a [Executor],
}

/// The fencing coverage of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cover {
    /// The node.
    pub target: NodeName,
    /// The devices configured for it.
    pub devices: Vec<DeviceId>,
    /// The other nodes that can each fence it alone.
    pub by: Vec<NodeName>,
    /// The other nodes that have not tested the devices yet.
    pub unasked: Vec<NodeName>,
    /// No single node can fence it, but together they reach all devices of a level.
    pub together: bool,
    /// The failed tests.
    pub failures: Vec<Failure>,
    /// Configuration errors in its devices and levels.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub flaws: Vec<Text>,
}

/// A failed device test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The testing node.
    pub node: NodeName,
    /// The device.
    pub device: DeviceId,
    /// The device's reply.
    pub why: Text,
}

/// The fencing coverage of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reach {
    /// The test results.
    pub looks: Vec<Look>,
    /// The coverage of each target.
    pub covers: Vec<Cover>,
    /// A one-sentence summary.
    pub verdict: Text,
    /// The problems, each with its remedy.
    pub troubles: Vec<Text>,
}

impl Reach {
    /// Computes the coverage, ignoring results from absent nodes and removed devices.
    pub fn new(world: World<'_>, looks: Vec<Look>) -> Self {
        Self::with_witnesses(world, looks, &[])
    }

    /// Like [`Reach::new`]. A witness can fence other nodes, but is a target only if fencing is configured for it.
    pub fn with_witnesses(world: World<'_>, looks: Vec<Look>, witnesses: &[NodeName]) -> Self {
        Self::with_remotes(world, looks, witnesses, &[])
    }

    /// Like [`Reach::with_witnesses`]. Remote hosts are targets, and fence no other node.
    pub fn with_remotes(
        world: World<'_>,
        mut looks: Vec<Look>,
        witnesses: &[NodeName],
        remotes: &[NodeName],
    ) -> Self {
        let targets: Vec<_> = world.nodes.iter().map(|node| &node.name).chain(remotes).collect();
        let index = Index::new(world.devices, &targets);
        looks.retain(|look| {
            world.nodes.iter().any(|node| node.name == look.node)
                && index.get(&look.device).is_some()
        });
        let found = Found::new(&looks);
        let mut covers: Vec<Cover> =
            targets.iter().map(|target| cover(world, &index, &found, target)).collect();
        covers.retain(|cover| cover.is_configured() || !witnesses.contains(&cover.target));
        let subject = match covers.len() == targets.len() {
            true => "every node",
            false => "every node that runs resources",
        };
        let others = world.nodes.len().saturating_sub(1);
        Self {
            verdict: words::verdict(subject, &covers, others),
            troubles: covers.iter().filter_map(|cover| cover.trouble(others)).collect(),
            covers,
            looks,
        }
    }

    /// Restricts the report to one node or device.
    #[must_use]
    pub fn about(mut self, node: Option<&str>, device: Option<&str>) -> Self {
        let others = self.others();
        let is_node = |name: &NodeName| node.is_none_or(|node| name.as_str() == node);
        let is_device = |id: &DeviceId| device.is_none_or(|device| id.0 == *device);
        self.covers.retain(|cover| {
            is_node(&cover.target) && (device.is_none() || cover.devices.iter().any(is_device))
        });
        self.looks.retain(|look| {
            is_device(&look.device) && look.target.as_ref().map_or(node.is_none(), is_node)
        });
        let names: Vec<&str> = self.covers.iter().map(|cover| cover.target.as_str()).collect();
        self.verdict = words::verdict(&names.join(", "), &self.covers, others);
        self.troubles = self.covers.iter().filter_map(|cover| cover.trouble(others)).collect();
        self
    }

    /// The number of nodes other than a target, including witnesses.
    pub fn others(&self) -> usize {
        let named = self.covers.iter().flat_map(|it| it.unasked.iter().chain([&it.target]));
        let nodes: BTreeSet<_> = named.chain(self.looks.iter().map(|look| &look.node)).collect();
        nodes.len().saturating_sub(1)
    }

    /// Whether every target can be fenced by another node.
    pub fn is_whole(&self) -> bool {
        self.covers.iter().all(Cover::is_good)
    }
}

impl Cover {
    /// The known problem with this node's coverage and its remedy, if any. `others` is the number of other nodes.
    pub fn trouble(&self, others: usize) -> Option<Text> {
        words::trouble(self, others)
    }

    /// Whether any device or level is configured for the target, usable or not.
    pub fn is_configured(&self) -> bool {
        !self.devices.is_empty() || !self.flaws.is_empty()
    }

    /// The failed tests as one message, which is empty if there are none.
    pub fn reasons(&self) -> String {
        words::reasons(&self.failures)
    }

    /// Whether other nodes can fence it.
    pub fn is_good(&self) -> bool {
        !self.by.is_empty() || self.together
    }
}

/// Test results by testing node, device and target.
struct Found<'a>(BTreeMap<(&'a NodeName, &'a DeviceId, &'a NodeName), &'a Look>);

/// The state of one node's access to a device.
enum Known<'a> {
    Good,
    Bad(&'a Reply),
    /// The node has not tested the device.
    Untried,
    Barred,
}

impl<'a> Found<'a> {
    fn new(looks: &'a [Look]) -> Self {
        let keyed =
            |look: &'a Look| Some(((&look.node, &look.device, look.target.as_ref()?), look));
        Self(looks.iter().filter_map(keyed).collect())
    }

    fn of(&self, node: &Executor, device: &DeviceId, target: &NodeName) -> Known<'a> {
        match self.0.get(&(&node.name, device, target)) {
            _ if node.barred.contains(device) => Known::Barred,
            None => Known::Untried,
            Some(look) if look.is_good() => Known::Good,
            Some(look) => Known::Bad(&look.reply),
        }
    }
}

/// The alternative sets of devices that can fence the node. All devices of a set must succeed.
fn ways(world: World<'_>, index: &Index<'_>, target: &NodeName) -> Vec<Vec<DeviceId>> {
    let device = |id: &DeviceId| index.get(id);
    let covers =
        |id: &DeviceId| device(id).is_some_and(|device| device.targets.plug(target).is_some());
    let fences = |id: &DeviceId| device(id).is_some_and(|device| device.fences(target));
    match world.topology.levels_of(target) {
        Some(mut levels) => {
            levels.retain(|level| level.iter().all(covers) && level.iter().any(fences));
            levels
        }
        None => index.fencing(target).iter().map(|device| vec![device.id.clone()]).collect(),
    }
}

fn cover(world: World<'_>, index: &Index<'_>, found: &Found<'_>, target: &NodeName) -> Cover {
    let ways = ways(world, index, target);
    let others = || world.nodes.iter().filter(|node| node.name != *target);
    let is_good =
        |node: &Executor, id: &DeviceId| matches!(found.of(node, id, target), Known::Good);
    let mut devices: Vec<DeviceId> = Vec::new();
    for id in ways.iter().flatten() {
        if !devices.contains(id) {
            devices.push(id.clone());
        }
    }
    let (mut by, mut unasked, mut failures) = (Vec::new(), Vec::new(), Vec::new());
    for node in others() {
        if ways.iter().any(|way| way.iter().all(|id| is_good(node, id))) {
            by.push(node.name.clone());
        } else if devices.iter().any(|id| matches!(found.of(node, id, target), Known::Untried)) {
            unasked.push(node.name.clone());
        }
        failures.extend(devices.iter().filter_map(|id| match found.of(node, id, target) {
            Known::Bad(reply) => Some(Failure {
                node: node.name.clone(),
                device: id.clone(),
                why: reply.to_string().into(),
            }),
            Known::Good | Known::Untried | Known::Barred => None,
        }));
    }
    let reached = |id: &DeviceId| others().any(|node| is_good(node, id));
    let together = by.is_empty() && ways.iter().any(|way| way.iter().all(reached));
    let flaws = flaws::of(world, index, target);
    Cover { target: target.clone(), devices, by, unasked, together, failures, flaws }
}
