//! The state of one resource on one node while its history is read.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::status::OperationRecord;

use crate::model::{FencingExemption, NodeIdx, ResourceIdx, WorkingSet};

/// Execution status of a record.
pub(super) mod status {
    pub const PENDING: i32 = -1;
    pub const DONE: i32 = 0;
    pub const CANCELLED: i32 = 1;
    pub const NOT_SUPPORTED: i32 = 3;
    pub const ERROR: i32 = 4;
    pub const ERROR_HARD: i32 = 5;
    pub const ERROR_FATAL: i32 = 6;
    pub const NOT_INSTALLED: i32 = 7;
}

/// The response to a failure, in order of increasing severity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OnFail {
    Ignore,
    Demote,
    Recover,
    RestartContainer,
    ResetRemote,
    Ban,
    Block,
    Stop,
    Standby,
    Fence,
}

/// The state of one resource on one node while its history is read.
pub(super) struct HistorySummary {
    /// The resource whose history is being read.
    pub rid: ResourceIdx,
    /// The node whose history is being read.
    pub nid: NodeIdx,
    /// The role according to the records read so far.
    pub role: Role,
    /// The most severe response among the failures that still apply.
    pub on_fail: OnFail,
    /// The name and interval of the last failed operation. A later success of that operation clears the failure.
    pub last_failure: Option<(Text, u32)>,
    /// The highest role that the failure allows.
    pub max_role_after_failure: Option<Role>,
    /// The last stop failed for a reason that another attempt will not cure.
    pub stop_failed_hard: bool,
    /// The last promotion failed, and nothing has succeeded since.
    pub promotion_failed: bool,
    /// The last operation was a failed demote. The instance counts as unpromoted only because a stop will follow.
    pub demotion_failed: bool,
    /// A probe failed without reporting a role, and no later operation has reported one.
    pub role_is_unknown: bool,
    /// Why a failed stop blocks the resource instead of causing fencing.
    pub fencing_exemption: Option<FencingExemption>,
}

/// The expected exit code in a transition key.
pub(super) fn target_rc(op: &OperationRecord) -> Option<i32> {
    let key = op.transition_key.as_ref().or(op.transition_magic.as_ref())?;
    // Split bytes: this runs for every record, and setting up a `char` search costs more than the scan.
    let key = key.as_bytes().rsplit(|byte| *byte == b';').next()?;
    let after_action_and_transition = key.split(|byte| *byte == b':').nth(2)?;
    std::str::from_utf8(after_action_and_transition).ok()?.parse().ok()
}

pub(super) fn active_role(world: &WorkingSet<'_>, rid: ResourceIdx) -> Role {
    if world.rscs[rid].promotable { Role::Unpromoted } else { Role::Started }
}
