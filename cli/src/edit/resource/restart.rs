//! `rota resource restart`: bans a resource from its nodes until it has stopped.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{CloneChild, Resource};
use rota_cib::rule::{BooleanOp, Rule};
use rota_cib::validate::closed::is_remote;
use rota_cib::{Score, Text, date};
use rota_ids::NodeName;
use rota_policy::Running;

use super::super::node::node_names;
use super::super::work::{Restart, Work};
use super::super::{RESTART, find};
use super::placement::{Asked, asked, before, end_of_passing, put};
use crate::error::UserError;

/// `rota resource restart RESOURCE [NODE]`
pub(super) fn restart(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let mut asked = asked(work, given)?;
    if work.config.all_primitives().any(|it| it.id == asked.resource && is_remote(it)) {
        return Err(UserError::refused(
            format!(
                "resource '{}' is the connection to a remote node, and cannot be restarted with \
                 this command",
                asked.resource
            ),
            "to reconnect the node, run 'systemctl restart rota-remoted' there",
        ));
    }
    let wanted = Restart {
        resource: asked.resource.into(),
        node: asked.node.map(Text::from),
        ..Restart::default()
    };
    let running = running(work, &wanted);
    check_place(work, &asked, &running)?;
    check_managed(&running, asked.node)?;
    work.out.restart = Some(counted(work, wanted, &running));
    let end = end_of_passing(work);
    if asked.node.is_none() && is_in_cloned_group(work, asked.resource) {
        return tell_to_stop(work, asked.resource, end);
    }
    asked.until = Some(end);
    let nodes = match asked.node {
        Some(node) => vec![node.to_owned()],
        None => node_names(work),
    };
    for node in nodes {
        let id = Text::from(format!("{RESTART}{}-on-{node}", asked.resource));
        put(work, &id, &asked, &node, Score::NEG_INFINITY);
        work.out.remove_when_settled.push(id.to_string());
    }
    Ok(())
}

/// Whether `id` is a member of a cloned group, where a ban would apply to the whole clone.
fn is_in_cloned_group(work: &Work<'_>, id: &str) -> bool {
    let Some(Resource::Clone(clone)) = work.config.resource_holding(id) else { return false };
    match &clone.child {
        CloneChild::Group(group) => group.members.iter().any(|member| member.id == id),
        CloneChild::Primitive(_) => false,
    }
}

/// Stops a resource with a `target-role` that overrides all others and expires at `until`.
fn tell_to_stop(work: &mut Work<'_>, resource: &str, until: i64) -> Result<(), UserError> {
    let id = format!("{RESTART}{resource}");
    let end = date::iso(until).unwrap_or_default();
    let rule = Rule {
        id: Some(format!("{id}-rule").into()),
        score: Some(Score::INFINITY),
        boolean_op: Some(BooleanOp::And),
        conditions: vec![before(&id, &end)],
        ..Rule::default()
    };
    let stopped = NvPair {
        id: Some(format!("{id}-target-role").into()),
        name: Some("target-role".into()),
        value: Some(Role::Stopped.as_str().into()),
        ..NvPair::default()
    };
    let set = NvSet {
        id: Some(id.as_str().into()),
        score: Some(Score::INFINITY),
        rule: Some(rule),
        pairs: vec![stopped],
        ..NvSet::default()
    };
    let meta = find::need(&mut work.config, resource)?.meta();
    meta.retain(|known| known.id != set.id);
    meta.push(set);
    work.out.remove_when_settled.push(id);
    Ok(())
}

/// The resource's active instances.
fn running(work: &Work<'_>, wanted: &Restart) -> Vec<Running> {
    let zone = rota_settings::system_zone();
    let mut running = rota_policy::running(work.context.cib, work.context.now, &zone);
    running.retain(|one| !one.nodes.is_empty() && wanted.is_about(&one.id, &one.parents));
    running
}

/// Checks that the resource is running, on the named node if there is one.
fn check_place(work: &Work<'_>, asked: &Asked<'_>, running: &[Running]) -> Result<(), UserError> {
    let resource = asked.resource;
    let places: BTreeSet<&str> =
        running.iter().flat_map(|one| &one.nodes).map(NodeName::as_str).collect();
    match asked.node {
        _ if places.is_empty() => Err(UserError::refused(
            format!("'{resource}' is not running"),
            format!("see: rota resource why {resource}"),
        )),
        Some(node) if !places.contains(node) => {
            let places = Vec::from_iter(places).join(", ");
            Err(UserError::refused(
                format!("'{resource}' runs on {places}"),
                "name one of these nodes",
            ))
        }
        Some(_) => check_instances(work, resource),
        None => Ok(()),
    }
}

/// Only a clone or bundle can restart on one node; any other resource would move.
fn check_instances(work: &Work<'_>, id: &str) -> Result<(), UserError> {
    match work.config.resource_holding(id) {
        Some(Resource::Clone(_) | Resource::Bundle(_)) => Ok(()),
        _ => Err(UserError::refused(
            format!("'{id}' is not a clone"),
            format!("write: rota resource restart {id}"),
        )),
    }
}

/// Refuses unmanaged or blocked instances, which the cluster would not stop.
fn check_managed(running: &[Running], node: Option<&str>) -> Result<(), UserError> {
    let is_there = |one: &Running| {
        one.nodes.iter().any(|place| node.is_none_or(|node| place.as_str() == node))
    };
    match running.iter().find(|one| !one.managed && is_there(one)) {
        None => Ok(()),
        Some(one) if one.blocked && one.failed => Err(UserError::refused(
            format!("'{}' has failed and is blocked, so it cannot be restarted", one.id),
            format!("fix the cause, then run: rota resource cleanup {}", rota_ids::leaf(&one.id)),
        )),
        Some(one) => Err(UserError::refused(
            format!(
                "resource '{}' is unmanaged where it runs, so the cluster cannot restart it",
                one.id
            ),
            "end the maintenance of the cluster, the node or the resource ('rota resource manage') first",
        )),
    }
}

/// Counts the instances that must run again. Those on a lost node are recovered, not restarted.
fn counted(work: &Work<'_>, wanted: Restart, running: &[Running]) -> Restart {
    let zone = rota_settings::system_zone();
    let lost = rota_policy::unclean(work.context.cib, work.context.now, &zone);
    let places = |one: &Running| one.nodes.iter().filter(|node| !lost.contains(*node)).count();
    let promoted = running.iter().filter(|one| one.role == Role::Promoted);
    Restart {
        places: running.iter().map(places).sum(),
        promoted: promoted.map(places).sum(),
        ..wanted
    }
}
