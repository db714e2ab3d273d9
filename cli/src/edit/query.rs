//! `rota status query resource ID …`: queries for scripts. The exit code is 0 for yes and 2 for no.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};
use rota_ids::WallTime;
use rota_policy::picture::{self, Instance};

use super::find;
use super::node::check_node;
use super::verb::{Needs, Verb};
use super::work::Work;
use crate::error::UserError;

/// The usage, one form per line.
pub(super) const FORMS: &str = "ID exists [--quiet]\n\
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
pub(super) fn resource(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let [id, question, rest @ ..] = given else { return Err(UserError::Form) };
    if *question != "exists" {
        find::check(&work.config, id)?;
    }
    let is_stale =
        work.context.local_node.is_some() && work.context.cib.header.have_quorum == Some(false);
    if is_stale && matches!(*question, "is-state" | "get-nodes") {
        work.remark("warning: this node has no quorum, so this state may be out of date");
    }
    let parents = find::parents(&work.config, id);
    let is_in = |kind: &str| {
        let around = parents.iter().find(|parent| type_of(&work.config, parent) == kind);
        around.is_some_and(|around| rest.first().is_none_or(|named| *around == **named))
    };
    let told = match (*question, rest) {
        ("exists", []) => find::exists(&work.config, id),
        ("is-stonith", []) => work
            .config
            .all_primitives()
            .any(|one| one.id == *id && find::is_device(&work.config, one)),
        ("is-type", [kind, features @ ..]) => is_type(&work.config, id, kind, features)?,
        ("is-in-group", [] | [_]) => is_in("group"),
        ("is-in-clone", [] | [_]) => is_in("clone"),
        ("is-in-bundle", [] | [_]) => is_in("bundle"),
        ("is-state", [state, options @ ..]) => is_state(work, id, state, options)?,
        (get, []) => return say(work, id, get),
        _ => return Err(UserError::Form),
    };
    if !work.has("--quiet") {
        work.line(if told { "True" } else { "False" });
    }
    work.out.is_no = !told;
    Ok(())
}

/// The kind of a resource, as `pcs` names it.
fn type_of(config: &Config, id: &str) -> &'static str {
    match config.resource_holding(id) {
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
    let meta = match config.resource_holding(id) {
        Some(Resource::Clone(clone)) if clone.id == id => clone.meta.as_slice(),
        _ => &[],
    };
    let is_set = |name: &str| {
        let value = super::sets::value(meta, name);
        value.is_some_and(|value| rota_cib::value::parse_bool(value) == Some(true))
    };
    for feature in features {
        let has_it = match *feature {
            "unique" => is_set("globally-unique"),
            "promotable" => is_set("promotable"),
            _ => return Err(UserError::Form),
        };
        if !has_it {
            return Ok(false);
        }
    }
    Ok(type_of(config, id) == kind)
}

fn say(work: &mut Work<'_>, id: &str, get: &str) -> Result<(), UserError> {
    let lines: Vec<String> = match get {
        "get-type" => {
            let kind = type_of(&work.config, id);
            let features = [("unique", "unique"), ("promotable", "promotable")];
            let features = features
                .into_iter()
                .filter(|(name, _)| is_type(&work.config, id, kind, &[name]).unwrap_or(false));
            vec![format!(
                "{kind}{}",
                features.map(|(_, word)| format!(" {word}")).collect::<String>()
            )]
        }
        "get-nodes" => {
            let nodes: BTreeSet<Text> =
                instances(work, id).into_iter().flat_map(|one| one.nodes).collect();
            nodes.iter().map(ToString::to_string).collect()
        }
        "get-members" => match work.config.resource_holding(id) {
            Some(Resource::Clone(clone)) if clone.id == id => match &clone.child {
                rota_cib::resource::CloneChild::Primitive(one) => vec![one.id.to_string()],
                rota_cib::resource::CloneChild::Group(group) => vec![group.id.to_string()],
            },
            _ => {
                let members = find::primitives_of(&work.config, id).into_iter();
                members.filter(|member| member != id).map(|member| member.to_string()).collect()
            }
        },
        "get-index-in-group" => {
            let group = work.config.resource_holding(id).and_then(Resource::group);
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
    lines.iter().for_each(|line| work.line(line));
    Ok(())
}

/// All instances of a resource's primitives.
fn instances(work: &Work<'_>, id: &str) -> Vec<Instance> {
    let cib = work.context.cib;
    let now = cib.header.execution_date.map_or(work.context.now, WallTime);
    let options = rota_policy::Options {
        zone: rota_settings::system_zone(),
        ..rota_policy::Options::default()
    };
    let members = find::primitives_of(&work.config, id);
    let shown = picture::take(cib, now, &options).resources;
    let all = shown.iter().flat_map(|shown| shown.instances().into_iter().cloned());
    all.filter(|one| members.contains(&one.id)).collect()
}

/// Applies the quantifier `all`, `any` or `none`.
fn quantified(word: &str, mut each: impl Iterator<Item = bool>) -> Result<bool, UserError> {
    match word {
        "all" => Ok(each.all(|one| one)),
        "any" => Ok(each.any(|one| one)),
        "none" => Ok(!each.any(|one| one)),
        _ => Err(UserError::refused(
            format!("'{word}' is not a valid number"),
            "give all, any or none",
        )),
    }
}

/// By default, every member must have at least one instance in the state.
fn is_state(work: &Work<'_>, id: &str, state: &str, options: &[&str]) -> Result<bool, UserError> {
    let (mut node, mut of_members, mut of_instances) = (None, "all", "any");
    for option in options.chunks(2) {
        match option {
            ["on-node", name] => node = Some(*name),
            ["members", word] => of_members = *word,
            ["instances", word] => of_instances = *word,
            _ => return Err(UserError::Form),
        }
    }
    if let Some(node) = node {
        check_node(work, node)?;
    }
    let test = test(state)?;
    let all = instances(work, id);
    // The CIB has no record of what a departed node left running.
    let is_unconfirmed = |one: &Instance| {
        state.eq_ignore_ascii_case("stopped")
            && work.context.restraint.is_some_and(|it| it.left_running(&one.id).is_some())
    };
    let is_so = |one: &Instance| {
        test(one)
            && !is_unconfirmed(one)
            && node.is_none_or(|node| one.nodes.iter().any(|place| place == node))
    };
    let members: BTreeSet<&Text> = all.iter().map(|one| &one.id).collect();
    let each: Vec<bool> = members
        .into_iter()
        .map(|member| {
            let instances = all.iter().filter(|one| one.id == *member);
            quantified(of_instances, instances.map(&is_so))
        })
        .collect::<Result<_, _>>()?;
    quantified(of_members, each.into_iter())
}

/// A question about one instance.
type Test = fn(&Instance) -> bool;

/// The states that can be asked for.
const STATES: [(&str, Test); 19] = [
    ("active", Instance::is_active),
    ("blocked", |one| one.blocked),
    ("demoting", |one| is_doing(one, "demote")),
    ("disabled", Instance::is_disabled),
    ("enabled", |one| !one.is_disabled()),
    ("failed", |one| one.failed),
    ("failure_ignored", |one| one.failure_ignored),
    ("maintenance", |one| one.maintenance),
    ("managed", |one| one.managed),
    ("orphaned", |one| one.orphan),
    ("pending", |one| one.pending.is_some()),
    ("promoted", |one| one.role == Role::Promoted && is_settled(one)),
    ("promoting", |one| is_doing(one, "promote")),
    ("started", |one| one.is_active() && one.role != Role::Stopped && is_settled(one)),
    ("starting", |one| is_doing(one, "start")),
    ("stopped", |one| !one.is_active()),
    ("stopping", |one| is_doing(one, "stop")),
    ("unmanaged", |one| !one.managed),
    ("unpromoted", |one| one.role == Role::Unpromoted && is_settled(one)),
];

/// Whether no role change is pending. Otherwise a waiting script would continue too early.
fn is_settled(one: &Instance) -> bool {
    !["start", "stop", "promote", "demote"].iter().any(|step| is_doing(one, step))
}

fn is_doing(one: &Instance, what: &str) -> bool {
    one.pending.as_ref().is_some_and(|(doing, _)| doing == what)
}

fn test(state: &str) -> Result<Test, UserError> {
    let found = STATES.iter().find(|(name, _)| *name == state.to_lowercase());
    found
        .map(|(_, test)| *test)
        .ok_or_else(|| UserError::not_found("state", state, STATES.iter().map(|(name, _)| *name)))
}

/// The `status` commands that need only the CIB.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "status resources",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "Show the status of resources",
        super::running::services,
    )
    .needing(Needs::Histories),
    Verb::question(
        "status query resource",
        FORMS,
        "Test a resource; the exit code is 0 for yes and 2 for no\n\nSTATE is started, stopped, \
         promoted, failed, blocked, managed, enabled or the like.",
        resource,
    )
    .needing(Needs::Histories),
];
