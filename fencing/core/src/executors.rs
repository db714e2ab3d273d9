//! Chooses the nodes that execute a device's actions.

use std::collections::BTreeSet;

use rota_types::{NodeId, NodeName};

use crate::device::{Device, DeviceId};

/// The number of nodes that keep a persistent BMC session: the preferred executor and its fallback.
const SESSION_HOLDERS: usize = 2;

/// A node that may drive fence devices: an online member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executor {
    /// The node's ID.
    pub id: NodeId,
    /// The node's name.
    pub name: NodeName,
    /// The fence devices that the node reached in its last monitor.
    pub verified: BTreeSet<DeviceId>,
    /// The fence devices that the node must not use, because of a -INFINITY location constraint.
    pub barred: BTreeSet<DeviceId>,
}

/// The nodes that may use this device, best first: those with verified access, then the leader. The target comes last.
pub(crate) fn rank_executors<'n>(
    device: &DeviceId,
    target: &NodeName,
    nodes: &'n [Executor],
    leader: NodeId,
) -> Vec<&'n Executor> {
    let mut eligible: Vec<_> = nodes.iter().filter(|node| !node.barred.contains(device)).collect();
    eligible.sort_by_key(|node| {
        let verified = node.verified.contains(device);
        (node.name == *target, !verified, node.id != leader, node.id)
    });
    eligible
}

/// Whether `local` is one of the first executors of this device for another node, so that a persistent session does not
/// waste one of the BMC's few slots.
pub fn should_keep_session(
    device: &Device,
    nodes: &[Executor],
    leader: NodeId,
    local: NodeId,
) -> bool {
    let targets = nodes.iter().filter(|node| node.id != local && device.can_fence(&node.name));
    let first = |target: &Executor| {
        rank_executors(&device.id, &target.name, nodes, leader).into_iter().take(SESSION_HOLDERS)
    };
    targets.flat_map(first).any(|node| node.id == local)
}
