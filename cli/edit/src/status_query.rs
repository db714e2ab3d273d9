//! `rota status query resource ID …`: queries for scripts. The exit code is 0 for yes and 2 for no.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};
use rota_scheduler::status_tree::{self, Instance};
use rota_types::WallTime;

use super::command::{CibCommand, CibScope};
use super::find;
use super::node::check_node;
use super::session::EditSession;
use crate::error::UserError;

/// The usage, one form per line.
pub(super) const USAGE: &str = "ID exists [--quiet]\n\
     ID is-stonith [--quiet]\n\
     ID is-type TYPE [unique] [promotable] [--quiet]\n\
     ID get-type\n\
     ID is-state STATE [on-node NODE] [members all|any|none] [instances all|any|none] [--quiet]\n\
     ID is-in-group [GROUP] [--quiet]\n\
     ID is-in-clone [CLONE] [--quiet]\n\
     ID is-in-bundle [BUNDLE] [--quiet]\n\
     ID get-nodes\n\
     ID get-members\n\
     ID get-index-in-group";

/// `rota status query resource ID …`
pub(super) fn query_resource(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let [id, query, rest @ ..] = args else { return Err(UserError::Form) };
    if *query != "exists" {
        find::check_exists(&session.config, id)?;
    }
    let is_stale = session.context.local_node.is_some()
        && session.context.cib.header.have_quorum == Some(false);
    if is_stale && matches!(*query, "is-state" | "get-nodes") {
        session.add_message("warning: this node has no quorum, so this state may be out of date");
    }
    let parents = find::parent_ids(&session.config, id);
    let is_in = |kind: &str| {
        let container =
            parents.iter().find(|parent| resource_type(&session.config, parent) == kind);
        container.is_some_and(|container| rest.first().is_none_or(|named| *container == **named))
    };
    let is_true = match (*query, rest) {
        ("exists", []) => find::resource_exists(&session.config, id),
        ("is-stonith", []) => session
            .config
            .all_primitives()
            .any(|one| one.id == *id && find::is_fence_device(&session.config, one)),
        ("is-type", [kind, features @ ..]) => is_type(&session.config, id, kind, features)?,
        ("is-in-group", [] | [_]) => is_in("group"),
        ("is-in-clone", [] | [_]) => is_in("clone"),
        ("is-in-bundle", [] | [_]) => is_in("bundle"),
        ("is-state", [state, options @ ..]) => is_state(session, id, state, options)?,
        (getter, []) => return run_getter(session, id, getter),
        _ => return Err(UserError::Form),
    };
    if !session.has_option("--quiet") {
        session.write_line(if is_true { "True" } else { "False" });
    }
    session.outcome.is_no = !is_true;
    Ok(())
}

/// The kind of a resource, as `pcs` names it.
fn resource_type(config: &Config, id: &str) -> &'static str {
    match config.top_level_resource(id) {
        Some(top) if top.id() == id => match top {
            Resource::Primitive(_) => "primitive",
            Resource::Group(_) => "group",
            Resource::Clone(_) => "clone",
            Resource::Bundle(_) => "bundle",
        },
        Some(top) if top.group().is_some_and(|group| group.id == id) => "group",
        _ => "primitive",
    }
}

fn is_type(config: &Config, id: &str, kind: &str, features: &[&str]) -> Result<bool, UserError> {
    if !["primitive", "group", "clone", "bundle"].contains(&kind) {
        let advice = "give primitive, group, clone or bundle";
        return Err(UserError::refused(format!("'{kind}' is not a valid resource type"), advice));
    }
    let meta = match config.top_level_resource(id) {
        Some(Resource::Clone(clone)) if clone.id == id => clone.meta.as_slice(),
        _ => &[],
    };
    let is_set = |name: &str| {
        let value = super::nvsets::first_value(meta, name);
        value.is_some_and(|value| rota_cib::value::parse_bool(value) == Some(true))
    };
    for feature in features {
        let has_feature = match *feature {
            "unique" => is_set("globally-unique"),
            "promotable" => is_set("promotable"),
            _ => return Err(UserError::Form),
        };
        if !has_feature {
            return Ok(false);
        }
    }
    Ok(resource_type(config, id) == kind)
}

fn run_getter(session: &mut EditSession<'_>, id: &str, getter: &str) -> Result<(), UserError> {
    let lines: Vec<String> = match getter {
        "get-type" => {
            let kind = resource_type(&session.config, id);
            let features = [("unique", "unique"), ("promotable", "promotable")];
            let features = features
                .into_iter()
                .filter(|(name, _)| is_type(&session.config, id, kind, &[name]).unwrap_or(false));
            vec![format!(
                "{kind}{}",
                features.map(|(_, word)| format!(" {word}")).collect::<String>()
            )]
        }
        "get-nodes" => {
            let nodes: BTreeSet<Text> =
                resource_instances(session, id).into_iter().flat_map(|one| one.nodes).collect();
            nodes.iter().map(ToString::to_string).collect()
        }
        "get-members" => match session.config.top_level_resource(id) {
            Some(Resource::Clone(clone)) if clone.id == id => match &clone.child {
                rota_cib::resource::CloneChild::Primitive(one) => vec![one.id.to_string()],
                rota_cib::resource::CloneChild::Group(group) => vec![group.id.to_string()],
            },
            _ => {
                let members = find::primitive_ids(&session.config, id).into_iter();
                members.filter(|member| member != id).map(|member| member.to_string()).collect()
            }
        },
        "get-index-in-group" => {
            let group = session.config.top_level_resource(id).and_then(Resource::group);
            let at = group.and_then(|group| group.members.iter().position(|one| one.id == id));
            let at = at.ok_or_else(|| {
                UserError::refused(
                    format!("'{id}' is in no group"),
                    "see: rota resource group list",
                )
            })?;
            vec![at.to_string()]
        }
        _ => return Err(UserError::Form),
    };
    lines.iter().for_each(|line| session.write_line(line));
    Ok(())
}

/// All instances of a resource's primitives.
fn resource_instances(session: &EditSession<'_>, id: &str) -> Vec<Instance> {
    let cib = session.context.cib;
    let now = cib.header.execution_date.map_or(session.context.now, WallTime);
    let options = rota_scheduler::Options {
        zone: session.context.zone.clone(),
        ..rota_scheduler::Options::default()
    };
    let members = find::primitive_ids(&session.config, id);
    let shown = status_tree::from_cib(cib, now, &options).resources;
    let all = shown.iter().flat_map(|shown| shown.instances().into_iter().cloned());
    all.filter(|one| members.contains(&one.id)).collect()
}

/// Applies the quantifier `all`, `any` or `none`.
fn apply_quantifier(
    quantifier: &str,
    mut results: impl Iterator<Item = bool>,
) -> Result<bool, UserError> {
    match quantifier {
        "all" => Ok(results.all(|one| one)),
        "any" => Ok(results.any(|one| one)),
        "none" => Ok(!results.any(|one| one)),
        _ => Err(UserError::refused(
            format!("'{quantifier}' is not a valid number"),
            "give all, any or none",
        )),
    }
}

/// Evaluates an `is-state` query. By default, every member must have at least one instance in the state.
fn is_state(
    session: &EditSession<'_>,
    id: &str,
    state: &str,
    options: &[&str],
) -> Result<bool, UserError> {
    let (mut node, mut member_quantifier, mut instance_quantifier) = (None, "all", "any");
    for option in options.chunks(2) {
        match option {
            ["on-node", name] => node = Some(*name),
            ["members", word] => member_quantifier = *word,
            ["instances", word] => instance_quantifier = *word,
            _ => return Err(UserError::Form),
        }
    }
    if let Some(node) = node {
        check_node(session, node)?;
    }
    let test = state_predicate(state)?;
    let all = resource_instances(session, id);
    // Do not report "stopped" if a departed node may have left the resource running; the CIB does not record that.
    let is_unconfirmed = |one: &Instance| {
        state.eq_ignore_ascii_case("stopped")
            && session
                .context
                .scheduler_context
                .is_some_and(|it| it.left_running_reason(&one.id).is_some())
    };
    let is_in_state = |one: &Instance| {
        test(one)
            && !is_unconfirmed(one)
            && node.is_none_or(|node| one.nodes.iter().any(|active_node| active_node == node))
    };
    let members: BTreeSet<&Text> = all.iter().map(|one| &one.id).collect();
    let results: Vec<bool> = members
        .into_iter()
        .map(|member| {
            let instances = all.iter().filter(|one| one.id == *member);
            apply_quantifier(instance_quantifier, instances.map(&is_in_state))
        })
        .collect::<Result<_, _>>()?;
    apply_quantifier(member_quantifier, results.into_iter())
}

/// Tests whether a resource instance is in a particular state.
type StatePredicate = fn(&Instance) -> bool;

/// The state names that `is-state` accepts, each with its test.
const STATE_PREDICATES: [(&str, StatePredicate); 19] = [
    ("active", |one| one.is_active() && is_state_known(one)),
    ("blocked", |one| one.blocked),
    ("demoting", |one| has_pending_action(one, "demote")),
    ("disabled", Instance::is_disabled),
    ("enabled", |one| !one.is_disabled()),
    ("failed", |one| one.failed),
    ("failure_ignored", |one| one.failure_ignored),
    ("maintenance", |one| one.maintenance),
    ("managed", |one| one.managed),
    ("orphaned", |one| one.orphan),
    ("pending", |one| one.pending.is_some()),
    ("promoted", |one| one.role == Role::Promoted && is_settled(one)),
    ("promoting", |one| has_pending_action(one, "promote")),
    ("started", |one| one.is_active() && one.role != Role::Stopped && is_settled(one)),
    ("starting", |one| has_pending_action(one, "start")),
    ("stopped", |one| !one.is_active()),
    ("stopping", |one| has_pending_action(one, "stop")),
    ("unmanaged", |one| !one.managed),
    ("unpromoted", |one| one.role == Role::Unpromoted && is_settled(one)),
];

/// Whether the recorded state is current, which it is not on a node that awaits fencing.
fn is_state_known(instance: &Instance) -> bool {
    !instance.on_unclean && !instance.on_lost_guest
}

/// Whether the role is known and no change of it is pending. This keeps waiting scripts from continuing too early.
fn is_settled(instance: &Instance) -> bool {
    is_state_known(instance)
        && !["start", "stop", "promote", "demote"]
            .iter()
            .any(|step| has_pending_action(instance, step))
}

fn has_pending_action(instance: &Instance, action: &str) -> bool {
    instance.pending.as_ref().is_some_and(|(pending, _)| pending == action)
}

fn state_predicate(state: &str) -> Result<StatePredicate, UserError> {
    let found = STATE_PREDICATES.iter().find(|(name, _)| *name == state.to_lowercase());
    found.map(|(_, test)| *test).ok_or_else(|| {
        UserError::not_found("state", state, STATE_PREDICATES.iter().map(|(name, _)| *name))
    })
}

/// The `status` commands that need only the CIB.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "status resources",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "Show the status of resources",
        super::resource_status::show_resource_status,
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::query(
        "status query resource",
        USAGE,
        "Test a resource; the exit code is 0 for yes and 2 for no\n\nSTATE is started, stopped, \
         promoted, failed, blocked, managed, enabled or the like.",
        query_resource,
    )
    .with_cib_scope(CibScope::Histories),
];
