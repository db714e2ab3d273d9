//! The summary of a failure that `rota monitor` and the web UI lead with: affected services and the next step.

use std::collections::BTreeMap;

use rota_types::{Text, strip_instance_suffix};
use serde::Serialize;

use crate::{NodeCondition, NodeReport, ResourceReport, Status, split_remedy};

/// What a failure affects, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FailureImpact {
    /// The affected resources, those without a healthy instance first. Fence devices are excluded.
    pub services: Vec<AffectedService>,
    /// What has happened, most important first.
    pub causes: Vec<String>,
    /// What the operator should do.
    pub next_step: String,
    /// The command that performs `next_step`, if there is one.
    pub command: Option<String>,
}

/// A resource with instances that are unavailable, or whose state is unknown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AffectedService {
    /// The resource's ID, without an instance number.
    pub id: Text,
    /// How many instances are affected.
    pub affected: usize,
    /// The number of unaffected instances that are active.
    pub active: usize,
}

impl std::fmt::Display for AffectedService {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.active {
            0 => f.write_str(&self.id),
            active => write!(f, "{} ({} of {})", self.id, self.affected, self.affected + active),
        }
    }
}

impl Status {
    /// The impact of the current failures; none if the cluster has quorum, no unclean node and no affected service.
    pub fn impact(&self) -> Option<FailureImpact> {
        let services = affected_services(self);
        let unclean = unclean_nodes(self);
        let mut causes = Vec::new();
        causes.extend(unclean.first().map(|node| match unclean.len() {
            1 => format!("{} is lost and not fenced", node.name),
            count => format!("{} and {} more are lost and not fenced", node.name, count - 1),
        }));
        causes.extend((!self.quorum).then(|| "this node has no quorum".to_owned()));
        causes.extend(self.fencing_blockers());
        let (next_step, command) = if !unclean.is_empty() {
            advice_for_unclean(self, &unclean)
        } else if !self.quorum {
            ("start the cluster on the missing nodes".to_owned(), Some("rota cluster start".into()))
        } else {
            // Prefer the root cause to a service that waits for it.
            let first = &services.first()?.id;
            let root = self.services.get(first).and_then(|it| it.waits_for.as_ref());
            let id = root.filter(|id| services.iter().any(|it| it.id == **id)).unwrap_or(first);
            let absent = self.absent_nodes();
            let mut instances =
                self.resources.iter().filter(|instance| *id == strip_instance_suffix(&instance.id));
            let (cause, step, command) = advice_for_resource(
                self,
                instances.find(|instance| is_affected(self, &absent, instance))?,
            );
            causes.push(cause);
            (step.to_owned(), Some(command))
        };
        Some(FailureImpact { services, causes, next_step, command })
    }

    /// Why the configuration may keep an unclean node from being fenced. Empty if no node is unclean.
    pub fn fencing_blockers(&self) -> Vec<String> {
        if unclean_nodes(self).is_empty() {
            return Vec::new();
        }
        let mut obstacles = Vec::new();
        if self.maintenance_mode {
            obstacles.push("no node is fenced while the cluster is in maintenance mode".to_owned());
        }
        let withheld =
            self.remotes.iter().find_map(|it| Some((&it.node.name, it.fencing_withheld.as_ref()?)));
        obstacles.extend(withheld.map(|(name, why)| format!("{name} is not being fenced: {why}")));
        let disabled =
            self.resources.iter().filter(|instance| is_fence_device(instance) && instance.disabled);
        let disabled: Vec<&str> = disabled.map(|device| device.id.as_str()).collect();
        if !disabled.is_empty() {
            obstacles
                .push(format!("disabled fence devices cannot be used: {}", disabled.join(", ")));
        }
        obstacles
    }
}

fn unclean_nodes(report: &Status) -> Vec<&NodeReport> {
    report.all_nodes().filter(|node| node.state == NodeCondition::Unclean).collect()
}

fn is_fence_device(resource: &ResourceReport) -> bool {
    resource.agent.starts_with("stonith:")
}

fn is_affected(report: &Status, absent: &[NodeReport], resource: &ResourceReport) -> bool {
    // Without quorum the scheduler gives no reasons, so a stopped resource does not count as down.
    let is_stopped_for_quorum =
        !report.quorum && resource.nodes.is_empty() && report.is_wanted(resource);
    is_stopped_for_quorum
        || report.health_of(resource, absent).needs_attention()
        || report.lacks_promotion(resource)
}

fn affected_services(report: &Status) -> Vec<AffectedService> {
    let absent = report.absent_nodes();
    let mut positions = BTreeMap::new();
    let mut services = Vec::new();
    for resource in report.resources.iter().filter(|instance| !is_fence_device(instance)) {
        let id = strip_instance_suffix(&resource.id);
        let position = *positions.entry(id).or_insert_with(|| {
            services.push(AffectedService { id: id.into(), affected: 0, active: 0 });
            services.len() - 1
        });
        if is_affected(report, &absent, resource) {
            services[position].affected += 1;
        } else if resource.is_active(&absent) {
            services[position].active += 1;
        }
    }
    services.retain(|service| service.affected > 0);
    services.sort_by_key(|service| service.active > 0);
    services
}

fn advice_for_unclean(report: &Status, unclean: &[&NodeReport]) -> (String, Option<String>) {
    let is_being_fenced = |node: &NodeReport| {
        report.fencing_now.iter().any(|now| now.target == node.name && !now.is_blocked)
    };
    let Some(node) = unclean.iter().find(|node| !is_being_fenced(node)) else {
        return (
            "wait: fencing is in progress, and recovery follows automatically".to_owned(),
            None,
        );
    };
    // With two voters, a manual fencing confirmation restores quorum; a larger cluster needs quorum for it.
    if !report.quorum && report.nodes.iter().filter(|node| node.votes).count() > 2 {
        let step = "restore the lost nodes or their links. Only if they are permanently lost, run";
        return (step.to_owned(), Some("rota cluster recover".to_owned()));
    }
    let name = &node.name;
    let step = format!("verify that {name} is powered off, then confirm its fencing");
    (step, Some(format!("rota stonith confirm {name}")))
}

/// Returns the cause of a resource's problem, the operator's next step, and the command for that step.
fn advice_for_resource(
    report: &Status,
    resource: &ResourceReport,
) -> (String, &'static str, String) {
    let id = strip_instance_suffix(&resource.id);
    if let Some(failure) =
        report.failures.iter().find(|failure| strip_instance_suffix(&failure.resource) == id)
    {
        let reason = if failure.reason.is_empty() { "no reason given" } else { &failure.reason };
        return (
            format!("{} failed on {}: {reason}", failure.key, failure.node),
            "fix the cause, then clear the failure",
            format!("rota resource cleanup {id}"),
        );
    }
    let of_service = report.service_of(resource).and_then(|it| it.cause.as_deref());
    let why = resource.why.as_deref().or(of_service).unwrap_or("it has failed");
    let cause = split_remedy(why).0.trim_end();
    (
        format!("{id}: {cause}"),
        "find out what blocks the resource",
        format!("rota resource why {id}"),
    )
}
