//! Schedules automatic device tests: soon after a device is created or changed, then rarely, and from one node at a
//! time. BMCs are slow and have few sessions, and some crash under load.

use std::collections::BTreeMap;

use rota_ids::{NodeName, WallTime};

use super::{Look, World};
use crate::device::DeviceId;
use crate::limits::{CHECK_AFTER_CHANGE, CHECK_GOOD, CHECK_REFUSED, CHECK_SILENT};
use crate::proof::Reply;

/// The tests that one node should run now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Turn {
    /// The node.
    pub node: NodeName,
    /// The devices to test.
    pub devices: Vec<DeviceId>,
}

/// The first node with due tests, and those devices. `since` holds the time of each device's last change.
pub fn next_turn(
    world: World<'_>,
    looks: &[Look],
    since: &BTreeMap<DeviceId, WallTime>,
    now: WallTime,
) -> Option<Turn> {
    let mut results: BTreeMap<_, Vec<&Look>> = BTreeMap::new();
    looks.iter().for_each(|it| results.entry((&it.node, &it.device)).or_default().push(it));
    world.nodes.iter().find_map(|node| {
        let may = world.devices.iter().filter(|device| !node.barred.contains(&device.id));
        let due = may.filter(|device| {
            let since = since.get(&device.id).copied().unwrap_or(now);
            is_due(results.get(&(&node.name, &device.id)).map_or(&[], Vec::as_slice), since, now)
        });
        let devices: Vec<DeviceId> = due.map(|device| device.id.clone()).collect();
        (!devices.is_empty()).then(|| Turn { node: node.name.clone(), devices })
    })
}

fn is_due(looks: &[&Look], since: WallTime, now: WallTime) -> bool {
    let next = looks.iter().map(|look| match look.at < since {
        true => since.0 + CHECK_AFTER_CHANGE,
        false => look.at.0 + pause(look),
    });
    now.0 >= next.min().unwrap_or(since.0 + CHECK_AFTER_CHANGE)
}

fn pause(look: &Look) -> i64 {
    match look.reply {
        // A host seldom reaches its own BMC, and need not.
        _ if look.target.as_ref() == Some(&look.node) => CHECK_GOOD,
        Reply::Refused { .. } => CHECK_REFUSED,
        Reply::Unreachable { .. } | Reply::TimedOut { .. } => CHECK_SILENT,
        Reply::ProvenOff { .. } | Reply::Off | Reply::On | Reply::Works => CHECK_GOOD,
    }
}
