//! Warnings about fencing, quorum and lost nodes.

use std::collections::BTreeMap;

use rota_ids::{NodeName, Text};

use crate::sight::Sight;

use super::{NO_FENCER, NodeCondition, StatusReport, votes};

pub(super) const NO_LOG: &str = "this node has no Raft log, and is waiting to resynchronise from the leader. If the \
     other nodes have quorum, check the links; otherwise run 'rota status' there for the next step";

fn no_quorum(sight: &Sight) -> Text {
    if let Some(awaited) = &sight.awaited_peer {
        return format!("this node has no quorum yet: {awaited}").into();
    }
    if sight.stall.is_some() {
        return "this node has no quorum until enough nodes can write their Raft log".into();
    }
    if sight.is_racing {
        return "this node has no quorum until its peer returns or is fenced. It keeps its resources and starts no \
                others; configuration changes wait"
            .into();
    }
    "this node has no quorum: it starts no resources and applies no-quorum-policy. It needs a majority of the \
     nodes; check the links and the other nodes"
        .into()
}

/// `is_left_alone`: the whole cluster is in maintenance.
pub(super) fn warnings(sight: &Sight, report: &StatusReport, is_left_alone: bool) -> Vec<Text> {
    let mut warnings: Vec<Text> = Vec::new();
    let stuck: BTreeMap<&NodeName, &Text> =
        report.fencing_now.iter().filter(|f| f.stuck).map(|f| (&f.target, &f.phase)).collect();
    if !report.fencing {
        warnings.push(
            "fencing is disabled: an isolated node may keep running resources that the others recover. Configure \
             devices with 'rota stonith create', then run 'rota property set stonith-enabled=true'"
                .into(),
        );
    } else if lacks_fencer(report) {
        warnings.push(NO_FENCER.into());
    }
    warnings.extend((!report.quorum).then(|| no_quorum(sight)));
    warnings.extend(votes::warnings(&report.nodes, report.quorum));
    for node in report.nodes.iter().filter(|n| n.state == NodeCondition::Unclean) {
        let name = &node.name;
        let why = match stuck.get(name) {
            // Do not suggest a manual confirmation, which needs quorum.
            None if !report.quorum => {
                warnings.push(
                    format!(
                        "{name} was lost, and without quorum no node is fenced and no resource is recovered. Start a \
                         lost node, or run 'rota cluster recover' if the majority is permanently lost"
                    )
                    .into(),
                );
                continue;
            }
            Some(why) => format!("fencing fails: {why}"),
            None if !report.fencing => {
                warnings.push(
                    format!(
                        "{name} was lost, and fencing is disabled: its resources are started elsewhere, and may run \
                         twice"
                    )
                    .into(),
                );
                continue;
            }
            None => match report.fencing_now.iter().find(|now| now.target == *name) {
                Some(now) if node.watchdog_s.is_some() => now.phase.to_string(),
                None if is_left_alone => "no node is fenced in maintenance mode".to_owned(),
                _ => "it is being fenced".to_owned(),
            },
        };
        warnings.push(
            format!(
                "{name} was lost and is not fenced yet, so its resources are not recovered; {why}. If you are \
                 certain that it is off, run 'rota stonith confirm {name}'"
            )
            .into(),
        );
    }
    warnings
}

/// Whether fencing is on, and there is neither a device nor a watchdog that is armed.
fn lacks_fencer(report: &StatusReport) -> bool {
    report.fencing
        && !report.resources.iter().any(|one| one.agent.starts_with("stonith:"))
        && report.nodes.iter().all(|node| node.watchdog_s.is_none())
}
