//! Whether nodes could be fenced now: what each node found when it tried the devices, and who could
//! therefore fence whom. Nothing here decides about a fencing; it tells people beforehand.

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

/// What one node found when it tried one device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    /// Who tried.
    pub node: NodeName,
    /// What.
    pub device: DeviceId,
    /// For whom; none of a device that covers nobody.
    pub target: Option<NodeName>,
    /// When.
    pub at: WallTime,
    /// The power state, or why there is none.
    pub reply: Reply,
    /// Milliseconds until it was known, the login included.
    pub took_ms: u64,
    /// Microseconds for one question in an open session, where there is one.
    pub round_trip_us: Option<u64>,
    /// How the device was talked to: cipher suite and privilege, or certificate.
    pub session: Option<Text>,
    /// What is not as it should be though the device answers.
    pub concerns: Vec<Text>,
    /// It shows a node off that is heard: it switches another host.
    #[serde(default)]
    pub misleads: bool,
}

impl Look {
    /// Whether the device would have done it.
    pub fn is_good(&self) -> bool {
        matches!(self.reply, Reply::On | Reply::Off | Reply::Works)
    }
}

/// What a device says of a node, which was `heard` in these boots: at that moment, and when its loss would have been
/// noticed. If it shows one off that has gone on, it switches another host, and its "off" would pass for a proof.
pub fn judged(reply: Reply, target: &NodeName, heard: [Option<BootId>; 2]) -> Reply {
    // A virtual machine that was off may be back by then: its device was right.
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

/// Takes in what was found. A node tries a device for all nodes at once, so that what it found before
/// at the same device is forgotten.
pub fn learn(known: &mut Vec<Look>, news: Vec<Look>) {
    let replaced: BTreeSet<_> = news.iter().map(|new| (&new.node, &new.device)).collect();
    known.retain(|old| !replaced.contains(&(&old.node, &old.device)));
    known.extend(news);
}

/// The cluster as far as it matters here.
#[derive(Clone, Copy, Debug)]
pub struct World<'a> {
    /// The devices.
    pub devices: &'a [Device],
    /// Their levels.
    pub topology: &'a Topology,
    /// The nodes that are there: they may have to fence, and to be fenced.
    pub nodes: &'a [Executor],
}

/// Who could fence a node now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cover {
    /// The node.
    pub target: NodeName,
    /// Devices that are for it.
    pub devices: Vec<DeviceId>,
    /// Others that can do it, each by itself.
    pub by: Vec<NodeName>,
    /// Others that have not tried yet.
    pub unasked: Vec<NodeName>,
    /// No other can do it by itself, but together they reach all devices of a level.
    pub together: bool,
    /// Why others cannot.
    pub failures: Vec<Failure>,
    /// What is wrong with its devices and levels as they are configured.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub flaws: Vec<Text>,
}

/// A device that would not do it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// Asked by whom.
    pub node: NodeName,
    /// Which.
    pub device: DeviceId,
    /// Its answer.
    pub why: Text,
}

/// All that is known of who could fence whom.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reach {
    /// What was found.
    pub looks: Vec<Look>,
    /// What follows for each node that is there.
    pub covers: Vec<Cover>,
    /// The same in a sentence.
    pub verdict: Text,
    /// What is wrong, each with what to do.
    pub troubles: Vec<Text>,
}

impl Reach {
    /// Draws the conclusions. What was found by nodes or at devices that are gone is left out.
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

    /// The part of it that concerns one node or one device.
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

    /// How many nodes there are beside a target, witnesses included.
    pub fn others(&self) -> usize {
        let named = self.covers.iter().flat_map(|it| it.unasked.iter().chain([&it.target]));
        let nodes: BTreeSet<_> = named.chain(self.looks.iter().map(|look| &look.node)).collect();
        nodes.len().saturating_sub(1)
    }

    /// Whether each node that is there can be fenced by another one.
    pub fn is_whole(&self) -> bool {
        self.covers.iter().all(Cover::is_good)
    }
}

impl Cover {
    /// What is wrong with its protection, and what to do; none if nothing is, or not enough is known.
    /// `others`: how many nodes there are beside it.
    pub fn trouble(&self, others: usize) -> Option<Text> {
        words::trouble(self, others)
    }

    /// Whether any device or level is configured for the target, usable or not.
    pub fn is_configured(&self) -> bool {
        !self.devices.is_empty() || !self.flaws.is_empty()
    }

    /// Why others cannot fence it; empty where all can.
    pub fn reasons(&self) -> String {
        words::reasons(&self.failures)
    }

    /// Whether somebody else can fence it.
    pub fn is_good(&self) -> bool {
        !self.by.is_empty() || self.together
    }
}

/// Looks by who, what and for whom.
struct Found<'a>(BTreeMap<(&'a NodeName, &'a DeviceId, &'a NodeName), &'a Look>);

/// What is known of one way from a node to a device.
enum Known<'a> {
    Good,
    Bad(&'a Reply),
    /// Nobody has tried, or nobody may.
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

/// Each entry is one way to fence the node: devices that all have to do it.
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
