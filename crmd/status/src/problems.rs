//! The list of problems, worst first, each with the command that fixes it.

use std::collections::BTreeMap;

use rota_cib::zone::Zone;
use rota_types::{Text, strip_instance_suffix};
use serde::{Deserialize, Serialize};

use crate::services::InstanceIndex;
use crate::{
    FailureReport, Health, NodeCondition, ResourceReport, SchedulerContext, Status, split_remedy,
};

/// Something that needs attention.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusProblem {
    /// The description.
    pub what: Text,
    /// The command that fixes the problem, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Text>,
}

impl StatusProblem {
    fn new(description: impl Into<Text>) -> Self {
        Self { what: description.into(), command: None }
    }

    fn with_remedy(self, command: impl Into<Text>) -> Self {
        Self { command: Some(command.into()), ..self }
    }
}

impl Status {
    /// Lists all problems, with times formatted in `zone`.
    pub fn problems(&self, zone: &Zone) -> Vec<StatusProblem> {
        let mut problems: Vec<StatusProblem> =
            self.warnings.iter().map(|warning| StatusProblem::new(warning.as_str())).collect();
        problems.extend(lost_node_problems(self));
        problems.extend(resource_problems(self));
        problems.extend(self.failures.iter().map(|item| failure_problem(item, zone)));
        problems
    }
}

/// The problems of resources. Those that only wait for another resource share one, after that resource's own.
fn resource_problems(report: &Status) -> Vec<StatusProblem> {
    let (mut problems, mut dependents) = (Vec::new(), BTreeMap::<&Text, Vec<&str>>::new());
    for resource in &report.resources {
        let (id, health) = (strip_instance_suffix(&resource.id), report.health_of(resource, &[]));
        let root = report.service_of(resource).and_then(|it| it.waits_for.as_ref());
        let problem = if !health.needs_attention() {
            if !report.lacks_promotion(resource) {
                continue;
            }
            StatusProblem::new(format!("{id} has no promoted instance"))
                .with_remedy(format!("rota resource why {id}"))
        } else if report.unknown_resources.contains(&resource.id) {
            StatusProblem::new(format!("{id} may be running on a node whose state is unknown"))
        } else if let Some(root) = root.filter(|_| health == Health::Down) {
            dependents.entry(root).or_default().push(id);
            continue;
        } else {
            resource_problem(resource, &report.scheduler_context)
        };
        // Instances of a clone have the same reasons.
        if !problems.contains(&problem) {
            problems.push(problem);
        }
    }
    if !dependents.is_empty() {
        let index = InstanceIndex::new(report);
        let waiting = dependents.into_iter();
        problems.extend(waiting.map(|(root, ids)| dependents_problem(&index, root, ids)));
    }
    problems
}

fn dependents_problem(index: &InstanceIndex<'_>, root: &str, mut ids: Vec<&str>) -> StatusProblem {
    ids.dedup();
    let (names, obstacle) = (ids.join(", "), index.describe_obstacle(root));
    let what = match ids.len() {
        1 => format!("{names} is not running: it depends on {obstacle}"),
        _ => format!("{names} are not running: they depend on {obstacle}"),
    };
    // A disabled resource has no problem of its own that would show the remedy.
    let reason = index.of(root).filter(|it| it.disabled).find_map(|it| it.why.as_deref());
    let command = reason.and_then(|it| split_remedy(it).1).map(Text::from);
    StatusProblem { what: what.into(), command }
}

fn lost_node_problems(report: &Status) -> impl Iterator<Item = StatusProblem> {
    let lost = report.nodes.iter().filter(move |node| {
        node.state == NodeCondition::Unclean
            && !report.warned_nodes.contains(&node.name)
            && !report.awaited_nodes.contains(&node.name)
    });
    lost.map(|node| {
        let name = &node.name;
        let fencing = report.fencing_now.iter().find(|now| now.target == *name);
        let phase = fencing.map(|now| format!(" ({})", now.phase)).unwrap_or_default();
        let lost = StatusProblem::new(format!(
            "{name} is lost: resources that require fencing wait until it is fenced{phase}"
        ));
        match fencing {
            Some(now) if !now.is_blocked => lost,
            _ => lost.with_remedy(format!(
                "rota stonith confirm {name}   (after verifying that it is off)"
            )),
        }
    })
}

/// Whether the resource is disabled.
pub fn is_disabled(resource: &ResourceReport) -> bool {
    resource.disabled
}

/// Whether the resource needs attention regardless of its nodes, whose problems are listed separately. To display a
/// resource, use [`ResourceReport::health`].
pub fn needs_attention(resource: &ResourceReport) -> bool {
    resource.health(&[]).needs_attention()
}

fn resource_problem(resource: &ResourceReport, context: &SchedulerContext) -> StatusProblem {
    let id = resource.id.split(':').next().unwrap_or_default();
    let state = match (resource.blocked, resource.failed) {
        (true, _) => "is blocked",
        (false, true) => "has failed",
        (false, false) => "is not running",
    };
    let nodes: Vec<&str> = resource.nodes.iter().map(|node| node.as_str()).collect();
    let on = if nodes.is_empty() { String::new() } else { format!(" on {}", nodes.join(", ")) };
    let is_spared = resource.failed && context.spared_node(&resource.id, &resource.nodes).is_some();
    // Omit the reason "disabled", which does not explain why the resource has not stopped.
    let reason =
        resource.why.as_deref().filter(|_| !is_disabled(resource) || is_spared).unwrap_or_default();
    let (reason, command) = split_remedy(reason);
    let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
    StatusProblem {
        what: format!("{id} {state}{on}{reason}").into(),
        command: command.map(Text::from),
    }
}

fn failure_problem(failure: &FailureReport, zone: &Zone) -> StatusProblem {
    let at = rota_cib::date::ctime(zone.to_local(failure.at.0)).unwrap_or_default();
    let reason = if failure.reason.is_empty() { "no reason given" } else { &failure.reason };
    StatusProblem::new(format!(
        "{} on {} failed, {at}: exit code {}, {reason}",
        failure.key, failure.node, failure.rc
    ))
    .with_remedy(format!(
        "rota resource cleanup {}",
        failure.resource.split(':').next().unwrap_or_default()
    ))
}

#[cfg(test)]
mod tests {
    use super::{StatusProblem, is_disabled, needs_attention, resource_problem};
    use crate::{ResourceReport, SchedulerContext};

    fn web_resource(nodes: &[&str], reason: &str) -> ResourceReport {
        ResourceReport {
            id: "web:1".into(),
            agent: "ocf:heartbeat:Dummy".into(),
            parents: Vec::new(),
            role: "Started".into(),
            nodes: nodes.iter().map(|name| (*name).into()).collect(),
            pending_state: None,
            failed: false,
            managed: true,
            blocked: false,
            disabled: false,
            why: Some(reason.into()),
        }
    }

    #[test]
    fn a_disabled_resource_is_a_problem_only_if_it_does_not_stop() {
        let disabled = "it is disabled (target-role=Stopped of web)   -> rota resource enable web";
        let off =
            |nodes: &[&str]| ResourceReport { disabled: true, ..web_resource(nodes, disabled) };
        let stopped = off(&[]);
        assert!(is_disabled(&stopped) && !needs_attention(&stopped));
        let stuck = ResourceReport { blocked: true, ..off(&["n1"]) };
        assert!(needs_attention(&stuck));
        assert_eq!(
            resource_problem(&stuck, &SchedulerContext::default()),
            StatusProblem::new("web is blocked on n1")
        );
        let waits = web_resource(&[], "it has failed on n1   -> rota resource cleanup web");
        assert!(needs_attention(&waits));
        let expected = StatusProblem::new("web is not running: it has failed on n1");
        assert_eq!(
            resource_problem(&waits, &SchedulerContext::default()),
            expected.with_remedy("rota resource cleanup web")
        );
    }
}
