//! Operations, their logged intents and their outcomes.

use rota_ids::NodeId;
use serde::{Deserialize, Serialize};

use crate::role::Role;

/// An action of a resource agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Op {
    /// Finds out the role.
    Probe {
        /// The highest role that the resource is configured to have.
        at_most: Role,
    },
    /// A recurring check.
    Monitor {
        /// Any other finding is a failure.
        expects: Role,
    },
    /// Starts the instance.
    Start,
    /// Stops it, in any role.
    Stop,
    /// Promotes it.
    Promote,
    /// Demotes it.
    Demote,
    /// Applies parameters that need no restart.
    Reload,
    /// Sends it to this node.
    MigrateTo(NodeId),
    /// Completes its migration from this node.
    MigrateFrom(NodeId),
    /// Informs it of an action on its clone.
    Notify,
}

impl Op {
    /// The role that it leads to, if it changes the role.
    pub const fn target_role(self) -> Option<Role> {
        match self {
            Self::Stop | Self::MigrateTo(_) => Some(Role::Stopped),
            Self::Start | Self::Demote | Self::MigrateFrom(_) => Some(Role::Started),
            Self::Promote => Some(Role::Promoted),
            Self::Probe { .. } | Self::Monitor { .. } | Self::Reload | Self::Notify => None,
        }
    }

    /// Whether it can raise the role of an instance, here or on another node.
    pub const fn is_activation(self) -> bool {
        matches!(self, Self::Start | Self::Promote | Self::MigrateTo(_) | Self::MigrateFrom(_))
    }

    /// Whether it only observes.
    pub const fn is_probe_or_monitor(self) -> bool {
        matches!(self, Self::Probe { .. } | Self::Monitor { .. })
    }
}

/// The exit code of an agent (OCF resource agent API 1.1). A timeout is [`Self::Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OcfCode {
    /// 0
    Success,
    /// 1, and every code that the standard does not define.
    Error,
    /// 2
    InvalidParameter,
    /// 3
    Unimplemented,
    /// 4
    InsufficientPrivileges,
    /// 5
    NotInstalled,
    /// 6
    NotConfigured,
    /// 7
    NotRunning,
    /// 8
    Promoted,
    /// 9
    FailedPromoted,
    /// 190
    Degraded,
    /// 191
    DegradedPromoted,
}

impl OcfCode {
    const NUMBERS: [(Self, i32); 12] = [
        (Self::Success, 0),
        (Self::Error, 1),
        (Self::InvalidParameter, 2),
        (Self::Unimplemented, 3),
        (Self::InsufficientPrivileges, 4),
        (Self::NotInstalled, 5),
        (Self::NotConfigured, 6),
        (Self::NotRunning, 7),
        (Self::Promoted, 8),
        (Self::FailedPromoted, 9),
        (Self::Degraded, 190),
        (Self::DegradedPromoted, 191),
    ];

    /// The code with this number.
    pub fn parse(number: i32) -> Self {
        Self::NUMBERS.iter().find(|(_, own)| *own == number).map_or(Self::Error, |(code, _)| *code)
    }

    /// Its number.
    pub const fn number(self) -> i32 {
        Self::NUMBERS[self as usize].1
    }

    /// What a monitor returns for a healthy instance in this role.
    pub const fn for_role(role: Role) -> Self {
        match role {
            Role::Stopped => Self::NotRunning,
            Role::Started => Self::Success,
            Role::Promoted => Self::Promoted,
        }
    }

    /// The role that a probe or monitor has found; none if it failed.
    pub const fn role(self) -> Option<Role> {
        match self {
            Self::NotRunning => Some(Role::Stopped),
            Self::Success | Self::Degraded => Some(Role::Started),
            Self::Promoted | Self::DegradedPromoted => Some(Role::Promoted),
            _ => None,
        }
    }

    /// Whether an action other than a probe or monitor has succeeded.
    pub const fn is_success(self) -> bool {
        matches!(self, Self::Success | Self::Degraded)
    }

    /// Whether the agent cannot work on this node.
    pub const fn is_unavailable(self) -> bool {
        matches!(self, Self::NotInstalled | Self::InvalidParameter)
    }
}

/// Identifies an intent: the DC's Raft term, and a number within it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct IntentId(pub u64, pub u64);

/// An operation that is logged before it runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Intent<D, P> {
    /// Its identity.
    pub id: IntentId,
    /// The operation.
    pub op: Op,
    /// The configured definition; for [`Op::MigrateTo`], the target's. None for an orphan, and for
    /// operations that address only what already runs.
    pub definition: Option<D>,
    /// `on-fail=ignore`: a failed stop or reload counts as done, and a monitor error changes nothing.
    pub ignores_failure: bool,
    /// The instance may have changed by other means since this was logged, so the outcome cannot rule
    /// out any role.
    pub is_stale: bool,
    /// What the executor needs to run it.
    pub payload: P,
}

impl<D, P> Intent<D, P> {
    /// Whether the executor must not begin this operation. A stale `migrate_to` could deliver the
    /// instance to a fenced node, which the table considers off.
    pub const fn is_withdrawn(&self) -> bool {
        self.is_stale && matches!(self.op, Op::MigrateTo(_))
    }
}

/// How an operation ended.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Outcome<D> {
    /// The exit code.
    pub code: OcfCode,
    /// For a probe or monitor: the definitions under which it could not rule out a running copy.
    pub definitions: Vec<D>,
}

impl<D> From<OcfCode> for Outcome<D> {
    fn from(code: OcfCode) -> Self {
        Self { code, definitions: Vec::new() }
    }
}
