//! Who drives a device.

use std::collections::BTreeSet;

use rota_ids::{NodeId, NodeName};

use crate::device::{Device, DeviceId};

/// Who would drive a device, and who would after that one.
const KEEPERS: usize = 2;

/// A node that may drive fence devices: an online member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executor {
    /// Its id.
    pub id: NodeId,
    /// Its name.
    pub name: NodeName,
    /// Devices that its last monitor reached.
    pub verified: BTreeSet<DeviceId>,
    /// Devices that it must not drive (a location constraint of -INFINITY).
    pub barred: BTreeSet<DeviceId>,
}

/// Who may drive this device, best first: verified access, then the node that decides; the target itself only when
/// nobody else is left.
pub(crate) fn executors_of<'n>(
    device: &DeviceId,
    target: &NodeName,
    nodes: &'n [Executor],
    decides: NodeId,
) -> Vec<&'n Executor> {
    let mut able: Vec<_> = nodes.iter().filter(|node| !node.barred.contains(device)).collect();
    able.sort_by_key(|node| {
        let verified = node.verified.contains(device);
        (node.name == *target, !verified, node.id != decides, node.id)
    });
    able
}

/// Whether `me` is among the first to drive this device against some other node: a session that it keeps open
/// would be used, and takes none of the BMC's few slots in vain.
pub fn keeps_session(device: &Device, nodes: &[Executor], decides: NodeId, me: NodeId) -> bool {
    let targets = nodes.iter().filter(|node| node.id != me && device.fences(&node.name));
    let first = |target: &Executor| {
        executors_of(&device.id, &target.name, nodes, decides).into_iter().take(KEEPERS)
    };
    targets.flat_map(first).any(|node| node.id == me)
}
