//! The list of problems, worst first, each with the command that fixes it.

use rota_cib::zone::Zone;
use rota_ids::Text;
use serde::{Deserialize, Serialize};

use super::restraint::SPARED;
use super::{FailureReport, NodeCondition, ResourceReport, StatusReport};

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
pub fn of(report: &StatusReport, zone: &Zone) -> Vec<Trouble> {
    let mut found: Vec<Trouble> =
        report.warnings.iter().map(|warning| Trouble::new(warning.as_str())).collect();
    found.extend(lost(report));
    for resource in report.resources.iter().filter(|one| is_in_trouble(one)) {
        let trouble = about(resource);
        // Instances of a clone have the same reasons.
        if !found.contains(&trouble) {
            found.push(trouble);
        }
    }
    found.extend(report.failures.iter().map(|one| failure(one, zone)));
    found
}

fn lost(report: &StatusReport) -> impl Iterator<Item = Trouble> {
    // Without quorum, the warnings already name them.
    let is_known =
        |name: &str| report.warnings.iter().any(|one| one.starts_with(&format!("{name} ")));
    let lost = report
        .nodes
        .iter()
        .filter(move |node| node.state == NodeCondition::Unclean && !is_known(node.name.as_str()));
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

fn about(resource: &ResourceReport) -> Trouble {
    let id = resource.id.split(':').next().unwrap_or_default();
    let state = match (resource.blocked, resource.failed) {
        (true, _) => "is blocked",
        (false, true) => "has failed",
        (false, false) => "is not running",
    };
    let nodes: Vec<&str> = resource.nodes.iter().map(|node| node.as_str()).collect();
    let on = if nodes.is_empty() { String::new() } else { format!(" on {}", nodes.join(", ")) };
    // Being disabled does not explain why it has not stopped.
    let why = resource
        .why
        .as_deref()
        .filter(|why| !is_disabled(resource) || why.starts_with(SPARED))
        .unwrap_or_default();
    let (why, command) = match why.split_once(" -> ") {
        Some((why, command)) => (why.trim_end(), Some(command.into())),
        None => (why, None),
    };
    let why = if why.is_empty() { String::new() } else { format!(": {why}") };
    Trouble { what: format!("{id} {state}{on}{why}").into(), command }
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
    use super::super::ResourceReport;
    use super::{Trouble, about, is_disabled, is_in_trouble};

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
        assert_eq!(about(&stuck), Trouble::new("web is blocked on n1"));
        let waits = web(&[], "it has failed on n1   -> rota resource cleanup web");
        assert!(is_in_trouble(&waits));
        let told = Trouble::new("web is not running: it has failed on n1");
        assert_eq!(about(&waits), told.mended_by("rota resource cleanup web"));
    }
}
