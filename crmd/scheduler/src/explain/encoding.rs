//! Two text fields of [`super::Reason`] encode several cases. Their format is part of the JSON interface, so
//! they are encoded and decoded here.

use rota_cib::Text;
use smol_str::format_smolstr;

/// The setting that makes a resource unmanaged; encoded into the `by` field of `Reason::Unmanaged`.
#[derive(Clone, Copy)]
pub(crate) enum UnmanagedBy<'a> {
    ClusterMaintenance,
    NodeMaintenance(&'a str),
    UnreachableNode(&'a str),
    Resource(&'a str),
}

impl<'a> UnmanagedBy<'a> {
    pub fn decode(field: &'a str) -> Self {
        match field.split_once(' ') {
            Some(("node", node)) => Self::NodeMaintenance(node),
            Some(("unreachable", node)) => Self::UnreachableNode(node),
            _ if field == "maintenance-mode" => Self::ClusterMaintenance,
            _ => Self::Resource(field),
        }
    }

    pub fn encode(self) -> Text {
        match self {
            Self::ClusterMaintenance => "maintenance-mode".into(),
            Self::NodeMaintenance(node) => format_smolstr!("node {node}"),
            Self::UnreachableNode(node) => format_smolstr!("unreachable {node}"),
            Self::Resource(id) => id.into(),
        }
    }
}

/// The group or constraint behind a colocation; encoded into the `constraint` field of `Reason::WantedBy`.
#[derive(Clone, Copy)]
pub(crate) enum ColocationSource<'a> {
    Group(&'a str),
    Constraint(&'a str),
}

impl<'a> ColocationSource<'a> {
    pub fn decode(field: &'a str) -> Self {
        field.strip_prefix("group ").map_or(Self::Constraint(field), Self::Group)
    }

    pub fn encode(self) -> Text {
        match self {
            Self::Group(id) => format_smolstr!("group {id}"),
            Self::Constraint(id) => id.into(),
        }
    }
}
