//! Two text fields of [`super::Reason`] encode several cases. Their type and format are part of the Rust and JSON
//! interfaces, so they are encoded and decoded here and nowhere else.

use rota_cib::Text;
use smol_str::format_smolstr;

/// The `by` of `Reason::Unmanaged`.
#[derive(Clone, Copy)]
pub(super) enum UnmanagedBy<'a> {
    ClusterMaintenance,
    NodeMaintenance(&'a str),
    UnreachableNode(&'a str),
    Resource(&'a str),
}

impl<'a> UnmanagedBy<'a> {
    pub fn encode(self) -> Text {
        match self {
            Self::ClusterMaintenance => "maintenance-mode".into(),
            Self::NodeMaintenance(node) => format_smolstr!("node {node}"),
            Self::UnreachableNode(node) => format_smolstr!("unreachable {node}"),
            Self::Resource(id) => id.into(),
        }
    }

    pub fn decode(field: &'a str) -> Self {
        match field.split_once(' ') {
            Some(("node", node)) => Self::NodeMaintenance(node),
            Some(("unreachable", node)) => Self::UnreachableNode(node),
            _ if field == "maintenance-mode" => Self::ClusterMaintenance,
            _ => Self::Resource(field),
        }
    }
}

/// The `constraint` of `Reason::WantedBy`.
#[derive(Clone, Copy)]
pub(super) enum ColocationSource<'a> {
    Group(&'a str),
    Constraint(&'a str),
}

impl<'a> ColocationSource<'a> {
    pub fn encode(self) -> Text {
        match self {
            Self::Group(id) => format_smolstr!("group {id}"),
            Self::Constraint(id) => id.into(),
        }
    }

    pub fn decode(field: &'a str) -> Self {
        field.strip_prefix("group ").map_or(Self::Constraint(field), Self::Group)
    }
}
