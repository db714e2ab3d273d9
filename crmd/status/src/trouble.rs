//! The list of problems, worst first, each with the command that fixes it.

use rota_cib::zone::Zone;
use rota_ids::Text;
use serde::{Deserialize, Serialize};

pub use crate::compat::troubles as of;
use crate::{
    Conditions, FailureReport, NodeCondition, ResourceReport, Restraint, StatusReport, split_remedy,
};

/// Something that needs attention.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trouble {
    /// The description.
    pub what: Text,
    /// The command that fixes it, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Text>,
}

impl Trouble {
    fn new(what: impl Into<Text>) -> Self {
        Self { what: what.into(), command: None }
    }

    fn mended_by(self, command: impl Into<Text>) -> Self {
        Self { command: Some(command.into()), ..self }
    }
}

/// All problems, with times in this zone.
pub fn list(report: &StatusReport, conditions: &Conditions, zone: &Zone) -> Vec<Trouble> {
    let mut found: Vec<Trouble> =
        report.warnings.iter().map(|warning| Trouble::new(warning.as_str())).collect();
    found.extend(lost(report, conditions));
    for resource in report.resources.iter().filter(|one| is_in_trouble(one)) {
        let trouble = about(resource, &report.restraint);
        // Instances of a clone have the same reasons.
        if !found.contains(&trouble) {
            found.push(trouble);
        }
    }
    found.extend(report.failures.iter().map(|one| failure(one, zone)));
    found
}

fn lost(report: &StatusReport, conditions: &Conditions) -> impl Iterator<Item = Trouble> {
    let lost = report.nodes.iter().filter(move |node| {
        node.state == NodeCondition::Unclean && !conditions.warned_nodes.contains(&node.name)
    });
    lost.map(|node| {
        let name = &node.name;
        let fencing = report.fencing_now.iter().find(|now| now.target == *name);
        let phase = fencing.map(|now| format!(" ({})", now.phase)).unwrap_or_default();
        let lost = Trouble::new(format!(
            "{name} is lost: its resources are not recovered until it is fenced{phase}"
        ));
        match fencing {
            Some(now) if !now.stuck => lost,
            _ => lost.mended_by(format!(
                "rota stonith confirm {name}   (after verifying that it is off)"
            )),
        }
    })
}

/// Whether the resource is disabled.
pub fn is_disabled(resource: &ResourceReport) -> bool {
    resource.disabled
}

/// Whether it needs attention regardless of its nodes, whose problems are listed separately. To display a
/// resource, use [`ResourceReport::health`].
pub fn is_in_trouble(resource: &ResourceReport) -> bool {
    resource.health(&[]).needs_attention()
}

fn about(resource: &ResourceReport, restraint: &Restraint) -> Trouble {
    let id = resource.id.split(':').next().unwrap_or_default();
    let state = match (resource.blocked, resource.failed) {
        (true, _) => "is blocked",
        (false, true) => "has failed",
        (false, false) => "is not running",
    };
    let nodes: Vec<&str> = resource.nodes.iter().map(|node| node.as_str()).collect();
    let on = if nodes.is_empty() { String::new() } else { format!(" on {}", nodes.join(", ")) };
    let is_spared =
        resource.failed && restraint.spared_node(&resource.id, &resource.nodes).is_some();
    // Being disabled does not explain why it has not stopped.
    let why =
        resource.why.as_deref().filter(|_| !is_disabled(resource) || is_spared).unwrap_or_default();
    let (why, command) = split_remedy(why);
    let why = if why.is_empty() { String::new() } else { format!(": {why}") };
    Trouble { what: format!("{id} {state}{on}{why}").into(), command: command.map(Text::from) }
}

fn failure(failure: &FailureReport, zone: &Zone) -> Trouble {
    let at = rota_cib::date::ctime(zone.local(failure.at.0)).unwrap_or_default();
    let reason = if failure.reason.is_empty() { "no reason given" } else { &failure.reason };
    Trouble::new(format!(
        "{} on {} failed, {at}: exit code {}, {reason}",
        failure.key, failure.node, failure.rc
    ))
    .mended_by(format!(
        "rota resource cleanup {}",
        failure.resource.split(':').next().unwrap_or_default()
    ))
}

#[cfg(test)]
mod tests {
    use super::{Trouble, about, is_disabled, is_in_trouble};
    use crate::{ResourceReport, Restraint};

    fn web(nodes: &[&str], why: &str) -> ResourceReport {
        ResourceReport {
            id: "web:1".into(),
            agent: "ocf:heartbeat:Dummy".into(),
            parents: Vec::new(),
            role: "Started".into(),
            nodes: nodes.iter().map(|name| (*name).into()).collect(),
            doing: None,
            failed: false,
            managed: true,
            blocked: false,
            disabled: false,
            why: Some(why.into()),
        }
    }

    #[test]
    fn a_disabled_resource_is_a_problem_only_if_it_does_not_stop() {
        let disabled = "it is disabled (target-role=Stopped of web)   -> rota resource enable web";
        let off = |nodes: &[&str]| ResourceReport { disabled: true, ..web(nodes, disabled) };
        let stopped = off(&[]);
        assert!(is_disabled(&stopped) && !is_in_trouble(&stopped));
        let stuck = ResourceReport { blocked: true, ..off(&["n1"]) };
        assert!(is_in_trouble(&stuck));
        assert_eq!(about(&stuck, &Restraint::default()), Trouble::new("web is blocked on n1"));
        let waits = web(&[], "it has failed on n1   -> rota resource cleanup web");
        assert!(is_in_trouble(&waits));
        let told = Trouble::new("web is not running: it has failed on n1");
        assert_eq!(
            about(&waits, &Restraint::default()),
            told.mended_by("rota resource cleanup web")
        );
    }
}
