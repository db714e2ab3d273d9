//! Resource operations, their intents (requests in the Raft log) and their results.

use rota_types::NodeId;
use serde::{Deserialize, Serialize};

use crate::role::Role;

/// An action of a resource agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Op {
    /// A one-time check that determines the instance's role.
    Probe {
        /// The highest role that the resource is configured to have.
        at_most: Role,
    },
    /// A recurring check.
    Monitor {
        /// The expected role. Any other monitor result is a failure.
        expects: Role,
    },
    /// Starts the instance.
    Start,
    /// Stops the instance, whatever its role.
    Stop,
    /// Promotes the instance.
    Promote,
    /// Demotes the instance.
    Demote,
    /// Applies parameters that need no restart.
    Reload,
    /// Live-migrates the instance to the given node.
    MigrateTo(NodeId),
    /// Completes the instance's live migration from the given node.
    MigrateFrom(NodeId),
    /// Notifies the instance of an action on its clone, or asks its agent to validate new parameters.
    Notify,
}

impl Op {
    /// The instance's role after the operation succeeds; `None` if the operation does not change the role.
    pub const fn target_role(self) -> Option<Role> {
        match self {
            Self::Stop | Self::MigrateTo(_) => Some(Role::Stopped),
            Self::Start | Self::Demote | Self::MigrateFrom(_) => Some(Role::Started),
            Self::Promote => Some(Role::Promoted),
            Self::Probe { .. } | Self::Monitor { .. } | Self::Reload | Self::Notify => None,
        }
    }

    /// Whether the operation can start or promote an instance, on this or another node.
    pub const fn is_activation(self) -> bool {
        matches!(self, Self::Start | Self::Promote | Self::MigrateTo(_) | Self::MigrateFrom(_))
    }

    /// Whether a node declines the operation after an election or a membership change, since what it is ordered after
    /// may have stopped. For `migrate_from`, the instance has already arrived.
    pub const fn expires(self) -> bool {
        self.is_activation() && !matches!(self, Self::MigrateFrom(_))
    }

    /// Whether the operation only observes the instance, without changing it.
    pub const fn is_probe_or_monitor(self) -> bool {
        matches!(self, Self::Probe { .. } | Self::Monitor { .. })
    }
}

/// The exit code of an agent (OCF resource agent API 1.1). A timeout is [`Self::Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OcfCode {
    /// Exit code 0 (`OCF_SUCCESS`).
    Success,
    /// Exit code 1 (`OCF_ERR_GENERIC`), and every code that the OCF standard does not define.
    Error,
    /// Exit code 2 (`OCF_ERR_ARGS`).
    InvalidParameter,
    /// Exit code 3 (`OCF_ERR_UNIMPLEMENTED`).
    Unimplemented,
    /// Exit code 4 (`OCF_ERR_PERM`).
    InsufficientPrivileges,
    /// Exit code 5 (`OCF_ERR_INSTALLED`).
    NotInstalled,
    /// Exit code 6 (`OCF_ERR_CONFIGURED`).
    NotConfigured,
    /// Exit code 7 (`OCF_NOT_RUNNING`).
    NotRunning,
    /// Exit code 8 (`OCF_RUNNING_PROMOTED`).
    Promoted,
    /// Exit code 9 (`OCF_FAILED_PROMOTED`).
    FailedPromoted,
    /// Exit code 190 (`OCF_DEGRADED`).
    Degraded,
    /// Exit code 191 (`OCF_DEGRADED_PROMOTED`).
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

    /// Converts a numeric exit code. An unknown number becomes `Error`.
    pub fn parse(number: i32) -> Self {
        Self::NUMBERS.iter().find(|(_, own)| *own == number).map_or(Self::Error, |(code, _)| *code)
    }

    /// The numeric exit code.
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

    /// Whether the agent refuses to work with its parameters, on this node or on any.
    pub const fn is_rejection(self) -> bool {
        self.is_unavailable() || matches!(self, Self::NotConfigured)
    }
}

/// Identifies a logged operation request by the DC's Raft term and a number within that term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct IntentId(pub u64, pub u64);

/// An operation request that is written to the Raft log before the operation runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Intent<D, P> {
    /// The request's unique id.
    pub id: IntentId,
    /// The operation.
    pub op: Op,
    /// The configured agent and parameters; for [`Op::MigrateTo`], those on the target node. `None` for an orphan, and
    /// for operations that act only on an already running instance.
    pub definition: Option<D>,
    /// `on-fail=ignore`: a failed stop or reload counts as done, and a monitor error changes nothing.
    pub ignores_failure: bool,
    /// Whether the instance may have changed by other means since the request was logged. If so, the result cannot rule
    /// out any role.
    pub is_stale: bool,
    /// The data that the executor needs to run the operation.
    pub payload: P,
}

impl<D, P> Intent<D, P> {
    /// Whether the executor must not start this operation. A stale `migrate_to` could move the instance to a fenced
    /// node, which the instance table considers powered off.
    pub const fn is_withdrawn(&self) -> bool {
        self.is_stale && matches!(self.op, Op::MigrateTo(_))
    }
}

/// How an operation ended.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Outcome<D> {
    /// The exit code.
    pub code: OcfCode,
    /// For a probe or monitor: the definitions (agent and parameters) with which the instance may still be running.
    pub definitions: Vec<D>,
}

impl<D> From<OcfCode> for Outcome<D> {
    fn from(code: OcfCode) -> Self {
        Self { code, definitions: Vec::new() }
    }
}
