//! Checks the change that a file causes.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::acl::are_enforced;
use rota_cib::constraint::{Constraint, bans_promotion_elsewhere};
use rota_cib::dom::Element;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Resource;
use rota_cib::value::parse_bool;
use rota_cib::{Config, Text};

use super::DRBD_FENCE_PREFIX;
use super::replay::refusals;
use super::source::SourceMap;
use crate::document::schema::config_to_element;
use crate::error::UserError;
use crate::find::{is_fence_device, parent_ids, resource_exists};
use crate::nvsets::first_value;
use crate::session::EditSession;

/// Checks the merged configuration. Problems that the current one already has are ignored.
pub(super) fn check_change(
    session: &mut EditSession<'_>,
    source: &SourceMap,
) -> Result<(), UserError> {
    let context = session.context;
    let current = &context.cib.config;
    check_maintenance(current, &session.config)?;
    let mut refused = refusals(&context, &with_inherited_parameters(&session.config));
    if !refused.is_empty() {
        let known = BTreeSet::from_iter(refusals(&context, &with_inherited_parameters(current)));
        refused.retain(|problem| !known.contains(problem));
    }
    let locate = |(subject, problem): (Vec<String>, String)| {
        let line = source.line_of_problem(&subject, &problem).map(|line| format!("line {line}: "));
        format!("{}{}: {problem}", line.unwrap_or_default(), subject.join(" "))
    };
    let mut problems = Vec::from_iter(refused.into_iter().map(locate));
    problems.extend(dangerous_deletions(current, &session.config));
    problems.extend(deleted_promotion_bans(current, &session.config));
    problems.into_iter().try_for_each(|problem| session.fail_unless_forced(problem))
}

/// Gives each primitive its template's agent, and one plain set with the first value of each parameter, so that a
/// command can express it.
fn with_inherited_parameters(config: &Config) -> Config {
    let mut resolved = config.clone();
    for primitive in resolved.resources.iter_mut().flat_map(Resource::primitives_mut) {
        if let Some(template) =
            config.templates.iter().find(|it| Some(&it.id) == primitive.template.as_ref())
        {
            primitive.template = None;
            primitive.class.clone_from(&template.class);
            primitive.provider.clone_from(&template.provider);
            primitive.agent.clone_from(&template.agent);
            primitive.parameters.extend(template.parameters.iter().cloned());
        }
        let mut seen = BTreeSet::new();
        let pairs = primitive.parameters.drain(..).flat_map(|set| set.pairs);
        let pairs = pairs.filter(|pair| seen.insert(pair.name.clone())).collect();
        primitive.parameters.push(NvSet { pairs, ..NvSet::default() });
    }
    resolved
}

/// The deletions that suggest a truncated file, or that of another cluster.
fn dangerous_deletions(current: &Config, merged: &Config) -> Vec<String> {
    let ids = |config: &Config, is_device: bool| -> Vec<Text> {
        let all = config.resources.iter().flat_map(Resource::primitives);
        let primitives = all.filter(|it| is_fence_device(config, it) == is_device).map(|it| &it.id);
        let bundles =
            config.resources.iter().filter(|it| !is_device && matches!(it, Resource::Bundle(_)));
        primitives.chain(bundles.map(Resource::id)).cloned().collect()
    };
    let property = |name| first_value(&merged.properties, name);
    let (services, devices) = (ids(current, false), ids(current, true));
    let mut found = Vec::new();
    let remaining: BTreeSet<&str> = merged.resources.iter().flat_map(Resource::ids).collect();
    if !services.is_empty() && !services.iter().any(|id| remaining.contains(id.as_str())) {
        found.push(format!("--prune would stop and delete all services: {}", services.join(", ")));
    }
    let fencing = property("fencing-enabled").or_else(|| property("stonith-enabled"));
    let is_fencing_enabled = fencing.and_then(|value| parse_bool(value)) != Some(false);
    if is_fencing_enabled && !devices.is_empty() && ids(merged, true).is_empty() {
        found.push(format!(
            "--prune would delete all fence devices while fencing is enabled: {}",
            devices.join(", ")
        ));
    }
    if are_enforced(current) && property("enable-acl").is_none() {
        found.push(
            "--prune would delete enable-acl, which gives all members of haclient full access"
                .to_owned(),
        );
    }
    found
}

/// The deleted constraints that a fence handler may have created. Their resource may live on under another name.
fn deleted_promotion_bans(current: &Config, merged: &Config) -> Vec<String> {
    let is_ban = |constraint: &&Constraint| {
        let Constraint::Location(location) = constraint else { return false };
        let has_resource = || location.rsc.iter().any(|id| resource_exists(merged, id));
        bans_promotion_elsewhere(location)
            && (location.id.starts_with(DRBD_FENCE_PREFIX) || has_resource())
    };
    let bans = current.constraints.iter().filter(is_ban).map(Constraint::id);
    bans.filter(|id| merged.constraints.iter().all(|it| it.id() != *id))
        .map(|id| format!("--prune would delete '{id}', which may keep an outdated replica from being promoted"))
        .collect()
}

/// Refuses to end a resource's maintenance by deleting it, or by separating it from the parent that has the setting.
fn check_maintenance(current: &Config, merged: &Config) -> Result<(), UserError> {
    let [before, after] = [current, merged].map(config_to_element);
    let remaining = in_maintenance(&after, None);
    for (id, owner) in in_maintenance(&before, None) {
        let keeps_owner = || {
            resource_exists(merged, id)
                && (id == owner || parent_ids(merged, id).iter().any(|parent| parent == owner))
        };
        if !remaining.contains_key(id) && !keeps_owner() {
            return Err(UserError::refused(
                format!("the file would delete or move '{id}', which would end its maintenance"),
                format!("end that first: rota resource meta {owner} maintenance="),
            ));
        }
    }
    Ok(())
}

/// Each primitive or bundle in maintenance, with the resource that has the setting.
fn in_maintenance<'e>(
    element: &'e Element,
    inherited: Option<&'e str>,
) -> BTreeMap<&'e str, &'e str> {
    let sets = element.children.iter().filter(|set| set.name == "meta_attributes");
    let is_set = sets.flat_map(|set| &set.children).any(|pair| {
        pair.get("name") == Some("maintenance")
            && pair.get("value").and_then(parse_bool) == Some(true)
    });
    let owner = element.get("id").filter(|_| is_set).or(inherited);
    let own = element.get("id").filter(|_| matches!(element.name.as_str(), "primitive" | "bundle"));
    element
        .children
        .iter()
        .flat_map(|child| in_maintenance(child, owner))
        .chain(own.zip(owner))
        .collect()
}
