//! Formats history records as text.

use std::collections::BTreeMap;
use std::fmt;

use rota_cib::change::{Edit, Item, List};
use rota_cib::nvset::NvSet;
use rota_cib::secret::{VEIL, is_private};
use rota_ids::Text;

use rota_protocol::common::Common;

use super::record::{Configured, Passage, What};

impl fmt::Display for What {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Configured(change) => write!(f, "{change}"),
            Self::Operation { operation, .. } => f.write_str(&operation.sentence()),
            Self::Planned { plan, why, actions, .. } => {
                write!(f, "transition {plan}, because {why}: ")?;
                let keys: Vec<&str> = actions.iter().map(|(key, _)| key.as_str()).collect();
                list(f, &keys)
            }
            Self::Node { node, how } => {
                let how = match how {
                    Passage::Came => "joined the cluster",
                    Passage::Restarted => "restarted rotad",
                    Passage::Left => "left",
                    Passage::Lost => "was lost",
                    Passage::Unheard => "is unreachable, and there is no quorum",
                    Passage::Heard => "is reachable again",
                };
                write!(f, "{node} {how}")
            }
            Self::Fencing { target, action, why, outcome, took_ms, .. } => {
                let seconds = *took_ms as f64 / 1e3;
                write!(
                    f,
                    "fencing of {target} ({action}), because {why}: {outcome} ({seconds:.1} s)"
                )
            }
            Self::Timing { lost_after_ms: Some(ms) } => {
                write!(f, "timing: failure detection time set to {ms} ms")
            }
            Self::Timing { lost_after_ms: None } => {
                write!(f, "timing: failure detection time reset to each host's setting")
            }
            Self::Agreed { common: Common::Name(name) } => {
                write!(f, "cluster renamed to {name}")
            }
            Self::Agreed { common: Common::LinkPriority { link, priority } } => {
                write!(f, "link {link} has priority {priority}")
            }
            Self::Agreed { common: Common::LinkMode(mode) } => {
                write!(f, "link_mode is {}", mode.name())
            }
            Self::Altered { words } => f.write_str(words),
            Self::FenceAsked { target, by } => write!(f, "{by} requested fencing of {target}"),
            Self::Attribute { node, name, value: Some(value) } => {
                write!(f, "attribute {name} of {node} is {value}")
            }
            Self::Attribute { node, name, value: None } => {
                write!(f, "attribute {name} of {node} deleted")
            }
            Self::Service { resource, up: true, why, .. } => {
                write!(f, "{resource} is available ({why})")
            }
            Self::Service { resource, still: true, why, .. } => {
                write!(f, "{resource} is unavailable ({why})")
            }
            Self::Service { resource, up: false, why, .. } => {
                write!(f, "{resource} became unavailable ({why})")
            }
        }
    }
}

impl fmt::Display for Configured {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.several {
            f.write_str("several changes while this node was offline: ")?;
        }
        let words: Vec<String> = self.edits.iter().map(|edit| in_words(edit, &self.back)).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        if words.is_empty() { f.write_str("only the version changed") } else { list(f, &words) }
    }
}

fn list(f: &mut fmt::Formatter<'_>, all: &[&str]) -> fmt::Result {
    const SHOWN: usize = 6;
    f.write_str(&all[..all.len().min(SHOWN)].join(", "))?;
    match all.len().saturating_sub(SHOWN) {
        0 => Ok(()),
        more => write!(f, " and {more} more"),
    }
}

/// Describes one edit. `back` supplies the previous values.
fn in_words(edit: &Edit, back: &[Edit]) -> String {
    match edit {
        Edit::Put { item, .. } => {
            let (list, id) = item.key();
            let old = back.iter().find_map(|edit| match edit {
                Edit::Put { item: old, .. } if old.key() == (list, id.clone()) => Some(&**old),
                _ => None,
            });
            match (&**item, old) {
                (Item::Properties(new), Some(Item::Properties(old))) => pairs(old, new),
                (Item::Properties(new), None) => pairs(&NvSet::default(), new),
                (new, Some(old)) => match settings(old, new) {
                    set if set.is_empty() => format!("{} {} changed", name(list), called(new, &id)),
                    set => format!("{}: {}", called(new, &id), set.join(", ")),
                },
                (new, None) => format!("{} {} added", name(list), called(new, &id)),
            }
        }
        Edit::Remove { list, id } => format!("{} {id} removed", name(*list)),
        Edit::SetProperties { values, .. } => {
            let values = values.iter().map(|(name, value)| format!("{name}={value}"));
            values.collect::<Vec<_>>().join(" ")
        }
        Edit::ReplaceAll(_) => "the whole configuration was replaced".to_owned(),
    }
}

/// An item's display name: a node's name, or otherwise the id.
fn called<'a>(item: &'a Item, id: &'a Text) -> &'a Text {
    if let Item::Node(node) = item { &node.uname } else { id }
}

/// Values that were set or unset on a node or a resource.
fn settings(old: &Item, new: &Item) -> Vec<String> {
    let (before, after) = (values(old), values(new));
    let gone = before.keys().filter(|key| !after.contains_key(key));
    let gone = gone.map(|(of, name)| format!("{of}{name} unset"));
    let set = after.iter().filter(|(key, value)| before.get(key) != Some(value));
    let set = set.map(|((of, name), value)| match is_private(name, value) {
        true => format!("{of}{name}={VEIL}"),
        false => format!("{of}{name}={value}"),
    });
    let mut all: Vec<String> = set.chain(gone).collect();
    if !all.is_empty() && without_values(old) != without_values(new) {
        all.push("and more".to_owned());
    }
    all
}

fn without_values(item: &Item) -> Item {
    let mut item = item.clone();
    match &mut item {
        Item::Node(node) => {
            node.attributes.clear();
            node.utilization.clear();
        }
        Item::Resource(resource) => {
            resource.meta_mut().clear();
            for inside in resource.primitives_mut() {
                inside.parameters.clear();
                inside.meta.clear();
                inside.utilization.clear();
            }
        }
        _ => {}
    }
    item
}

/// All values of an item, keyed by member prefix and name.
fn values(item: &Item) -> BTreeMap<(String, Text), Text> {
    let mut all = BTreeMap::new();
    let mut take = |of: &str, sets: &[NvSet]| {
        for pair in sets.iter().flat_map(|set| &set.pairs) {
            let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
            all.insert((of.to_owned(), name.clone()), value.clone());
        }
    };
    match item {
        Item::Node(node) => {
            take("", &node.attributes);
            take("", &node.utilization);
        }
        Item::Resource(resource) => {
            take("", resource.meta());
            for inside in resource.primitives() {
                let of = if inside.id == *resource.id() {
                    String::new()
                } else {
                    format!("{} ", inside.id)
                };
                take(&of, &inside.parameters);
                take(&of, &inside.meta);
                take(&of, &inside.utilization);
            }
        }
        _ => {}
    }
    all
}

/// How a set of properties differs.
fn pairs(old: &NvSet, new: &NvSet) -> String {
    let names = |set: &NvSet| -> Vec<Text> {
        set.pairs.iter().filter_map(|pair| pair.name.clone()).collect()
    };
    let gone = names(old).into_iter().filter(|name| new.get(name).is_none());
    let gone: Vec<String> = gone.map(|name| format!("{name} unset")).collect();
    let set = names(new).into_iter().filter(|name| new.get(name) != old.get(name));
    let set = set.map(|name| format!("{name}={}", new.get(&name).cloned().unwrap_or_default()));
    set.chain(gone).collect::<Vec<_>>().join(", ")
}

fn name(list: List) -> &'static str {
    match list {
        List::Properties => "properties",
        List::ResourceDefaults => "resource defaults",
        List::OperationDefaults => "operation defaults",
        List::Nodes => "node",
        List::Resources => "resource",
        List::Templates => "template",
        List::Constraints => "constraint",
        List::Levels => "fencing level",
        List::Tags => "tag",
        List::AclRoles => "role",
        List::AclSubjects => "user or group",
        List::Alerts => "alert",
    }
}
