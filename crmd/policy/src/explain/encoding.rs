//! Two text fields of [`super::Reason`] encode several cases. Their type and format are part of the Rust and JSON
//! interfaces, so they are encoded here, and decoded in `compat`.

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

impl UnmanagedBy<'_> {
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

impl ColocationSource<'_> {
    pub fn encode(self) -> Text {
        match self {
            Self::Group(id) => format_smolstr!("group {id}"),
            Self::Constraint(id) => id.into(),
        }
    }
}
