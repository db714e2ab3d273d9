//! Finds the values that operators and agents change while the cluster runs.
//!
//! Restoring an old one could end a maintenance, or promote an outdated replica.

use std::collections::BTreeMap;

use rota_cib::dom::Element;
use rota_cib::node::WITNESS_SET_PREFIX;
use rota_cib::nvset::is_agents_set;
use rota_cib::options::{CLUSTER, find};
use rota_cib::value::parse_bool;
use rota_protocol::rolling::ROLLING_ATTRIBUTE;

use super::DRBD_FENCE_PREFIX;
use super::matching::{id_of, is_constraint, is_plain_set, owner_name};
use super::record::Key;

/// The id prefix of the constraints and the expiring meta sets of `rota resource move`, `ban`, `restart` and `debug-*`.
const COMMAND_PREFIX: &str = "cli-";

/// Who changes a value at run time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Writer {
    /// The cluster, or an agent that is known by the name of its value. No file can own the value.
    Cluster,
    /// An agent, which is known by the set that it has written to.
    Agent,
    /// An operator, whose intervention is in effect: a resource is disabled, for example.
    Intervention,
    /// An operator's command, which removes the value again. No file can own it.
    Command,
    /// An operator or an agent. The value holds no resource back.
    Anyone,
}

impl Writer {
    /// Whether a file is neither compared with such a value, nor sets it.
    pub const fn excludes_files(self) -> bool {
        matches!(self, Self::Cluster | Self::Command)
    }
}

/// Where a value is stored. It does not depend on generated ids.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    /// The resource, node or section.
    pub owner: String,
    /// The kind of set, or the operation.
    pub part: String,
    pub name: String,
}

impl std::fmt::Display for Place {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} in {}", self.name, self.owner)
    }
}

/// A pair of a plain set, the `enabled` option of an operation, a constraint, or a command's expiring set.
pub(super) struct Value {
    pub place: Place,
    /// `None` for an operation without that option.
    pub text: Option<String>,
    /// `None` for ordinary configuration.
    pub writer: Option<Writer>,
}

impl Value {
    /// A file owns such a value only as long as it is the one that the file has declared.
    pub fn key(&self) -> Key {
        let Place { owner, part, name } = &self.place;
        Key::of(&[owner, part, name, self.text.as_deref().unwrap_or_default()])
    }

    /// The value that `element` holds. `owner` names the resource, node or section that contains `parent`.
    fn of(element: &Element, parent: &Element, owner: &str, is_in_node: bool) -> Option<Self> {
        let place = |part: &str, name: &str| Place {
            owner: owner.to_owned(),
            part: part.to_owned(),
            name: name.to_owned(),
        };
        if element.name == "op" {
            let [name, role] = ["name", "role"].map(|it| element.get(it).unwrap_or_default());
            let text = element.get("enabled");
            let writer = Some(switch(text.and_then(parse_bool) == Some(false)));
            let place = place(&format!("{name} {role}"), "enabled");
            return Some(Self { place, text: text.map(str::to_owned), writer });
        }
        if is_expiring_set(element) {
            let (place, text) = (place(&element.name, id_of(element)), Some(element.text()));
            return Some(Self { place, text, writer: Some(Writer::Command) });
        }
        if is_constraint(element) {
            let writer = match id_of(element) {
                id if id.starts_with(DRBD_FENCE_PREFIX) => Writer::Cluster,
                id if id.starts_with(COMMAND_PREFIX) => Writer::Intervention,
                _ => return None,
            };
            let place = place(&element.name, id_of(element));
            return Some(Self { place, text: Some(element.text()), writer: Some(writer) });
        }
        let (name, text) = element.get("name").zip(element.get("value"))?;
        let writer = pair_writer(parent, is_in_node, name, text);
        Some(Self { place: place(&parent.name, name), text: Some(text.to_owned()), writer })
    }
}

fn is_expiring_set(element: &Element) -> bool {
    element.name == "meta_attributes"
        && id_of(element).starts_with(COMMAND_PREFIX)
        && !is_plain_set(element)
}

const fn switch(is_in_effect: bool) -> Writer {
    if is_in_effect { Writer::Intervention } else { Writer::Anyone }
}

fn pair_writer(set: &Element, is_in_node: bool, name: &str, value: &str) -> Option<Writer> {
    let is_on = parse_bool(value) == Some(true);
    Some(match (set.name.as_str(), name) {
        ("meta_attributes", "target-role") => switch(!value.eq_ignore_ascii_case("Started")),
        ("meta_attributes", "is-managed") => switch(parse_bool(value) == Some(false)),
        ("meta_attributes", "maintenance")
        | ("cluster_property_set", "maintenance-mode" | "stop-all-resources") => switch(is_on),
        (
            "cluster_property_set",
            "cluster-name"
            | "cluster-infrastructure"
            | "dc-version"
            | "have-watchdog"
            | "last-lrm-refresh",
        ) => Writer::Cluster,
        ("cluster_property_set", _) if name.ends_with("_REPL_INFO") => Writer::Cluster,
        ("cluster_property_set", _) if find(CLUSTER, name).is_some() => return None,
        ("cluster_property_set", _) if id_of(set) == "cib-bootstrap-options" => Writer::Anyone,
        ("cluster_property_set", _) => Writer::Agent,
        _ if !is_in_node => return None,
        _ if id_of(set).starts_with(WITNESS_SET_PREFIX) || is_runtime_attribute(name) => {
            Writer::Cluster
        }
        ("instance_attributes", "standby" | "maintenance") => switch(is_on),
        _ if is_agents_set(id_of(set)) => Writer::Agent,
        _ => return None,
    })
}

/// Whether the name shows that the cluster or an agent maintains this permanent node attribute.
pub fn is_runtime_attribute(name: &str) -> bool {
    name == ROLLING_ATTRIBUTE
        || name.starts_with("master-")
        || name.starts_with("rmq-node-attr-")
        || name.ends_with("-data-status")
}

/// Calls `keep` with each value and its element, which it may change. If it returns false, the value is removed.
pub(super) fn retain_values(tree: &mut Element, keep: &mut dyn FnMut(Value, &mut Element) -> bool) {
    retain_below(tree, "", false, keep);
}

fn retain_below(
    parent: &mut Element,
    owner: &str,
    is_in_node: bool,
    keep: &mut dyn FnMut(Value, &mut Element) -> bool,
) {
    let owner = owner_name(parent, owner).to_owned();
    let is_in_node = is_in_node || parent.name == "node";
    // Values under a rule are configuration, such as a maintenance window.
    let has_values =
        is_plain_set(parent) || matches!(parent.name.as_str(), "operations" | "constraints");
    let mut children = std::mem::take(&mut parent.children);
    children.retain_mut(|child| {
        if !has_values && !is_expiring_set(child) {
            retain_below(child, &owner, is_in_node, keep);
            return true;
        }
        let is_kept = Value::of(child, parent, &owner, is_in_node).is_none_or(|it| keep(it, child));
        if !is_kept && child.name == "op" {
            child.attributes.retain(|(name, _)| name != "enabled");
        }
        is_kept || child.name == "op"
    });
    parent.children = children;
}

/// The values that change at run time, each with its element.
pub(super) fn runtime_values(tree: &mut Element) -> BTreeMap<Place, (Value, Element)> {
    let mut found = BTreeMap::new();
    retain_values(tree, &mut |value, element| {
        if value.writer.is_some() && value.text.is_some() {
            found.insert(value.place.clone(), (value, element.clone()));
        }
        true
    });
    found
}
