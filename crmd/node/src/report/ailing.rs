//! Warnings about problems that are not resource failures, and so appear nowhere else.

use rota_cib::Cib;
use rota_cib::options::ENABLED;
use rota_cib::resource::Primitive;
use rota_cib::status::{OperationRecord, ResourceHistory, state_of_exit};
use rota_ids::{Text, leaf};

use super::ResourceReport;
use super::warning::Warning;
use crate::state::ClusterState;

/// The private attribute in which a node reports a failed alert agent. Its value is the agent's path, a colon, and the
/// outcome.
pub fn alert_attribute(alert: &str) -> Text {
    format!("#rota-alert-{alert}").into()
}

/// Warnings for alerts whose last call failed.
pub(super) fn alerts(state: &ClusterState) -> Vec<Warning> {
    let mut found = Vec::new();
    for alert in &state.cib.config.alerts {
        let (name, agent) = (alert_attribute(&alert.id), format!("{}:", alert.path));
        // Ignore failures of a previously configured agent.
        let failed = state.private.iter().filter_map(|(node, said)| {
            Some((node.clone(), said.get(&name).filter(|how| how.starts_with(&agent))?))
        });
        let (nodes, ends): (Vec<_>, Vec<&Text>) = failed.unzip();
        found.extend(ends.first().map(|how| Warning::AlertFailed {
            alert: alert.id.clone(),
            nodes,
            outcome: (*how).clone(),
        }));
    }
    found
}

/// A warning for managed resources whose monitors are all disabled.
pub(super) fn unwatched(cib: &Cib, resources: &[ResourceReport]) -> Option<Warning> {
    let is_unwatched = |one: &&Primitive| {
        let mut monitors = one.operations.ops.iter().filter(|op| op.name == "monitor").peekable();
        let runs =
            |it: &ResourceReport| leaf(&it.id) == one.id && it.managed && !it.nodes.is_empty();
        monitors.peek().is_some()
            && monitors.all(|op| !ENABLED.of(&op.attributes))
            && resources.iter().any(runs)
    };
    let ids: Vec<_> =
        cib.config.all_primitives().filter(is_unwatched).map(|one| one.id.clone()).collect();
    (!ids.is_empty()).then_some(Warning::MonitorsDisabled { resources: ids })
}

/// Warnings for degraded resources (OCF 1.1, exit codes 190 and 191).
pub(super) fn degraded(cib: &Cib, resources: &[ResourceReport]) -> Vec<Warning> {
    let mut found = Vec::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            let Some(look) = latest(history).filter(|op| state_of_exit(op.rc) != op.rc) else {
                continue;
            };
            let id = leaf(&history.id);
            let runs = |one: &ResourceReport| {
                leaf(&one.id) == id && one.nodes.contains(&state.uname.as_str().into())
            };
            if resources.iter().any(runs) {
                let reason = look.exit_reason.as_deref().filter(|reason| !reason.is_empty());
                let (node, reason) = (&state.uname, reason.unwrap_or("no reason given"));
                found.push(Warning::Degraded {
                    resource: id.into(),
                    node: node.clone(),
                    reason: reason.into(),
                });
            }
        }
    }
    found
}

fn latest(history: &ResourceHistory) -> Option<&OperationRecord> {
    history.operations.iter().filter(|op| op.operation != "notify").max_by_key(|op| op.call_id)
}
