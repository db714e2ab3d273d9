//! `rota resource relations`: a tree of related resources.

use std::collections::BTreeSet;

use rota_cib::constraint::{Constraint, ResourceSet};
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};

use super::find;
use super::session::EditSession;
use crate::error::UserError;

/// `rota resource relations RESOURCE`
pub(super) fn show_relations(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let [id] = args else { return Err(UserError::Form) };
    session.accept_options(&["--full"]);
    find::check_exists(&session.config, id)?;
    let mut tree =
        RelationTree { config: &session.config, visited: BTreeSet::new(), lines: Vec::new() };
    tree.lines.push((*id).to_owned());
    tree.visited.insert(Text::from(*id));
    tree.render_children(id, "");
    let lines = tree.lines;
    lines.iter().for_each(|line| session.write_line(line));
    Ok(())
}

/// A relation and the resources at its other end.
struct Relation {
    label: String,
    related_ids: Vec<Text>,
}

struct RelationTree<'c> {
    config: &'c Config,
    /// The resources already expanded, since relations can be cyclic.
    visited: BTreeSet<Text>,
    lines: Vec<String>,
}

impl RelationTree<'_> {
    fn render_children(&mut self, id: &str, indent: &str) {
        let relations = direct_relations(self.config, id);
        for (at, relation) in relations.iter().enumerate() {
            let is_last = at + 1 == relations.len();
            let (branch, rest) = if is_last { ("`- ", "   ") } else { ("|- ", "|  ") };
            self.lines.push(format!("{indent}{branch}{}", relation.label));
            let indent = format!("{indent}{rest}");
            for (at, other) in relation.related_ids.iter().enumerate() {
                let is_last = at + 1 == relation.related_ids.len();
                let (branch, rest) = if is_last { ("`- ", "   ") } else { ("|- ", "|  ") };
                let is_new = self.visited.insert(other.clone());
                let mark = if is_new { "" } else { " (above)" };
                self.lines.push(format!("{indent}{branch}{other}{mark}"));
                if is_new {
                    self.render_children(other, &format!("{indent}{rest}"));
                }
            }
        }
    }
}

fn direct_relations(config: &Config, id: &str) -> Vec<Relation> {
    let mut found = Vec::new();
    let children: Vec<Text> = match config.top_level_resource(id) {
        Some(top) if top.id() == id => match (top, top.group()) {
            (Resource::Clone(_), Some(group)) => vec![group.id.clone()],
            _ => find::primitive_ids(config, id),
        },
        Some(_) => find::primitive_ids(config, id),
        None => Vec::new(),
    };
    let children: Vec<Text> = children.into_iter().filter(|other| other != id).collect();
    if !children.is_empty() {
        found.push(Relation { label: "contains".to_owned(), related_ids: children });
    }
    // Show only the direct parent, which `parent_ids` returns first.
    if let Some(parent) = find::parent_ids(config, id).into_iter().next() {
        found.push(Relation { label: "is part of".to_owned(), related_ids: vec![parent] });
    }
    found.extend(
        config.constraints.iter().filter_map(|constraint| constraint_relation(constraint, id)),
    );
    found
}

/// The relation that a constraint makes, if it names the resource.
fn constraint_relation(constraint: &Constraint, id: &str) -> Option<Relation> {
    let (label, pair, sets): (String, [&Option<Text>; 2], &[ResourceSet]) = match constraint {
        Constraint::Location(_) | Constraint::Ticket(_) => return None,
        Constraint::Colocation(c) => {
            let score = c.score.unwrap_or(rota_cib::Score::ZERO);
            (format!("colocation {} (score {score})", c.id), [&c.rsc, &c.with_rsc], &c.sets)
        }
        Constraint::Order(c) => (format!("order {}", c.id), [&c.first, &c.then], &c.sets),
    };
    let named = pair.into_iter().flatten().chain(sets.iter().flat_map(|set| &set.resources));
    let named: Vec<&Text> = named.collect();
    let related_ids =
        named.iter().filter(|other| **other != id).map(|other| (*other).clone()).collect();
    named.iter().any(|other| *other == id).then_some(Relation { label, related_ids })
}
