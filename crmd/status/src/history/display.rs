//! Formats history records as text.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use rota_cib::change::{ConfigSection, Edit, Item};
use rota_cib::nvset::NvSet;
use rota_cib::resource::{CloneChild, Primitive, Resource};
use rota_cib::secret::{REDACTED, is_sensitive};
use rota_types::{NodeName, Text};

use rota_protocol::cluster_settings::ClusterSetting;
use rota_protocol::command::{CommandRecord, CommandResult};

use super::record::{ConfigChange, HistoryEvent, NodeChange};

impl HistoryEvent {
    /// The event's text, preceded by the author of a configuration change.
    pub fn describe_with_author(&self) -> String {
        match self {
            Self::Configured(change) if !change.by.user.is_empty() => {
                let client = format!("{} on {}", change.by.client, change.by.origin);
                format!("{} ({}): {self}", change.by.user, client.trim())
            }
            _ => self.to_string(),
        }
    }

    /// Whether the event is a configuration change or another action of an administrator.
    pub const fn is_administrative(&self) -> bool {
        matches!(
            self,
            Self::Configured(_)
                | Self::Timing { .. }
                | Self::SettingChanged { .. }
                | Self::Administered { .. }
                | Self::FenceRequested { .. }
        )
    }
}

impl fmt::Display for HistoryEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((node, count, longest)) = self.as_interruption() {
            return write_interruption(f, node, count, longest);
        }
        if let Some((node, command)) = self.as_command() {
            return write_command(f, node, &command);
        }
        match self {
            Self::Configured(change) => write!(f, "{change}"),
            Self::Operation { operation, .. } => f.write_str(&operation.describe()),
            Self::Planned { plan, why, actions, .. } => {
                write!(f, "transition {plan}, because {why}: ")?;
                let keys: Vec<&str> = actions.iter().map(|(key, _)| key.as_str()).collect();
                write_truncated_list(f, &keys)
            }
            Self::Node { node, how: change } => {
                let change = match change {
                    NodeChange::Joined => "joined the cluster",
                    NodeChange::Restarted => "restarted rotad",
                    NodeChange::Left => "left",
                    NodeChange::Lost => "was lost",
                    NodeChange::Unreachable => "is unreachable, and there is no quorum",
                    NodeChange::Reachable => "is reachable again",
                };
                write!(f, "{node} {change}")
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
                write!(f, "timing: failure detection time reset to the default")
            }
            Self::SettingChanged { common: ClusterSetting::Name(name) } => {
                write!(f, "cluster renamed to {name}")
            }
            Self::SettingChanged { common: ClusterSetting::LinkPriority { link, priority } } => {
                write!(f, "link {link} has priority {priority}")
            }
            Self::SettingChanged { common: ClusterSetting::LinkMode(mode) } => {
                write!(f, "link_mode is {}", mode.name())
            }
            Self::Administered { words: descriptions } => f.write_str(descriptions),
            Self::FenceRequested { target, by } => write!(f, "{by} requested fencing of {target}"),
            Self::Attribute { node, name, value: Some(value) } if value.contains(' ') => {
                write!(f, "attribute {name} of {node} is \"{value}\"")
            }
            Self::Attribute { node, name, value: Some(value) } => {
                write!(f, "attribute {name} of {node} is {value}")
            }
            Self::Attribute { node, name, value: None } => {
                write!(f, "attribute {name} of {node} deleted")
            }
            Self::Service { resource, up: true, why, .. } => {
                write!(f, "{resource} is available: {why}")
            }
            Self::Service { resource, still: true, why, .. } => {
                write!(f, "{resource} is unavailable: {why}")
            }
            Self::Service { resource, up: false, why, .. } => {
                write!(f, "{resource} became unavailable: {why}")
            }
        }
    }
}

fn write_command(
    f: &mut fmt::Formatter<'_>,
    node: &NodeName,
    command: &CommandRecord,
) -> fmt::Result {
    write!(f, "{} (", command.user)?;
    match (&command.token, &command.client) {
        (Some(token), _) => write!(f, "API token {token}, ")?,
        (None, Some(_)) => f.write_str("web UI, ")?,
        (None, None) => {}
    }
    if let Some(client) = &command.client {
        write!(f, "from {client}, ")?;
    }
    write!(f, "on {node}) ran '{}'", command.line)?;
    match &command.result {
        None => Ok(()),
        Some(CommandResult { exit_code: 0, .. }) => f.write_str(": succeeded"),
        Some(CommandResult { exit_code, error }) => {
            let colon = if error.is_empty() { "" } else { ": " };
            write!(f, ": failed with exit code {exit_code}{colon}{error}")
        }
    }
}

fn write_interruption(
    f: &mut fmt::Formatter<'_>,
    node: &NodeName,
    count: u32,
    longest: Duration,
) -> fmt::Result {
    let times = if count > 1 { format!("{count} times for up to") } else { "for".to_owned() };
    write!(f, "interruption: {node} was silent {times} {longest:?}, and remained a member")
}

impl fmt::Display for ConfigChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.several {
            f.write_str("several changes while this node was offline: ")?;
        }
        let descriptions: Vec<String> =
            self.edits.iter().map(|edit| describe_edit(edit, &self.back)).collect();
        let descriptions: Vec<&str> = descriptions.iter().map(String::as_str).collect();
        if descriptions.is_empty() {
            f.write_str("only the version changed")
        } else {
            write_truncated_list(f, &descriptions)
        }
    }
}

fn write_truncated_list(f: &mut fmt::Formatter<'_>, items: &[&str]) -> fmt::Result {
    const SHOWN: usize = 6;
    f.write_str(&items[..items.len().min(SHOWN)].join(", "))?;
    match items.len().saturating_sub(SHOWN) {
        0 => Ok(()),
        more => write!(f, " and {more} more"),
    }
}

/// Describes one edit. `inverse_edits` supplies the previous values.
fn describe_edit(edit: &Edit, inverse_edits: &[Edit]) -> String {
    match edit {
        Edit::Put { item, .. } => {
            let (list, id) = item.key();
            let old = inverse_edits.iter().find_map(|edit| match edit {
                Edit::Put { item: old, .. } if old.key() == (list, id.clone()) => Some(&**old),
                _ => None,
            });
            match (&**item, old) {
                (Item::Properties(new), _) if rota_cib::nvset::is_owners_set(new) => {
                    "the owners of elements changed".to_owned()
                }
                (Item::Properties(new), Some(Item::Properties(old))) => {
                    describe_property_changes(old, new)
                }
                (Item::Properties(new), None) => describe_property_changes(&NvSet::default(), new),
                (new, Some(old)) => match describe_value_changes(old, new) {
                    set if set.is_empty() => {
                        format!("{} {} changed", section_label(list), display_name(new, &id))
                    }
                    set => format!("{}: {}", display_name(new, &id), set.join(", ")),
                },
                (new, None) => format!("{} {} added", section_label(list), display_name(new, &id)),
            }
        }
        Edit::Remove { list, id } => format!("{} {id} removed", section_label(*list)),
        Edit::SetProperties { values, .. } => {
            let values = values.iter().map(|(name, value)| assignment(name, value));
            values.collect::<Vec<_>>().join(" ")
        }
        Edit::ReplaceAll(_) => "the whole configuration was replaced".to_owned(),
    }
}

fn assignment(name: &str, value: &str) -> String {
    format!("{name}={}", if is_sensitive(name, value) { REDACTED } else { value })
}

/// An item's display name: a node's name, or otherwise the id.
fn display_name<'a>(item: &'a Item, id: &'a Text) -> &'a Text {
    if let Item::Node(node) = item { &node.uname } else { id }
}

/// The values that were set or unset on a node or a resource, and the members that a group gained or lost.
fn describe_value_changes(old: &Item, new: &Item) -> Vec<String> {
    let mut items = Vec::new();
    let (mut old, mut new) = (old.clone(), new.clone());
    if let (Some(before), Some(after)) = (group_members(&mut old), group_members(&mut new)) {
        let added = after.extract_if(.., |it| before.iter().all(|other| other.id != it.id));
        items.extend(added.map(|member| format!("member {} added", member.id)));
        let removed = before.extract_if(.., |it| after.iter().all(|other| other.id != it.id));
        items.extend(removed.map(|member| format!("member {} removed", member.id)));
    }
    let (before, after) = (collect_values(&old), collect_values(&new));
    let removed = before.keys().filter(|key| !after.contains_key(key));
    let removed = removed.map(|(prefix, name)| format!("{prefix}{name} unset"));
    let set = after.iter().filter(|(key, value)| before.get(key) != Some(value));
    let set = set.map(|((prefix, name), value)| format!("{prefix}{}", assignment(name, value)));
    items.extend(set.chain(removed));
    if !items.is_empty() && without_values(old) != without_values(new) {
        items.push("and more".to_owned());
    }
    items
}

fn group_members(item: &mut Item) -> Option<&mut Vec<Primitive>> {
    match item {
        Item::Resource(Resource::Group(group)) => Some(&mut group.members),
        Item::Resource(Resource::Clone(clone)) => match &mut clone.child {
            CloneChild::Group(group) => Some(&mut group.members),
            CloneChild::Primitive(_) => None,
        },
        _ => None,
    }
}

fn without_values(mut item: Item) -> Item {
    match &mut item {
        Item::Node(node) => {
            node.attributes.clear();
            node.utilization.clear();
        }
        Item::Resource(resource) => {
            resource.meta_mut().clear();
            for primitive in resource.primitives_mut() {
                primitive.parameters.clear();
                primitive.meta.clear();
                primitive.utilization.clear();
            }
        }
        _ => {}
    }
    item
}

/// All values of an item, keyed by member prefix and name.
fn collect_values(item: &Item) -> BTreeMap<(String, Text), Text> {
    let mut items = BTreeMap::new();
    let mut take = |prefix: &str, sets: &[NvSet]| {
        for pair in sets.iter().flat_map(|set| &set.pairs) {
            let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
            items.insert((prefix.to_owned(), name.clone()), value.clone());
        }
    };
    match item {
        Item::Node(node) => {
            take("", &node.attributes);
            take("", &node.utilization);
        }
        Item::Resource(resource) => {
            take("", resource.meta());
            for primitive in resource.primitives() {
                let prefix = if primitive.id == *resource.id() {
                    String::new()
                } else {
                    format!("{} ", primitive.id)
                };
                take(&prefix, &primitive.parameters);
                take(&prefix, &primitive.meta);
                take(&prefix, &primitive.utilization);
            }
        }
        _ => {}
    }
    items
}

/// How a set of properties differs.
fn describe_property_changes(old: &NvSet, new: &NvSet) -> String {
    let names = |set: &NvSet| -> Vec<Text> {
        set.pairs.iter().filter_map(|pair| pair.name.clone()).collect()
    };
    let removed = names(old).into_iter().filter(|name| new.get(name).is_none());
    let removed: Vec<String> = removed.map(|name| format!("{name} unset")).collect();
    let set = names(new).into_iter().filter(|name| new.get(name) != old.get(name));
    let set = set.map(|name| assignment(&name, new.get(&name).map_or("", Text::as_str)));
    set.chain(removed).collect::<Vec<_>>().join(", ")
}

fn section_label(list: ConfigSection) -> &'static str {
    match list {
        ConfigSection::Properties => "properties",
        ConfigSection::ResourceDefaults => "resource defaults",
        ConfigSection::OperationDefaults => "operation defaults",
        ConfigSection::Nodes => "node",
        ConfigSection::Resources => "resource",
        ConfigSection::Templates => "template",
        ConfigSection::Constraints => "constraint",
        ConfigSection::Levels => "fencing level",
        ConfigSection::Tags => "tag",
        ConfigSection::AclRoles => "role",
        ConfigSection::AclSubjects => "user or group",
        ConfigSection::Alerts => "alert",
    }
}
