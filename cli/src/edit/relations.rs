//! `rota resource relations`: a tree of related resources.

use std::collections::BTreeSet;

use rota_cib::constraint::{Constraint, ResourceSet};
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};

use super::find;
use super::work::Work;
use crate::error::UserError;

/// `rota resource relations RESOURCE`
pub(super) fn show(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let [id] = words else { return Err(UserError::Form) };
    work.does_anyway(&["--full"]);
    find::check(&work.config, id)?;
    let mut tree = Tree { config: &work.config, seen: BTreeSet::new(), lines: Vec::new() };
    tree.lines.push((*id).to_owned());
    tree.seen.insert(Text::from(*id));
    tree.below(id, "");
    let lines = tree.lines;
    lines.iter().for_each(|line| work.line(line));
    Ok(())
}

/// A relation and the resources at its other end.
struct Relation {
    what: String,
    with: Vec<Text>,
}

struct Tree<'c> {
    config: &'c Config,
    /// The resources already expanded, since relations can be cyclic.
    seen: BTreeSet<Text>,
    lines: Vec<String>,
}

impl Tree<'_> {
    fn below(&mut self, id: &str, indent: &str) {
        let relations = relations(self.config, id);
        for (at, relation) in relations.iter().enumerate() {
            let is_last = at + 1 == relations.len();
            let (branch, rest) = if is_last { ("`- ", "   ") } else { ("|- ", "|  ") };
            self.lines.push(format!("{indent}{branch}{}", relation.what));
            let indent = format!("{indent}{rest}");
            for (at, other) in relation.with.iter().enumerate() {
                let is_last = at + 1 == relation.with.len();
                let (branch, rest) = if is_last { ("`- ", "   ") } else { ("|- ", "|  ") };
                let is_new = self.seen.insert(other.clone());
                let mark = if is_new { "" } else { " (above)" };
                self.lines.push(format!("{indent}{branch}{other}{mark}"));
                if is_new {
                    self.below(other, &format!("{indent}{rest}"));
                }
            }
        }
    }
}

fn relations(config: &Config, id: &str) -> Vec<Relation> {
    let mut found = Vec::new();
    let inside: Vec<Text> = match config.resource_holding(id) {
        Some(top) if top.id() == id => match (top, top.group()) {
            (Resource::Clone(_), Some(group)) => vec![group.id.clone()],
            _ => find::primitives_of(config, id),
        },
        Some(_) => find::primitives_of(config, id),
        None => Vec::new(),
    };
    let inside: Vec<Text> = inside.into_iter().filter(|other| other != id).collect();
    if !inside.is_empty() {
        found.push(Relation { what: "contains".to_owned(), with: inside });
    }
    // Only the direct parent, which comes first.
    if let Some(parent) = find::parents(config, id).into_iter().next() {
        found.push(Relation { what: "is part of".to_owned(), with: vec![parent] });
    }
    found.extend(config.constraints.iter().filter_map(|constraint| of(constraint, id)));
    found
}

/// The relation that a constraint makes, if it names the resource.
fn of(constraint: &Constraint, id: &str) -> Option<Relation> {
    let (what, pair, sets): (String, [&Option<Text>; 2], &[ResourceSet]) = match constraint {
        Constraint::Location(_) | Constraint::Ticket(_) => return None,
        Constraint::Colocation(c) => {
            let score = c.score.unwrap_or(rota_cib::Score::ZERO);
            (format!("colocation {} (score {score})", c.id), [&c.rsc, &c.with_rsc], &c.sets)
        }
        Constraint::Order(c) => (format!("order {}", c.id), [&c.first, &c.then], &c.sets),
    };
    let named = pair.into_iter().flatten().chain(sets.iter().flat_map(|set| &set.resources));
    let named: Vec<&Text> = named.collect();
    let with = named.iter().filter(|other| **other != id).map(|other| (*other).clone()).collect();
    named.iter().any(|other| *other == id).then_some(Relation { what, with })
}
