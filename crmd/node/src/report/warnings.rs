//! What a report says by itself of fencing, quorum and lost nodes.

use std::collections::BTreeMap;

use rota_ids::{NodeName, Text};

use crate::sight::Sight;

use super::{NodeCondition, StatusReport, votes};

pub(super) const NO_LOG: &str = "this host has no log: it waits for a member that leads, and learns from it. If the others \
     have quorum, look at the links; if none of them has: 'rota status' there says how to go on";

/// What is said where fencing is on and nothing could do it.
pub const NO_FENCER: &str = "fencing is on, but there is no fence device: nothing can be recovered from a lost node. \
     Create one for each node with 'rota stonith create', or use watchdogs: 'rota property set \
     stonith-watchdog-timeout=30s'";

impl StatusReport {
    /// Whether fencing is on, and there is neither a device nor a watchdog that is armed.
    fn lacks_fencer(&self) -> bool {
        self.fencing
            && !self.resources.iter().any(|one| one.agent.starts_with("stonith:"))
            && self.nodes.iter().all(|node| node.watchdog_s.is_none())
    }
}

fn no_quorum(sight: &Sight) -> Text {
    if let Some(awaited) = &sight.awaited_peer {
        return format!("this node has no quorum yet: {awaited}").into();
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
            "fencing is switched off: a node that is cut off may go on running what others \
             recover. Configure devices with 'rota stonith create' and switch it on with 'rota \
             property set stonith-enabled=true'"
                .into(),
        );
    } else if report.lacks_fencer() {
        warnings.push(NO_FENCER.into());
    }
    warnings.extend((!report.quorum).then(|| no_quorum(sight)));
    warnings.extend(votes::warnings(&report.nodes, report.quorum));
    for node in report.nodes.iter().filter(|n| n.state == NodeCondition::Unclean) {
        let name = &node.name;
        let why = match stuck.get(name) {
            // A word that nobody could carry out would be no way out.
            None if !report.quorum => {
                warnings.push(
                    format!(
                        "{name} was lost: without a quorum nobody is fenced, and nothing is recovered. \
                         Switch a lost node on; if most are gone for good: 'rota cluster recover'"
                    )
                    .into(),
                );
                continue;
            }
            Some(why) => format!("fencing fails: {why}"),
            None if !report.fencing => {
                warnings.push(
                    format!(
                        "{name} was lost, and fencing is switched off: what ran there is started \
                         elsewhere, and may run twice"
                    )
                    .into(),
                );
                continue;
            }
            None => match report.fencing_now.iter().find(|now| now.target == *name) {
                Some(now) if node.watchdog_s.is_some() => now.phase.to_string(),
                None if is_left_alone => "in maintenance mode nobody is fenced".to_owned(),
                _ => "it is being fenced".to_owned(),
            },
        };
        warnings.push(
            format!(
                "{name} was lost and is not proven off, so nothing of it is recovered; {why}. If \
                 you know for certain that it is off, say so: 'rota stonith confirm {name}'"
            )
            .into(),
        );
    }
    warnings
}
