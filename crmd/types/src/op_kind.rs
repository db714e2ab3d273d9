//! The names of resource operations.

use crate::Text;

/// A resource operation, parsed from its name.
///
/// Stored and transmitted types keep the name as text, because a configuration may use any name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum OpKind {
    /// Starts the resource.
    Start,
    /// Stops the resource.
    Stop,
    /// Promotes an instance.
    Promote,
    /// Demotes an instance.
    Demote,
    /// A probe or a recurring monitor.
    Monitor,
    /// The first half of a live migration, on the source node.
    MigrateTo,
    /// The second half of a live migration, on the target node.
    MigrateFrom,
    /// Applies parameters that need no restart.
    ReloadAgent,
    /// A clone notification.
    Notify,
    /// Another name for `monitor`, outside OCF.
    Status,
    /// Prints the agent's metadata.
    MetaData,
    /// In a Pacemaker history: a recurring operation was cancelled.
    Cancel,
    /// In a Pacemaker history: the resource's history was deleted.
    Delete,
    /// Any other name.
    Other,
}

impl OpKind {
    /// The operation with this name.
    pub fn from_name(name: &str) -> Self {
        match name {
            "start" => Self::Start,
            "stop" => Self::Stop,
            "promote" => Self::Promote,
            "demote" => Self::Demote,
            "monitor" => Self::Monitor,
            "migrate_to" => Self::MigrateTo,
            "migrate_from" => Self::MigrateFrom,
            "reload-agent" => Self::ReloadAgent,
            "notify" => Self::Notify,
            "status" => Self::Status,
            "meta-data" => Self::MetaData,
            "cancel" => Self::Cancel,
            "delete" => Self::Delete,
            _ => Self::Other,
        }
    }

    /// The name in configurations and histories; empty for [`Self::Other`].
    pub const fn name(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Stop => "stop",
            Self::Promote => "promote",
            Self::Demote => "demote",
            Self::Monitor => "monitor",
            Self::MigrateTo => "migrate_to",
            Self::MigrateFrom => "migrate_from",
            Self::ReloadAgent => "reload-agent",
            Self::Notify => "notify",
            Self::Status => "status",
            Self::MetaData => "meta-data",
            Self::Cancel => "cancel",
            Self::Delete => "delete",
            Self::Other => "",
        }
    }

    /// The operation that undoes this one in a symmetrical order constraint.
    pub const fn inverse(self) -> Option<Self> {
        match self {
            Self::Start => Some(Self::Stop),
            Self::Stop => Some(Self::Start),
            Self::Promote => Some(Self::Demote),
            Self::Demote => Some(Self::Promote),
            _ => None,
        }
    }

    /// Whether this is either half of a live migration.
    pub const fn is_migration(self) -> bool {
        matches!(self, Self::MigrateTo | Self::MigrateFrom)
    }
}

impl From<OpKind> for Text {
    fn from(kind: OpKind) -> Self {
        Self::new_static(kind.name())
    }
}
