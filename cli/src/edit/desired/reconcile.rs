//! Merges the desired configuration into the current one.
//!
//! The merge has a third input, the *baseline*: the current configuration as the file's format expresses it. Only the
//! differences between baseline and file are applied, so what commands cannot express is never reported or deleted.

use std::collections::{BTreeMap, BTreeSet};

use rota_access::display::is_sensitive;
use rota_cib::id_generator::IdGenerator;
use rota_cib::node::WITNESS_SET_PREFIX;
use rota_cib::secret::REDACTED;
use rota_cib::{Config, xml};
use rota_xml::Element;

use super::ROLLING_ATTRIBUTE;
use super::matching::{
    has_same_content, is_constraint, is_plain_set, is_resource, is_set, kind, match_children,
};
use crate::document::schema::config_to_element;
use crate::error::UserError;

/// These values are never pruned, because that would end a maintenance in progress.
const MAINTENANCE_VALUES: [&str; 3] = ["standby", "maintenance", "maintenance-mode"];

/// Whether the cluster or an agent maintains this property or node attribute. Restoring an exported value could, for
/// example, promote an outdated replica.
fn is_runtime_state(owner: &Element, pair: &Element) -> bool {
    let name = pair.get("name").unwrap_or_default();
    match kind(owner) {
        "crm_config" => {
            name.ends_with("_REPL_INFO")
                || matches!(
                    name,
                    "cluster-name"
                        | "cluster-infrastructure"
                        | "dc-version"
                        | "have-watchdog"
                        | "last-lrm-refresh"
                )
        }
        "node" => {
            name == ROLLING_ATTRIBUTE
                || name.starts_with("master-")
                || name.starts_with("rmq-node-attr-")
                || name.ends_with("-data-status")
        }
        _ => false,
    }
}

fn remove_runtime_state(owner: &mut Element) {
    let mut children = std::mem::take(&mut owner.children);
    children.retain(|set| owner.name != "node" || !id_of(set).starts_with(WITNESS_SET_PREFIX));
    for child in &mut children {
        child.children.retain(|pair| !is_runtime_state(owner, pair));
        remove_runtime_state(child);
    }
    owner.children = children;
}

/// The merged configuration, and a description of each element that only `prune` would remove.
pub(super) fn reconcile(
    [current, baseline, desired]: [&Config; 3],
    prune: bool,
) -> Result<(Config, Vec<String>), UserError> {
    let ids = IdGenerator::avoiding_all_ids(current);
    let [tree, mut baseline, mut desired] = [current, baseline, desired].map(config_to_element);
    remove_runtime_state(&mut baseline);
    remove_runtime_state(&mut desired);
    let top_level =
        desired.children.iter().flat_map(|section| &section.children).filter(|it| is_resource(it));
    let mut merger = Merger {
        current: index_resources(&tree),
        baseline: index_resources(&baseline),
        desired: index_resources(&desired),
        pinned: top_level.filter(|_| !prune).map(id_of).collect(),
        prune,
        ids,
        undeclared: Vec::new(),
    };
    let merged = merger.merge(&tree, &baseline, &desired, "")?;
    if merged == tree {
        return Ok((current.clone(), merger.undeclared));
    }
    let document = format!("<cib>{}</cib>", merged.text());
    let cib = xml::read_allowing_duplicate_ids(document.as_bytes()).map_err(|error| {
        UserError::refused(
            format!("the file conflicts with the current configuration: {}", error.problem),
            "preview its replacement with --prune",
        )
    })?;
    Ok((cib.config, merger.undeclared))
}

/// Resources at any depth, by kind and id.
type ResourceIndex<'e> = BTreeMap<(String, String), &'e Element>;

fn id_of(element: &Element) -> &str {
    element.get("id").unwrap_or_default()
}

fn index_key(element: &Element) -> (String, String) {
    (kind(element).to_owned(), id_of(element).to_owned())
}

fn index_resources(element: &Element) -> ResourceIndex<'_> {
    let own = is_resource(element).then(|| (index_key(element), element));
    element.children.iter().flat_map(index_resources).chain(own).collect()
}

fn without_children(element: &Element) -> Element {
    Element {
        name: element.name.clone(),
        attributes: element.attributes.clone(),
        ..Element::default()
    }
}

/// Whether the element has no meaning apart from its children.
fn is_container(element: &Element) -> bool {
    let is_list = matches!(
        kind(element),
        "operations"
            | "fencing-topology"
            | "tags"
            | "acls"
            | "alerts"
            | "rsc_defaults"
            | "op_defaults"
    );
    is_plain_set(element) || is_list && element.get("id-ref").is_none()
}

/// The set of `parent` that holds the values of the plain set `like`. Commands merge an element's plain sets into one.
fn merged_set<'e>(parent: &'e Element, like: &Element) -> Option<&'e Element> {
    let mut sets = parent.children.iter().filter(|set| set.name == like.name && is_plain_set(set));
    is_plain_set(like).then(|| sets.next()).flatten()
}

struct Merger<'e> {
    current: ResourceIndex<'e>,
    baseline: ResourceIndex<'e>,
    desired: ResourceIndex<'e>,
    /// The resources that stay in their current parent, because leaving it would be a removal.
    pinned: BTreeSet<&'e str>,
    prune: bool,
    ids: IdGenerator,
    undeclared: Vec<String>,
}

impl Merger<'_> {
    /// Merges three versions of one element. `owner` names its parent in messages.
    fn merge(
        &mut self,
        current: &Element,
        baseline: &Element,
        desired: &Element,
        owner: &str,
    ) -> Result<Element, UserError> {
        check_stored_secrets(current, desired, owner)?;
        if is_constraint(desired) || matches!(kind(desired), "rule" | "select") {
            return Ok(if has_same_content(baseline, desired) { current } else { desired }.clone());
        }
        let owner = match is_set(current) || current.name == "operations" {
            true => owner,
            false => current.get("uname").or(current.get("id")).unwrap_or(&current.name),
        };
        let mut merged = merge_attributes(current, baseline, desired);
        let (in_baseline, in_desired) =
            (match_children(current, baseline), match_children(current, desired));
        for (at, child) in current.children.iter().enumerate() {
            let base = in_baseline[at]
                .map(|at| &baseline.children[at])
                .or_else(|| merged_set(baseline, child));
            merged.children.extend(match in_desired[at] {
                Some(at) => {
                    Some(self.merge(child, base.unwrap_or(child), &desired.children[at], owner)?)
                }
                None => self.keep_or_remove(child, base, desired, owner)?,
            });
        }
        let matched: BTreeSet<usize> = in_desired.into_iter().flatten().collect();
        for (at, base) in match_children(desired, baseline).into_iter().enumerate() {
            let child = &desired.children[at];
            let is_expressed =
                || base.is_some_and(|base| has_same_content(&baseline.children[base], child));
            if !matched.contains(&at) && !is_expressed() {
                merged.children.extend(self.add(child, owner)?);
            }
        }
        if merged.name == "group" {
            order_members(&mut merged, desired);
        }
        check_members(&merged, current)?;
        Ok(merged)
    }

    fn merge_resource(
        &mut self,
        current: &Element,
        desired: &Element,
    ) -> Result<Element, UserError> {
        let baseline = self.baseline.get(&index_key(current)).copied();
        self.merge(current, baseline.unwrap_or(current), desired, "")
    }

    /// Handles an element that the file does not have in `desired_parent`.
    fn keep_or_remove(
        &mut self,
        current: &Element,
        baseline: Option<&Element>,
        desired_parent: &Element,
        owner: &str,
    ) -> Result<Option<Element>, UserError> {
        if let Some(&desired) = self.desired.get(&index_key(current)) {
            if !self.pinned.contains(id_of(current)) {
                return Ok(None);
            }
            self.undeclared.push(format!("the membership of {} in {owner}", id_of(current)));
            return self.merge_resource(current, desired).map(Some);
        }
        let name = current.get("name").filter(|_| current.name == "nvpair");
        let is_protected = name.is_some_and(|name| MAINTENANCE_VALUES.contains(&name));
        let Some(baseline) = baseline.filter(|_| !is_protected) else {
            return Ok(Some(current.clone()));
        };
        let mut desired = without_children(baseline);
        if is_container(current) || current.name == "node" {
            // A further set must not override the values that the file declares.
            if let Some(set) = merged_set(desired_parent, current) {
                let shared = match_children(current, set).into_iter().flatten();
                desired.children.extend(shared.map(|at| set.children[at].clone()));
            }
            let rest = self.merge(current, baseline, &desired, owner)?;
            let is_emptied =
                is_container(current) && rest.children.is_empty() && !current.children.is_empty();
            return Ok((!is_emptied).then_some(rest));
        }
        if self.prune {
            return Ok(None);
        }
        // A parent that the file lacks may contain resources that it declares.
        let reported = self.undeclared.len();
        let kept = if is_resource(current) {
            self.merge(current, baseline, &desired, owner)?
        } else {
            current.clone()
        };
        self.undeclared.truncate(reported);
        self.undeclared
            .push(format!("{} in {owner}", name.or(current.get("id")).unwrap_or(&current.name)));
        Ok(Some(kept))
    }

    /// Handles an element that the current configuration does not have in this place.
    fn add(&mut self, desired: &Element, owner: &str) -> Result<Option<Element>, UserError> {
        if let Some(&current) = self.current.get(&index_key(desired)) {
            let moves = !self.pinned.contains(id_of(desired));
            return moves.then(|| self.merge_resource(current, desired)).transpose();
        }
        check_stored_secrets(&Element::default(), desired, owner)?;
        let mut empty = without_children(desired);
        let has_generated_id =
            is_set(desired) || matches!(kind(desired), "nvpair" | "op" | "acl_permission");
        if let Some(id) = desired.get("id").filter(|_| has_generated_id) {
            empty.set("id", &self.ids.generate(id));
        }
        let added = self.merge(&empty, &empty, desired, owner)?;
        Ok((!is_container(&added) || !added.children.is_empty()).then_some(added))
    }
}

/// Checks that each placeholder in `desired` stands for a secret in `current`.
fn check_stored_secrets(
    current: &Element,
    desired: &Element,
    owner: &str,
) -> Result<(), UserError> {
    for (attribute, _) in desired.attributes.iter().filter(|(_, value)| value == REDACTED) {
        let name = desired.get("name").filter(|_| attribute == "value").unwrap_or(attribute);
        if !current.get(attribute).is_some_and(|it| it == REDACTED || is_sensitive(name, it)) {
            return Err(UserError::refused(
                format!(
                    "the file lacks a value for '{name}' of {owner}, and no such secret is stored"
                ),
                "set its variable, or provide it with --secrets DIR",
            ));
        }
    }
    Ok(())
}

fn merge_attributes(current: &Element, baseline: &Element, desired: &Element) -> Element {
    let mut merged = without_children(current);
    if desired.name != baseline.name {
        merged.name.clone_from(&desired.name);
    }
    for (name, _) in baseline.attributes.iter().chain(&desired.attributes) {
        // The cluster assigns a node's type.
        let is_identity = name == "id" || current.name == "node" && name == "type";
        match desired.get(name) {
            value if is_identity || value == baseline.get(name) || value == Some(REDACTED) => {}
            Some(value) => merged.set(name, value),
            None => merged.attributes.retain(|(known, _)| known != name),
        }
    }
    merged
}

/// Sorts a group's members as the file does. An undeclared member stays behind its predecessor.
fn order_members(group: &mut Element, desired: &Element) {
    let mut rank = None;
    let mut ranked = Vec::new();
    for child in group.children.drain(..) {
        rank = desired
            .children
            .iter()
            .position(|member| is_resource(member) && id_of(member) == id_of(&child))
            .or(rank);
        ranked.push((rank, child));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    group.children.extend(ranked.into_iter().map(|(_, child)| child));
}

fn check_members(merged: &Element, current: &Element) -> Result<(), UserError> {
    let count =
        |parent: &Element| parent.children.iter().filter(|child| is_resource(child)).count();
    match (kind(merged), count(merged)) {
        ("group" | "clone", 0) | ("clone" | "bundle", 2..) if count(current) > 0 => {
            Err(UserError::refused(
                format!(
                    "the file replaces or moves the whole content of {} '{}'",
                    kind(merged),
                    id_of(merged)
                ),
                "that requires a deletion, so use --prune",
            ))
        }
        _ => Ok(()),
    }
}
