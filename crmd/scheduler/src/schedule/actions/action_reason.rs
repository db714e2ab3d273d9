//! Why an action is required or blocked. The texts are those of `crm_simulate`.

use std::fmt;

use rota_cib::Text;

use super::ActionKind;

/// How an action depends on another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dependency {
    Required,
    RequiredBy,
    Unrunnable,
    Unmigratable,
}

/// Why an action is required or blocked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ActionReason {
    /// The action depends on the given action of the named resource.
    ResourceAction(Dependency, Text, ActionKind),
    /// The action depends on the named fencing action, notification or other pseudo-action.
    NamedAction(Dependency, Text),
    ColocatedWith(Text),
    DefinitionChanged,
    DanglingMigration,
    MultiplyActive,
    MaintenanceMode,
    OperationRemoved,
    OperationDisabled,
    NoQuorum,
    QuorumFreeze,
    NodeAvailability,
    /// Why a node is fenced or unfenced, or why failures are cleared. It is only displayed.
    Described(Text),
}

impl ActionReason {
    /// How the action depends on another, if that is the reason.
    pub fn dependency(&self) -> Option<Dependency> {
        match self {
            Self::ResourceAction(dependency, ..) | Self::NamedAction(dependency, _) => {
                Some(*dependency)
            }
            _ => None,
        }
    }

    /// Whether another action makes this one required.
    pub fn is_requirement(&self) -> bool {
        matches!(self.dependency(), Some(Dependency::Required | Dependency::RequiredBy))
    }

    /// The displayed text.
    pub fn to_text(&self) -> Text {
        smol_str::format_smolstr!("{self}")
    }
}

impl fmt::Display for Dependency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Required => "required",
            Self::RequiredBy => "required by",
            Self::Unrunnable => "unrunnable",
            Self::Unmigratable => "unmigrateable",
        })
    }
}

impl fmt::Display for ActionReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ResourceAction(dependency, resource, verb) => {
                write!(f, "{dependency} {resource} {}", verb.name())
            }
            Self::NamedAction(dependency, name) => write!(f, "{dependency} {name}"),
            Self::ColocatedWith(primary) => write!(f, "colocation with {primary}"),
            Self::DefinitionChanged => f.write_str("resource definition change"),
            Self::DanglingMigration => f.write_str("dangling migration"),
            Self::MultiplyActive => f.write_str("being multiply active"),
            Self::MaintenanceMode => f.write_str("maintenance mode"),
            Self::OperationRemoved => f.write_str("orphan"),
            Self::OperationDisabled => f.write_str("disabled"),
            Self::NoQuorum => f.write_str("no quorum"),
            Self::QuorumFreeze => f.write_str("quorum freeze"),
            Self::NodeAvailability => f.write_str("node availability"),
            Self::Described(text) => f.write_str(text),
        }
    }
}
