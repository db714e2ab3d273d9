//! Schedules automatic device tests: soon after a device is created or changed, then rarely, and from one node at a
//! time. BMCs are slow and have few sessions, and some crash under load.

use std::collections::BTreeMap;

use rota_types::{NodeName, WallTime};

use super::{CoverageInputs, DeviceCheck};
use crate::device::DeviceId;
use crate::limits::{
    CHECK_AFTER_CHANGE, RECHECK_AFTER_REFUSAL, RECHECK_AFTER_SUCCESS, RECHECK_AFTER_TIMEOUT,
};
use crate::proof::Reply;

/// The tests that one node should run now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DueChecks {
    /// The node.
    pub node: NodeName,
    /// The devices to test.
    pub devices: Vec<DeviceId>,
}

/// The first node with due tests, and those devices. `changed_at` holds the time of each device's last change.
pub fn next_due_checks(
    inputs: CoverageInputs<'_>,
    checks: &[DeviceCheck],
    changed_at: &BTreeMap<DeviceId, WallTime>,
    now: WallTime,
) -> Option<DueChecks> {
    let mut results: BTreeMap<_, Vec<&DeviceCheck>> = BTreeMap::new();
    checks.iter().for_each(|it| results.entry((&it.node, &it.device)).or_default().push(it));
    inputs.nodes.iter().find_map(|node| {
        let allowed = inputs.devices.iter().filter(|device| !node.barred.contains(&device.id));
        let due = allowed.filter(|device| {
            let changed_at = changed_at.get(&device.id).copied().unwrap_or(now);
            is_due(
                results.get(&(&node.name, &device.id)).map_or(&[], Vec::as_slice),
                changed_at,
                now,
            )
        });
        let devices: Vec<DeviceId> = due.map(|device| device.id.clone()).collect();
        (!devices.is_empty()).then(|| DueChecks { node: node.name.clone(), devices })
    })
}

fn is_due(checks: &[&DeviceCheck], changed_at: WallTime, now: WallTime) -> bool {
    let next = checks.iter().map(|check| match check.at < changed_at {
        true => changed_at.0 + CHECK_AFTER_CHANGE,
        false => check.at.0 + recheck_interval(check),
    });
    now.0 >= next.min().unwrap_or(changed_at.0 + CHECK_AFTER_CHANGE)
}

fn recheck_interval(check: &DeviceCheck) -> i64 {
    match check.reply {
        // Do not retry early for a host's own BMC: a host can seldom reach it, and does not need to.
        _ if check.target.as_ref() == Some(&check.node) => RECHECK_AFTER_SUCCESS,
        Reply::Refused { .. } => RECHECK_AFTER_REFUSAL,
        Reply::Unreachable { .. } | Reply::TimedOut { .. } => RECHECK_AFTER_TIMEOUT,
        Reply::ProvenOff { .. } | Reply::Off | Reply::On | Reply::Works => RECHECK_AFTER_SUCCESS,
    }
}
