//! Merges the desired configuration into the current one.
//!
//! The merge has a third input, the *baseline*: the current configuration as the file's format expresses it. Only the
//! differences between baseline and file are applied, so what commands cannot express is never reported or deleted.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::access::display::is_sensitive;
use rota_cib::dom::Element;
use rota_cib::id_generator::IdGenerator;
use rota_cib::secret::REDACTED;
use rota_cib::{Config, xml};

use super::matching::{
    has_same_content, id_of, is_constraint, is_plain_set, is_resource, is_set, kind,
    match_children, owner_name,
};
use super::ownership::{Owner, Ownership};
use super::runtime_state::{Writer, retain_values};
use crate::document::schema::config_to_element;
use crate::error::UserError;

/// The result of a merge.
pub(super) struct Merged {
    pub config: Config,
    /// The id of each element that differs from the file but remains, and a sentence about it.
    pub kept: Vec<(String, String)>,
}

/// Merges `desired` into `current`, which `tree` holds as XML, and records in `ownership` what the file declares.
pub(super) fn reconcile(
    [current, baseline, desired]: [&Config; 3],
    tree: &Element,
    ownership: &mut Ownership,
    prune: bool,
) -> Result<Merged, UserError> {
    let [mut baseline, mut desired] = [baseline, desired].map(config_to_element);
    retain_values(&mut baseline, &mut |value, _| !value.writer.is_some_and(Writer::excludes_files));
    let resources = index_resources(tree);
    let sections = tree.children.iter().map(|section| section.name.as_str());
    let existing: BTreeSet<&str> = (resources.values().map(|it| id_of(it)))
        .chain(current.nodes.iter().map(|node| node.uname.as_str()))
        .chain(current.templates.iter().map(|template| template.id.as_str()))
        .chain(sections)
        .collect();
    let overridden = ownership.defer_to_runtime(&mut desired, &|owner| existing.contains(owner));
    let kept = overridden.iter().map(|place| {
        let note =
            format!("differs from the file, and kept as an operator or agent set it: {place}");
        (place.owner.clone(), note)
    });
    let mut merger = Merger {
        pinned: pinned_resources(tree, &desired, ownership, prune),
        current: resources,
        baseline: index_resources(&baseline),
        desired: index_resources(&desired),
        prune,
        ids: IdGenerator::avoiding_all_ids(current),
        ownership,
        kept: kept.collect(),
    };
    let merged = merger.merge(tree, &baseline, &desired, "")?;
    let config = if merged == *tree { current.clone() } else { to_config(&merged)? };
    Ok(Merged { config, kept: merger.kept })
}

/// Parses a `configuration` element.
pub(super) fn to_config(tree: &Element) -> Result<Config, UserError> {
    let document = format!("<cib>{}</cib>", tree.text());
    let cib = xml::read_allowing_duplicate_ids(document.as_bytes()).map_err(|error| {
        UserError::refused(
            format!("the file conflicts with the current configuration: {}", error.problem),
            "preview its replacement with --prune",
        )
    })?;
    Ok(cib.config)
}

/// The file's top-level resources that stay in their current parent. Leaving it would be a removal, which needs `prune`
/// and a parent of the file.
fn pinned_resources<'e>(
    current: &Element,
    desired: &'e Element,
    ownership: &Ownership,
    prune: bool,
) -> BTreeSet<&'e str> {
    let declared: BTreeSet<_> = top_level(desired).map(index_key).collect();
    let is_foreign = |parent: &&Element| {
        !declared.contains(&index_key(parent)) && ownership.owner(parent, "") != Owner::ThisFile
    };
    let held: ResourceIndex<'_> =
        top_level(current).filter(is_foreign).flat_map(index_resources).collect();
    let is_pinned = |it: &&Element| !prune || held.contains_key(&index_key(it));
    top_level(desired).filter(is_pinned).map(id_of).collect()
}

fn top_level(tree: &Element) -> impl Iterator<Item = &Element> {
    tree.children.iter().flat_map(|section| &section.children).filter(|it| is_resource(it))
}

/// Resources at any depth, by kind and id.
type ResourceIndex<'e> = BTreeMap<(String, String), &'e Element>;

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
    ownership: &'e mut Ownership,
    kept: Vec<(String, String)>,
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
        let owner = owner_name(current, owner);
        let mut merged = merge_attributes(current, baseline, desired);
        let (in_baseline, in_desired) =
            (match_children(current, baseline), match_children(current, desired));
        for (at, child) in current.children.iter().enumerate() {
            let base = in_baseline[at]
                .map(|at| &baseline.children[at])
                .or_else(|| merged_set(baseline, child));
            merged.children.extend(match in_desired[at] {
                Some(at) => {
                    let child =
                        self.merge(child, base.unwrap_or(child), &desired.children[at], owner)?;
                    self.ownership.claim(&child, owner);
                    Some(child)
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
        check_members(&merged, current, self.prune)?;
        Ok(merged)
    }

    fn merge_resource(
        &mut self,
        current: &Element,
        desired: &Element,
    ) -> Result<Element, UserError> {
        self.ownership.claim(current, "");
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
            let membership = format!("the membership of {} in {owner}", id_of(current));
            self.report(
                if self.prune { Owner::OperatorOrAgent } else { Owner::ThisFile },
                current,
                &membership,
            );
            return self.merge_resource(current, desired).map(Some);
        }
        let Some(baseline) = baseline else { return Ok(Some(current.clone())) };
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
        let whose = self.ownership.owner(current, owner);
        let is_pruned = self.prune && whose == Owner::ThisFile;
        let kept = match is_resource(current) {
            true => self.remaining_members(current, baseline, is_pruned)?,
            false => (!is_pruned).then(|| current.clone()),
        };
        if kept.is_some() {
            let name = current.get("name").filter(|_| current.name == "nvpair");
            let name = name.or(current.get("id")).unwrap_or(&current.name);
            let whose = if is_pruned { Owner::OperatorOrAgent } else { whose };
            self.report(whose, current, &format!("{name} in {owner}"));
            if let Some(file) = self.ownership.other_owner(current, owner) {
                let note =
                    format!("no longer in the file, and left to '{file}': {name} in {owner}");
                self.kept.push((id_of(current).to_owned(), note));
            }
        }
        Ok(kept)
    }

    /// What remains of a resource that the file lacks. The file may declare some of its members, and others may have
    /// another owner, so that it stays even if it `is_pruned`.
    fn remaining_members(
        &mut self,
        current: &Element,
        baseline: &Element,
        is_pruned: bool,
    ) -> Result<Option<Element>, UserError> {
        let (reported, desired) = (self.kept.len(), without_children(baseline));
        let mut kept = without_children(current);
        for child in &current.children {
            kept.children.extend(match is_resource(child) {
                true => {
                    let baseline = self.baseline.get(&index_key(child)).copied();
                    self.keep_or_remove(child, baseline, &desired, id_of(current))?
                }
                false => Some(child.clone()),
            });
        }
        self.kept.truncate(reported);
        check_members(&kept, current, self.prune)?;
        let is_container = matches!(kind(current), "group" | "clone");
        let is_emptied = self.prune && is_container && member_count(current) > 0;
        Ok((member_count(&kept) > 0 || !is_pruned && !is_emptied).then_some(kept))
    }

    fn report(&mut self, owner: Owner, element: &Element, name: &str) {
        let note = match owner {
            Owner::ThisFile => format!("not in the file, and kept without --prune: {name}"),
            Owner::OperatorOrAgent => {
                format!("not in the file, and kept for an operator or agent: {name}")
            }
            Owner::OtherFile => return,
        };
        self.kept.push((id_of(element).to_owned(), note));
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
        self.ownership.claim(&added, owner);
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
    let members = desired.children.iter().enumerate().filter(|(_, member)| is_resource(member));
    let ranks: BTreeMap<&str, usize> = members.map(|(at, member)| (id_of(member), at)).collect();
    let mut rank = None;
    let mut ranked = Vec::new();
    for child in group.children.drain(..) {
        rank = ranks.get(id_of(&child)).or(rank);
        ranked.push((rank, child));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    group.children.extend(ranked.into_iter().map(|(_, child)| child));
}

fn member_count(parent: &Element) -> usize {
    parent.children.iter().filter(|child| is_resource(child)).count()
}

fn check_members(merged: &Element, current: &Element, prune: bool) -> Result<(), UserError> {
    let advice = match (kind(merged), member_count(merged), prune) {
        _ if member_count(current) == 0 => return Ok(()),
        ("group" | "clone", 0, false) | ("clone" | "bundle", 2.., false) => {
            "that requires a deletion, so use --prune"
        }
        ("clone" | "bundle", 2.., true) => "the file does not own that content, so delete it first",
        _ => return Ok(()),
    };
    let (kind, id) = (kind(merged), id_of(merged));
    let problem = format!("the file replaces or moves the whole content of {kind} '{id}'");
    Err(UserError::refused(problem, advice))
}
