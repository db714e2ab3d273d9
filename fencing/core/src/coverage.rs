//! Fencing coverage: the results of each node's device tests, and which nodes could fence which. This only informs the
//! operator and decides no fencing.

mod check_schedule;
mod config_errors;
mod device_index;
mod messages;

use std::collections::{BTreeMap, BTreeSet};

use rota_types::{BootId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

pub use check_schedule::{DueChecks, next_due_checks};
pub use config_errors::unused_level_reason;
use device_index::DeviceIndex;

use crate::device::{Device, DeviceId};
use crate::executors::Executor;
use crate::proof::Reply;
use crate::topology::Topology;

/// The result of testing one device from one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceCheck {
    /// The testing node.
    pub node: NodeName,
    /// The device.
    pub device: DeviceId,
    /// The target, or `None` if the device has none.
    pub target: Option<NodeName>,
    /// The time of the test.
    pub at: WallTime,
    /// The power state that the device reported, or the reason why it reported none.
    pub reply: Reply,
    /// The test's duration in milliseconds, including the login.
    pub took_ms: u64,
    /// The round-trip time in an open session, in microseconds.
    pub round_trip_us: Option<u64>,
    /// The connection details: cipher suite and privilege, or certificate.
    pub session: Option<Text>,
    /// Warnings about a device that responds.
    #[serde(rename = "concerns")]
    pub warnings: Vec<Text>,
    /// The device reports a live node as off, so it controls another host.
    #[serde(default)]
    #[serde(rename = "misleads")]
    pub controls_wrong_host: bool,
}

impl DeviceCheck {
    /// Whether the test succeeded.
    pub fn succeeded(&self) -> bool {
        matches!(self.reply, Reply::On | Reply::Off | Reply::Works)
    }
}

/// Turns an "off" reply into a refusal if the target was alive in the same boot, both at the test and after the failure
/// detection time (`alive_boots`). Such a device controls another host, and would wrongly confirm fencing.
pub fn reject_false_off(
    reply: Reply,
    target: &NodeName,
    alive_boots: [Option<BootId>; 2],
) -> Reply {
    // Compare boot IDs: if a VM rebooted between the two observations, its "off" state was real.
    let is_alive = matches!(alive_boots, [Some(then), Some(later)] if then == later);
    match reply {
        Reply::Off if is_alive => Reply::Refused {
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
pub fn merge_checks(known: &mut Vec<DeviceCheck>, updates: Vec<DeviceCheck>) {
    let replaced: BTreeSet<_> = updates.iter().map(|new| (&new.node, &new.device)).collect();
    known.retain(|old| !replaced.contains(&(&old.node, &old.device)));
    known.extend(updates);
}

/// The inputs of the coverage analysis.
#[derive(Clone, Copy, Debug)]
pub struct CoverageInputs<'a> {
    /// The devices.
    pub devices: &'a [Device],
    /// The fencing topology levels.
    pub topology: &'a Topology,
    /// The online nodes, as executors and as targets.
    pub nodes: &'a [Executor],
}

/// The fencing coverage of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeCoverage {
    /// The node.
    pub target: NodeName,
    /// The fence devices configured for the target.
    pub devices: Vec<DeviceId>,
    /// The nodes that can each fence the target without help from another node.
    pub by: Vec<NodeName>,
    /// The other nodes that have not tested the devices yet.
    #[serde(rename = "unasked")]
    pub untested_from: Vec<NodeName>,
    /// Whether no single node can fence the target, but several together reach all devices of a level.
    pub together: bool,
    /// The failed tests.
    pub failures: Vec<CheckFailure>,
    /// Configuration errors in the target's fence devices and levels.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "flaws")]
    pub config_errors: Vec<Text>,
}

/// A failed device test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckFailure {
    /// The testing node.
    pub node: NodeName,
    /// The device.
    pub device: DeviceId,
    /// The device's reply.
    pub why: Text,
}

/// The fencing coverage of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CoverageReport {
    /// The results of the fence device tests, per testing node, device and target.
    #[serde(rename = "looks")]
    pub checks: Vec<DeviceCheck>,
    /// The coverage of each target.
    pub covers: Vec<NodeCoverage>,
    /// A one-sentence summary of the cluster's fencing coverage.
    pub verdict: Text,
    /// The problems, each with its remedy.
    #[serde(rename = "troubles")]
    pub problems: Vec<Text>,
}

impl CoverageReport {
    /// Computes the coverage, ignoring results from absent nodes and removed devices.
    pub fn new(inputs: CoverageInputs<'_>, checks: Vec<DeviceCheck>) -> Self {
        Self::with_witnesses(inputs, checks, &[])
    }

    /// Like [`CoverageReport::new`]. A witness can fence other nodes, but is a target only if fencing is configured for it.
    pub fn with_witnesses(
        inputs: CoverageInputs<'_>,
        checks: Vec<DeviceCheck>,
        witnesses: &[NodeName],
    ) -> Self {
        Self::with_remotes(inputs, checks, witnesses, &[])
    }

    /// Like [`CoverageReport::with_witnesses`]. Remote hosts are targets, and fence no other node.
    pub fn with_remotes(
        inputs: CoverageInputs<'_>,
        mut checks: Vec<DeviceCheck>,
        witnesses: &[NodeName],
        remotes: &[NodeName],
    ) -> Self {
        let targets: Vec<_> = inputs.nodes.iter().map(|node| &node.name).chain(remotes).collect();
        let index = DeviceIndex::new(inputs.devices, &targets);
        checks.retain(|check| {
            inputs.nodes.iter().any(|node| node.name == check.node)
                && index.get(&check.device).is_some()
        });
        let results = CheckResults::new(&checks);
        let mut covers: Vec<NodeCoverage> =
            targets.iter().map(|target| node_coverage(inputs, &index, &results, target)).collect();
        covers.retain(|cover| cover.is_configured() || !witnesses.contains(&cover.target));
        let subject = match covers.len() == targets.len() {
            true => "every node",
            false => "every node that runs resources",
        };
        let others = inputs.nodes.len().saturating_sub(1);
        Self {
            verdict: messages::summarize_coverage(subject, &covers, others),
            problems: covers.iter().filter_map(|cover| cover.describe_problem(others)).collect(),
            covers,
            checks,
        }
    }

    /// Restricts the report to one node or device.
    #[must_use]
    pub fn filter_by(mut self, node: Option<&str>, device: Option<&str>) -> Self {
        let others = self.peer_count();
        let is_node = |name: &NodeName| node.is_none_or(|node| name.as_str() == node);
        let is_device = |id: &DeviceId| device.is_none_or(|device| id.0 == *device);
        self.covers.retain(|cover| {
            is_node(&cover.target) && (device.is_none() || cover.devices.iter().any(is_device))
        });
        self.checks.retain(|check| {
            is_device(&check.device) && check.target.as_ref().map_or(node.is_none(), is_node)
        });
        let names: Vec<&str> = self.covers.iter().map(|cover| cover.target.as_str()).collect();
        self.verdict = messages::summarize_coverage(&names.join(", "), &self.covers, others);
        self.problems =
            self.covers.iter().filter_map(|cover| cover.describe_problem(others)).collect();
        self
    }

    /// The number of nodes other than a target, including witnesses.
    pub fn peer_count(&self) -> usize {
        let named = self.covers.iter().flat_map(|it| it.untested_from.iter().chain([&it.target]));
        let nodes: BTreeSet<_> = named.chain(self.checks.iter().map(|check| &check.node)).collect();
        nodes.len().saturating_sub(1)
    }

    /// Whether every target can be fenced by another node.
    pub fn covers_all_targets(&self) -> bool {
        self.covers.iter().all(NodeCoverage::is_fenceable)
    }
}

impl NodeCoverage {
    /// The known problem with this node's coverage and its remedy, if any. `peer_count` is the number of other nodes.
    pub fn describe_problem(&self, peer_count: usize) -> Option<Text> {
        messages::describe_problem(self, peer_count)
    }

    /// Whether any device or level is configured for the target, usable or not.
    pub fn is_configured(&self) -> bool {
        !self.devices.is_empty() || !self.config_errors.is_empty()
    }

    /// The failed tests as one message, which is empty if there are none.
    pub fn describe_failures(&self) -> String {
        messages::describe_failures(&self.failures)
    }

    /// Whether other nodes can fence the target.
    pub fn is_fenceable(&self) -> bool {
        !self.by.is_empty() || self.together
    }
}

/// Test results by testing node, device and target.
struct CheckResults<'a>(BTreeMap<(&'a NodeName, &'a DeviceId, &'a NodeName), &'a DeviceCheck>);

/// The state of one node's access to a device.
enum DeviceAccess<'a> {
    Verified,
    Failed(&'a Reply),
    /// The node has not tested the device.
    Unchecked,
    Banned,
}

impl<'a> CheckResults<'a> {
    fn new(checks: &'a [DeviceCheck]) -> Self {
        let keyed = |check: &'a DeviceCheck| {
            Some(((&check.node, &check.device, check.target.as_ref()?), check))
        };
        Self(checks.iter().filter_map(keyed).collect())
    }

    fn access(&self, node: &Executor, device: &DeviceId, target: &NodeName) -> DeviceAccess<'a> {
        match self.0.get(&(&node.name, device, target)) {
            _ if node.barred.contains(device) => DeviceAccess::Banned,
            None => DeviceAccess::Unchecked,
            Some(check) if check.succeeded() => DeviceAccess::Verified,
            Some(check) => DeviceAccess::Failed(&check.reply),
        }
    }
}

/// The alternative sets of devices that can fence the node. All devices of a set must succeed.
fn usable_levels(
    inputs: CoverageInputs<'_>,
    index: &DeviceIndex<'_>,
    target: &NodeName,
) -> Vec<Vec<DeviceId>> {
    let device = |id: &DeviceId| index.get(id);
    let covers =
        |id: &DeviceId| device(id).is_some_and(|device| device.targets.plug(target).is_some());
    let fences = |id: &DeviceId| device(id).is_some_and(|device| device.can_fence(target));
    match inputs.topology.levels_of(target) {
        Some(mut levels) => {
            levels.retain(|level| level.iter().all(covers) && level.iter().any(fences));
            levels
        }
        None => index.devices_for(target).iter().map(|device| vec![device.id.clone()]).collect(),
    }
}

fn node_coverage(
    inputs: CoverageInputs<'_>,
    index: &DeviceIndex<'_>,
    results: &CheckResults<'_>,
    target: &NodeName,
) -> NodeCoverage {
    let levels = usable_levels(inputs, index, target);
    let others = || inputs.nodes.iter().filter(|node| node.name != *target);
    let is_good = |node: &Executor, id: &DeviceId| {
        matches!(results.access(node, id, target), DeviceAccess::Verified)
    };
    let mut devices: Vec<DeviceId> = Vec::new();
    for id in levels.iter().flatten() {
        if !devices.contains(id) {
            devices.push(id.clone());
        }
    }
    let (mut by, mut untested_from, mut failures) = (Vec::new(), Vec::new(), Vec::new());
    for node in others() {
        if levels.iter().any(|level| level.iter().all(|id| is_good(node, id))) {
            by.push(node.name.clone());
        } else if devices
            .iter()
            .any(|id| matches!(results.access(node, id, target), DeviceAccess::Unchecked))
        {
            untested_from.push(node.name.clone());
        }
        failures.extend(devices.iter().filter_map(|id| match results.access(node, id, target) {
            DeviceAccess::Failed(reply) => Some(CheckFailure {
                node: node.name.clone(),
                device: id.clone(),
                why: reply.to_string().into(),
            }),
            DeviceAccess::Verified | DeviceAccess::Unchecked | DeviceAccess::Banned => None,
        }));
    }
    let reached = |id: &DeviceId| others().any(|node| is_good(node, id));
    let together = by.is_empty() && levels.iter().any(|level| level.iter().all(reached));
    let config_errors = config_errors::find_config_errors(inputs, index, target);
    NodeCoverage {
        target: target.clone(),
        devices,
        by,
        untested_from,
        together,
        failures,
        config_errors,
    }
}
