//! Estimates whether each node could be fenced now, from device checks and device monitors.
//!
//! Checks are hours apart, and a restarted daemon has no results. A device therefore counts as working from a node
//! unless its last check, or a later operation, has failed there.

use std::collections::{BTreeMap, BTreeSet};

use rota_engine::status_snapshot::StatusSnapshot;
use rota_fencing::coverage::{DeviceCheck, NodeCoverage};
use rota_fencing::{DeviceId, Executor, Reply};
use rota_status::Status;
use rota_status::evaluation::FencingAbility;
use rota_types::{NodeName, WallTime};

use super::reachability::FencingSetup;

/// The fence devices' ability for each online host that has an enabled device.
pub fn fencing_abilities(
    snapshot: &StatusSnapshot,
    status: &Status,
    checks: Vec<DeviceCheck>,
    now: WallTime,
) -> BTreeMap<NodeName, FencingAbility> {
    let setup = FencingSetup::from_snapshot(snapshot, now);
    let known = setup.coverage(checks);
    let results: BTreeMap<_, _> =
        known.checks.iter().map(|it| ((&it.node, &it.device, it.target.as_ref()), it)).collect();
    let failures: BTreeMap<_, _> =
        status.failures.iter().map(|it| ((&it.node, &it.resource), it)).collect();
    let estimate = |node: &Executor, device: &DeviceId, target: &NodeName| {
        let check = results.get(&(&node.name, device, Some(target)));
        let failure = failures.get(&(&node.name, &device.0)).filter(|failure| {
            !node.verified.contains(device) && check.is_none_or(|check| check.at < failure.at)
        });
        let reply = match (failure, check) {
            (Some(failure), _) => {
                Reply::Unreachable { why: format!("{} failed", failure.key).into() }
            }
            (None, Some(check)) => check.reply.clone(),
            (None, None) => Reply::Works,
        };
        DeviceCheck {
            node: node.name.clone(),
            device: device.clone(),
            target: Some(target.clone()),
            at: now,
            reply,
            took_ms: 0,
            round_trip_us: None,
            session: None,
            warnings: Vec::new(),
            controls_wrong_host: false,
        }
    };
    let mut estimates = Vec::new();
    for cover in &known.covers {
        for device in &cover.devices {
            estimates.extend(setup.nodes.iter().map(|node| estimate(node, device, &cover.target)));
        }
    }
    let power_devices = setup.devices.iter().filter(|device| device.reports_power_state());
    let power_devices = power_devices.map(|device| &device.id).collect();
    let covers = setup.coverage(estimates).covers.into_iter().filter(NodeCoverage::is_configured);
    covers.map(|cover| (cover.target.clone(), ability(&cover, &power_devices))).collect()
}

fn ability(cover: &NodeCoverage, power_devices: &BTreeSet<&DeviceId>) -> FencingAbility {
    if cover.is_fenceable() {
        let cuts_power = cover.devices.iter().any(|device| power_devices.contains(device));
        return if cuts_power { FencingAbility::Power } else { FencingAbility::Fabric };
    }
    FencingAbility::Failing(match cover.config_errors.first() {
        _ if !cover.failures.is_empty() => cover.describe_failures(),
        Some(flaw) => flaw.to_string(),
        None => "no other online node may use its fence devices".to_owned(),
    })
}
