//! Which writes may be accepted provisionally, and what each one changes.

use rota_cib::change::{Change, Edit, Item, Lifetime, NewValue};
use rota_cib::constraint::{Constraint, bans_promotion_elsewhere};
use rota_types::Text;

use super::properties::is_agents_property;
use crate::cib;
use crate::context::Context;
use crate::protocol::entry::{DampenedWrite, Entry};
use crate::state::ClusterState;

/// The node attributes that are commands to the cluster, which it could not carry out.
const COMMANDS: [&str; 4] = ["standby", "maintenance", "shutdown", "terminate"];

/// What a write changes. A later write of the same target replaces it.
#[derive(PartialEq)]
pub(super) enum Target<'a> {
    Node(&'a Text, &'a Text, Lifetime),
    Private(&'a Text, &'a Text),
    Dampened(&'a Text, &'a Text),
    /// A property, by the ID of its set and its name.
    Property(&'a Text, &'a Text),
    /// The constraint with which DRBD marks all other replicas as outdated.
    Constraint(&'a Text),
}

/// Whether a write changes something that outlasts this node's boot.
pub(super) fn may_outdate_replica(write: &Entry, cx: &Context) -> bool {
    let is_own = |node: &Text| *node == cx.config.name.0 || *node == cib::node_uuid(cx.config.me);
    let ends_with_boot = write.writes_transient_attribute()
        && matches!(
            target(write),
            Some(Target::Node(node, ..) | Target::Private(node, _) | Target::Dampened(node, _)) if is_own(node)
        );
    !ends_with_boot && !cx.state.is_noop(write)
}

/// A line that tells an administrator what a write has changed.
pub(super) fn describe(write: &Entry, state: &ClusterState) -> String {
    let attribute = |node: &Text, name: &Text, value: &NewValue| {
        let known = cib::parse_node_uuid(node).and_then(|id| state.name_of(id));
        let node = known.map_or(node, |it| &it.0);
        match value {
            NewValue::Set(value) => format!("set the attribute {name} of {node} to {value:?}"),
            _ => format!("delete the attribute {name} of {node}"),
        }
    };
    match write {
        Entry::Change(Change::SetAttribute(it)) => attribute(&it.node, &it.name, &it.value),
        Entry::Private { node, name, value } => attribute(&node.0, name, value),
        Entry::Dampened(DampenedWrite { name, write: Some((node, value)), .. }) => {
            attribute(&node.0, name, value)
        }
        Entry::Change(Change::Configure(change)) => {
            match (change.edits.as_slice(), target(write)) {
                (_, Some(Target::Constraint(id))) => format!("create the constraint {id}"),
                ([Edit::SetProperties { set, values }], _) => {
                    format!("set {values:?} in the property set {set}")
                }
                (edits, _) => format!("{edits:?}"),
            }
        }
        other => format!("{other:?}"),
    }
}

/// What an entry changes, if it is an attribute write that can be repeated without harm.
pub(super) fn target(entry: &Entry) -> Option<Target<'_>> {
    let (target, name, value) = match entry {
        Entry::Change(Change::SetAttribute(it)) => {
            (Target::Node(&it.node, &it.name, it.lifetime), &it.name, &it.value)
        }
        Entry::Private { node, name, value } => (Target::Private(&node.0, name), name, value),
        Entry::Dampened(it) => {
            let (node, value) = it.write.as_ref()?;
            (Target::Dampened(&node.0, &it.name), &it.name, value)
        }
        Entry::Change(Change::Configure(change)) => return edit_target(&change.edits),
        _ => return None,
    };
    (!COMMANDS.contains(&name.as_str()) && !matches!(value, NewValue::Add(_))).then_some(target)
}

/// What the edits change, if that stands in for an attribute.
fn edit_target(edits: &[Edit]) -> Option<Target<'_>> {
    match edits {
        [Edit::SetProperties { set, values }] => match values.as_slice() {
            [(name, _)] if is_agents_property(name) => Some(Target::Property(set, name)),
            _ => None,
        },
        [Edit::Put { item, .. }] => match &**item {
            Item::Constraint(Constraint::Location(it)) if bans_promotion_elsewhere(it) => {
                Some(Target::Constraint(&it.id))
            }
            _ => None,
        },
        _ => None,
    }
}
