//! Warnings about fencing, quorum and lost nodes.

use std::collections::BTreeMap;

use rota_types::{NodeName, Text};

use super::warning::{FencingProgress, Warning};
use crate::status_snapshot::StatusSnapshot;

use super::{NodeCondition, votes};
use rota_status::Status;

fn no_quorum_warning(snapshot: &StatusSnapshot) -> Warning {
    if let Some(obstacle) = &snapshot.obstacle {
        return Warning::AwaitsNodes(obstacle.clone());
    }
    if snapshot.commit_stall.is_some() {
        return Warning::NoQuorumForStalledDisks;
    }
    if snapshot.is_in_fence_race {
        return Warning::NoQuorumInFenceRace;
    }
    let voters = snapshot.voters.iter().filter_map(|node| snapshot.state.name_of(*node));
    Warning::NoQuorum { voters: voters.cloned().collect() }
}

pub(super) fn warnings(
    snapshot: &StatusSnapshot,
    report: &Status,
    is_maintenance_mode: bool,
) -> Vec<Warning> {
    let mut warnings: Vec<Warning> = Vec::new();
    let stuck: BTreeMap<&NodeName, &Text> =
        report.fencing_now.iter().filter(|f| f.is_blocked).map(|f| (&f.target, &f.phase)).collect();
    if !report.fencing {
        warnings.push(Warning::FencingDisabled);
    } else if lacks_fence_device(report) {
        warnings.push(Warning::NoFenceDevice);
    }
    warnings.extend((!report.quorum).then(|| no_quorum_warning(snapshot)));
    let count = snapshot.provisional_writes;
    warnings.extend((count > 0).then_some(Warning::ProvisionalWrites { count }));
    warnings.extend(held_promotion_warnings(snapshot));
    let race = report.failure_detection.iter().filter_map(|it| it.fence_race.as_ref());
    warnings.extend(race.filter_map(|it| Some(Warning::ShortFencingTurn(it.warning()?.into()))));
    match votes::tie_breaker_report(snapshot) {
        Some(tie_breaker) => warnings.extend(votes::tie_breaker_warnings(&tie_breaker)),
        None => warnings.extend(votes::warnings(&report.nodes, report.quorum)),
    }
    for node in report.nodes.iter().filter(|n| n.state == NodeCondition::Unclean) {
        let name = &node.name;
        let fencing = match stuck.get(name) {
            None if snapshot.obstacle.is_some() => continue,
            // Do not suggest a manual confirmation, which needs quorum.
            None if !report.quorum && !snapshot.is_in_fence_race => {
                warnings.push(Warning::LostWithoutQuorum { node: name.clone() });
                continue;
            }
            Some(reason) => FencingProgress::Failing((*reason).clone()),
            None if !report.fencing => {
                warnings.push(Warning::LostWithoutFencing { node: name.clone() });
                continue;
            }
            None => match report.fencing_now.iter().find(|now| now.target == *name) {
                Some(now) if node.watchdog_s.is_some() || !report.quorum => {
                    FencingProgress::Phase(now.phase.clone())
                }
                None if is_maintenance_mode => FencingProgress::Suspended,
                _ => FencingProgress::Running,
            },
        };
        warnings.push(Warning::Unclean { node: name.clone(), fencing });
    }
    warnings
}

fn held_promotion_warnings(snapshot: &StatusSnapshot) -> impl Iterator<Item = Warning> {
    // The configuration is already filtered to what the client may see.
    let state = &snapshot.state;
    let held = snapshot.held_promotions.iter();
    held.filter(|(id, _)| state.cib.config.top_level_resource(id).is_some()).map(|(id, node)| {
        let is_online = snapshot.quorum && state.is_online_target(node);
        Warning::PromotionHeld { resource: id.clone(), node: node.clone(), is_online }
    })
}

/// Whether fencing is on, and there is neither a device nor a watchdog that is armed.
fn lacks_fence_device(report: &Status) -> bool {
    report.fencing
        && !report.resources.iter().any(|one| one.agent.starts_with("stonith:"))
        && report.nodes.iter().all(|node| node.watchdog_s.is_none())
}
