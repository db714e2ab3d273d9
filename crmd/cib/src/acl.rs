//! The configuration types for ACLs and alerts. Other crates act on them.

use serde::{Deserialize, Serialize};

use crate::nvset::NvSet;
use crate::options::{CLUSTER, OptionSpec, find};
use crate::value::parse_bool;
use crate::{Config, Text};

/// Whether ACLs are enabled (`enable-acl`).
pub fn are_enforced(config: &Config) -> bool {
    let names = find(CLUSTER, "enable-acl").into_iter().flat_map(OptionSpec::names);
    let sets = &config.properties;
    let mut values = names.filter_map(|name| sets.iter().find_map(|set| set.get(name)));
    values.next().and_then(|value| parse_bool(value)) == Some(true)
}

/// The `acls` section.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Acls {
    /// Roles with their permissions.
    pub roles: Vec<AclRole>,
    /// Users and groups with their roles.
    pub subjects: Vec<AclSubject>,
}

/// A named set of permissions.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AclRole {
    /// Unique id.
    pub id: Text,
    /// A free-form description.
    pub description: Option<Text>,
    /// Attributes of each permission: id, kind, xpath, reference, object-type, attribute …
    pub permissions: Vec<Vec<(Text, Text)>>,
}

/// A user or a group, and the roles it has.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AclSubject {
    /// Whether this is a group of users.
    pub is_group: bool,
    /// Unique id.
    pub id: Text,
    /// The user or group name, if it differs from the id.
    pub name: Option<Text>,
    /// Ids of roles.
    pub roles: Vec<Text>,
}

/// An alert agent, which is called on cluster events.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Alert {
    /// Unique id.
    pub id: Text,
    /// The path of the alert agent.
    pub path: Text,
    /// A free-form description.
    pub description: Option<Text>,
    /// Options such as timeout.
    pub meta: Vec<NvSet>,
    /// The environment variables for the alert agent.
    pub parameters: Vec<NvSet>,
    /// The event filter, if any.
    pub select: Option<Select>,
    /// The recipients.
    pub recipients: Vec<Recipient>,
}

/// A recipient of an alert.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Recipient {
    /// Unique id.
    pub id: Text,
    /// The recipient's address, which is passed to the alert agent.
    pub value: Text,
    /// A free-form description.
    pub description: Option<Text>,
    /// Options such as timeout.
    pub meta: Vec<NvSet>,
    /// The environment variables for the alert agent.
    pub parameters: Vec<NvSet>,
}

/// The filter that selects which events trigger an alert.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Select {
    /// The node attributes whose changes trigger the alert; an empty list means all attributes.
    pub attributes: Option<Vec<SelectedAttribute>>,
    /// Whether fencing events trigger the alert.
    pub fencing: bool,
    /// Whether a node joining or leaving triggers the alert.
    pub nodes: bool,
    /// Whether resource actions trigger the alert.
    pub resources: bool,
}

/// A node attribute whose changes trigger an alert.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SelectedAttribute {
    /// Unique id.
    pub id: Text,
    /// The name of the node attribute.
    pub name: Text,
}
