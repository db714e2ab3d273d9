//! Warnings about problems that are not resource failures, and so appear nowhere else.

use rota_cib::Cib;
use rota_cib::options::ENABLED;
use rota_cib::resource::Primitive;
use rota_cib::status::{OperationRecord, ResourceHistory, normalize_degraded_rc};
use rota_scheduler::missing_services;
use rota_types::{Text, WallTime, strip_instance_suffix};

use super::ResourceReport;
use super::warning::Warning;
use crate::state::ClusterState;
use crate::status_snapshot::StatusSnapshot;

/// The private attribute in which a node reports a failed alert agent. Its value is the agent's path, a colon, and the
/// outcome.
pub fn alert_attribute(alert: &str) -> Text {
    format!("#rota-alert-{alert}").into()
}

/// Warnings for alerts whose last call failed.
pub(super) fn alert_warnings(state: &ClusterState) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for alert in &state.cib.config.alerts {
        let name = alert_attribute(&alert.id);
        // Ignore failures of a previously configured agent.
        let failed = state.private.iter().filter_map(|(node, attributes)| {
            Some((
                node.clone(),
                attributes
                    .get(&name)
                    .filter(|outcome| is_outcome_of_agent(outcome, &alert.path))?,
            ))
        });
        let (nodes, outcomes): (Vec<_>, Vec<&Text>) = failed.unzip();
        warnings.extend(outcomes.first().map(|outcome| Warning::AlertFailed {
            alert: alert.id.clone(),
            nodes,
            outcome: (*outcome).clone(),
        }));
    }
    warnings
}

/// A warning for managed resources whose monitors are all disabled.
pub(super) fn disabled_monitors_warning(
    cib: &Cib,
    resources: &[ResourceReport],
) -> Option<Warning> {
    let is_unmonitored = |resource: &&Primitive| {
        let mut monitors =
            resource.operations.ops.iter().filter(|op| op.name == "monitor").peekable();
        let runs = |it: &ResourceReport| {
            strip_instance_suffix(&it.id) == resource.id && it.managed && !it.nodes.is_empty()
        };
        monitors.peek().is_some()
            && monitors.all(|op| !ENABLED.get_or_default(&op.attributes))
            && resources.iter().any(runs)
    };
    let ids: Vec<_> = cib
        .config
        .all_primitives()
        .filter(is_unmonitored)
        .map(|resource| resource.id.clone())
        .collect();
    (!ids.is_empty()).then_some(Warning::MonitorsDisabled { resources: ids })
}

/// Warnings for observed services that do not run. The status lists no stopped instances of a clone.
pub(super) fn observer_warnings(snapshot: &StatusSnapshot, now: WallTime) -> Vec<Warning> {
    let missing = missing_services(&snapshot.state.cib, now, &snapshot.zone).into_iter();
    let warning =
        |((resource, reason), nodes)| Warning::ServiceNotRunning { resource, nodes, reason };
    missing.map(warning).collect()
}

/// Warnings for degraded resources (OCF 1.1, exit codes 190 and 191).
pub(super) fn degraded_warnings(cib: &Cib, resources: &[ResourceReport]) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            let Some(record) =
                latest_operation(history).filter(|op| normalize_degraded_rc(op.rc) != op.rc)
            else {
                continue;
            };
            let id = strip_instance_suffix(&history.id);
            let runs = |resource: &ResourceReport| {
                strip_instance_suffix(&resource.id) == id
                    && resource.nodes.contains(&state.uname.as_str().into())
            };
            if resources.iter().any(runs) {
                let reason = record.exit_reason.as_deref().filter(|reason| !reason.is_empty());
                let (node, reason) = (&state.uname, reason.unwrap_or("no reason given"));
                warnings.push(Warning::Degraded {
                    resource: id.into(),
                    node: node.clone(),
                    reason: reason.into(),
                });
            }
        }
    }
    warnings
}

fn latest_operation(history: &ResourceHistory) -> Option<&OperationRecord> {
    history.operations.iter().filter(|op| op.operation != "notify").max_by_key(|op| op.call_id)
}

/// The stored format of an alert's failure is `PATH: MESSAGE`.
fn is_outcome_of_agent(outcome: &str, agent_path: &str) -> bool {
    outcome.starts_with(&format!("{agent_path}:"))
}
