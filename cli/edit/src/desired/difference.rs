//! Describes the difference between two configurations as commands.

use std::collections::{BTreeSet, HashMap};

use rota_cib::access::display::is_sensitive;
use rota_cib::change::{ConfigSection, Edit, InsertPosition, Item, diff};
use rota_cib::resource::{CloneChild, Operations, Primitive, Resource};
use rota_cib::{Config, Text};
use rota_types::shell::quote;
use serde::Serialize;

use super::source::SourceMap;
use crate::REDACTED;
use crate::document::diff::render_edits;
use crate::export::{Statement, statements};

/// What happens to an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Action {
    New,
    Changed,
    Removed,
}

/// One element that differs.
#[derive(Debug, Serialize)]
pub struct Difference {
    action: Action,
    pub(super) id: Text,
    /// The line of the file that declares the first new value, or else the element.
    pub(super) line: Option<usize>,
    /// The commands for what the cluster has. They are lines of XML if no command can express the element.
    old: Vec<String>,
    /// The same for what the file has.
    new: Vec<String>,
}

impl std::fmt::Display for Difference {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let action = match self.action {
            Action::New => "new",
            Action::Changed => "changed",
            Action::Removed => "removed",
        };
        let line = self.line.map(|line| format!(" (line {line})")).unwrap_or_default();
        writeln!(f, "{action}: {}{line}", self.id)?;
        self.old.iter().try_for_each(|command| writeln!(f, "- {command}"))?;
        self.new.iter().try_for_each(|command| writeln!(f, "+ {command}"))
    }
}

/// The elements that differ, with each member of a group or clone on its own.
pub(super) fn differences(before: &Config, after: &Config, source: &SourceMap) -> Vec<Difference> {
    let (old, new) = (changed_parts(after, before), changed_parts(before, after));
    let mut unmatched: HashMap<(ConfigSection, Text), &Item> =
        old.iter().map(|item| (item.key(), item)).collect();
    let pairs = Vec::from_iter(new.iter().map(|item| (unmatched.remove(&item.key()), Some(item))));
    let removed = old.iter().filter(|item| unmatched.contains_key(&item.key()));
    let pairs = removed.map(|item| (Some(item), None)).chain(pairs);
    pairs.filter(|(old, new)| old != new).filter_map(|it| describe(it.0, it.1, source)).collect()
}

/// The parts of the top-level elements that `to` has, and that differ from those of `from`.
fn changed_parts(from: &Config, to: &Config) -> Vec<Item> {
    let parts = |edit| match edit {
        Edit::Put { item, .. } => split(*item),
        // Ids are not unique, so compare every element.
        Edit::ReplaceAll(config) => Item::all(&config).into_iter().flat_map(split).collect(),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    };
    diff(from, to).into_iter().flat_map(parts).collect()
}

/// Separates a resource into its primitives, and the containers, which then only name their members.
fn split(item: Item) -> Vec<Item> {
    let Item::Resource(mut resource) = item else { return vec![item] };
    if matches!(resource, Resource::Primitive(_)) {
        return vec![Item::Resource(resource)];
    }
    let mut parts = Vec::from_iter(resource.primitives().iter().cloned().map(Resource::from));
    for member in resource.primitives_mut() {
        *member = Primitive {
            id: member.id.clone(),
            class: None,
            provider: None,
            agent: None,
            template: None,
            description: None,
            parameters: Vec::new(),
            meta: Vec::new(),
            utilization: Vec::new(),
            operations: Operations::default(),
        };
    }
    if let Resource::Clone(clone) = &mut resource
        && let CloneChild::Group(group) = &mut clone.child
    {
        let name = rota_cib::resource::Group { id: group.id.clone(), ..Default::default() };
        parts.push(Resource::Group(std::mem::replace(group, name)));
    }
    parts.into_iter().chain([resource]).map(Item::Resource).collect()
}

fn describe(old: Option<&Item>, new: Option<&Item>, source: &SourceMap) -> Option<Difference> {
    let item = new.or(old)?;
    let id = if let Item::Node(node) = item { node.uname.clone() } else { item.key().1 };
    let action = match (old, new) {
        (None, _) => Action::New,
        (_, None) => Action::Removed,
        _ => Action::Changed,
    };
    let [before, after] = [old, new].map(|item| {
        item.map_or(Some(Vec::new()), |item| statements(item, action == Action::Changed))
    });
    let commands = before.zip(after).map(|(old, new)| (without(&old, &new), without(&new, &old)));
    let mut line = new.and_then(|_| source.line_of(&id));
    let (old, new) = match commands.filter(|(old, new)| old.len() + new.len() > 0) {
        Some((old, new)) => {
            line = new.iter().find_map(|it| source.line_of(it.id.as_ref()?)).or(line);
            render_commands(&old, &new)
        }
        None => changed_xml(old, new),
    };
    Some(Difference { action, id, line, old, new })
}

fn without(all: &[Statement], excluded: &[Statement]) -> Vec<Statement> {
    let excluded: BTreeSet<_> = excluded.iter().map(|it| &it.words).collect();
    all.iter().filter(|it| !excluded.contains(&it.words)).cloned().collect()
}

fn render_commands(old: &[Statement], new: &[Statement]) -> (Vec<String>, Vec<String>) {
    let render = |statement: &Statement| {
        let words = statement.words.iter().map(|word| match word.split_once('=') {
            Some((name, value)) if is_sensitive(name, value) => {
                format!("{}={REDACTED}", quote(name))
            }
            _ => quote(word),
        });
        Vec::from_iter(words).join(" ")
    };
    let old = Vec::from_iter(old.iter().map(render));
    let mark =
        |line: String| if old.contains(&line) { line + "  # changed password" } else { line };
    let new = new.iter().map(render).map(mark).collect();
    (old, new)
}

fn changed_xml(old: Option<&Item>, new: Option<&Item>) -> (Vec<String>, Vec<String>) {
    let edit = |item: Option<&Item>, other: Option<&Item>| match item {
        Some(item) => Some(Edit::Put { item: Box::new(item.clone()), place: InsertPosition::Same }),
        None => other.map(Item::key).map(|(list, id)| Edit::Remove { list, id }),
    };
    let text = render_edits(edit(new, old).as_slice(), edit(old, new).as_slice());
    let (old, new): (Vec<&str>, _) = text.lines().partition(|line| line.starts_with('-'));
    let unmarked = |lines: Vec<&str>| {
        lines.iter().map(|line| line.trim_start_matches(['-', '+', ' ']).to_owned()).collect()
    };
    (unmarked(old), unmarked(new))
}
