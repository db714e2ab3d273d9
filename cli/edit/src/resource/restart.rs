//! `rota resource restart`: bans a resource from its nodes until it has stopped.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{CloneChild, Resource};
use rota_cib::rule::{BooleanOp, Rule};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Score, Text, date};
use rota_scheduler::InstanceStatus;
use rota_types::NodeName;

use super::super::goal::{Goal, Intended};
use super::super::node::node_names;
use super::super::session::{EditSession, Restart};
use super::super::{RESTART_BAN_PREFIX, find};
use super::placement::{
    PlacementRequest, expiry_condition, parse_placement, put_location, temporary_expiry,
};
use crate::error::UserError;

/// `rota resource restart RESOURCE [NODE]`
pub(super) fn restart(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let mut request = parse_placement(session, args)?;
    if session.config.all_primitives().any(|it| it.id == request.resource && is_remote(it)) {
        return Err(UserError::refused(
            format!(
                "resource '{}' is the connection to a remote node, and cannot be restarted with \
                 this command",
                request.resource
            ),
            "to reconnect the node, run 'systemctl restart rota-remoted' there",
        ));
    }
    let target = Restart {
        resource: request.resource.into(),
        node: request.node.map(Text::from),
        ..Restart::default()
    };
    let running = running_instances(session, &target);
    check_running(session, &request, &running)?;
    check_managed(&running, request.node)?;
    session.outcome.restart = Some(with_instance_counts(session, target, &running));
    session.goal = Goal::resources([request.resource], Intended::Running);
    let end = temporary_expiry(session);
    if request.node.is_none() && is_in_cloned_group(session, request.resource) {
        return stop_with_target_role(session, request.resource, end);
    }
    request.expires_at = Some(end);
    let nodes = match request.node {
        Some(node) => vec![node.to_owned()],
        None => node_names(session),
    };
    for node in nodes {
        let id = Text::from(format!("{RESTART_BAN_PREFIX}{}-on-{node}", request.resource));
        put_location(session, &id, &request, &node, Score::NEG_INFINITY);
        session.outcome.remove_when_settled.push(id.to_string());
    }
    Ok(())
}

/// Whether `id` is a member of a cloned group, where a ban would apply to the whole clone.
fn is_in_cloned_group(session: &EditSession<'_>, id: &str) -> bool {
    let Some(Resource::Clone(clone)) = session.config.top_level_resource(id) else { return false };
    match &clone.child {
        CloneChild::Group(group) => group.members.iter().any(|member| member.id == id),
        CloneChild::Primitive(_) => false,
    }
}

/// Stops a resource with a `target-role` that overrides all others and expires at `until`.
fn stop_with_target_role(
    session: &mut EditSession<'_>,
    resource: &str,
    until: i64,
) -> Result<(), UserError> {
    let id = format!("{RESTART_BAN_PREFIX}{resource}");
    let set = expiring_meta_set(&id, ("target-role", Role::Stopped.as_str()), until);
    let meta = find::require_mut(&mut session.config, resource)?.meta_mut();
    meta.retain(|known| known.id != set.id);
    meta.push(set);
    session.outcome.remove_when_settled.push(id);
    Ok(())
}

/// A meta attribute that overrides all others and expires at `until`.
pub fn expiring_meta_set(id: &str, (name, value): (&str, &str), until: i64) -> NvSet {
    let end = date::format_iso8601(until).unwrap_or_default();
    let rule = Rule {
        id: Some(format!("{id}-rule").into()),
        score: Some(Score::INFINITY),
        boolean_op: Some(BooleanOp::And),
        conditions: vec![expiry_condition(id, &end)],
        ..Rule::default()
    };
    let pair = NvPair {
        id: Some(format!("{id}-{name}").into()),
        name: Some(name.into()),
        value: Some(value.into()),
        ..NvPair::default()
    };
    NvSet {
        id: Some(id.into()),
        score: Some(Score::INFINITY),
        rule: Some(rule),
        pairs: vec![pair],
        ..NvSet::default()
    }
}

/// The resource's active instances.
fn running_instances(session: &EditSession<'_>, target: &Restart) -> Vec<InstanceStatus> {
    let zone = session.context.zone;
    let mut running =
        rota_scheduler::instance_statuses(session.context.cib, session.context.now, zone);
    running.retain(|instance| {
        !instance.nodes.is_empty() && target.includes_instance(&instance.id, &instance.parents)
    });
    running
}

/// Checks that the resource is running, on the named node if there is one.
fn check_running(
    session: &EditSession<'_>,
    request: &PlacementRequest<'_>,
    running: &[InstanceStatus],
) -> Result<(), UserError> {
    let resource = request.resource;
    let active_nodes: BTreeSet<&str> =
        running.iter().flat_map(|instance| &instance.nodes).map(NodeName::as_str).collect();
    match request.node {
        _ if active_nodes.is_empty() => Err(UserError::refused(
            format!("'{resource}' is not running"),
            format!("see: rota resource why {resource}"),
        )),
        Some(node) if !active_nodes.contains(node) => {
            let active_nodes = Vec::from_iter(active_nodes).join(", ");
            Err(UserError::refused(
                format!("'{resource}' runs on {active_nodes}"),
                "name one of these nodes",
            ))
        }
        Some(_) => check_is_clone(session, resource),
        None => Ok(()),
    }
}

/// Checks that `id` is a clone or bundle. Any other resource would move instead of restarting on one node.
fn check_is_clone(session: &EditSession<'_>, id: &str) -> Result<(), UserError> {
    match session.config.top_level_resource(id) {
        Some(Resource::Clone(_) | Resource::Bundle(_)) => Ok(()),
        _ => Err(UserError::refused(
            format!("'{id}' is not a clone"),
            format!("write: rota resource restart {id}"),
        )),
    }
}

/// Refuses unmanaged or blocked instances, which the cluster would not stop.
fn check_managed(running: &[InstanceStatus], node: Option<&str>) -> Result<(), UserError> {
    let is_on_node = |instance: &InstanceStatus| {
        instance
            .nodes
            .iter()
            .any(|active_node| node.is_none_or(|node| active_node.as_str() == node))
    };
    match running.iter().find(|instance| !instance.managed && is_on_node(instance)) {
        None => Ok(()),
        Some(instance) if instance.blocked && instance.failed => Err(UserError::refused(
            format!("'{}' has failed and is blocked, so it cannot be restarted", instance.id),
            format!(
                "fix the cause, then run: rota resource cleanup {}",
                rota_types::strip_instance_suffix(&instance.id)
            ),
        )),
        Some(instance) => Err(UserError::refused(
            format!(
                "resource '{}' is unmanaged where it runs, so the cluster cannot restart it",
                instance.id
            ),
            "end the maintenance of the cluster, the node or the resource ('rota resource manage') first",
        )),
    }
}

/// Records how many instances must run after the restart. Instances on lost nodes are excluded: they are recovered.
fn with_instance_counts(
    session: &EditSession<'_>,
    target: Restart,
    running: &[InstanceStatus],
) -> Restart {
    let zone = session.context.zone;
    let lost = rota_scheduler::unclean_nodes(session.context.cib, session.context.now, zone);
    let count_active = |instance: &InstanceStatus| {
        instance.nodes.iter().filter(|node| !lost.contains(*node)).count()
    };
    let promoted = running.iter().filter(|instance| instance.role == Role::Promoted);
    Restart {
        places: running.iter().map(count_active).sum(),
        promoted: promoted.map(count_active).sum(),
        ..target
    }
}
