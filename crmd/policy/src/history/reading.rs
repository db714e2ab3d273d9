//! What is known of one resource on one node while its records are gone through.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::status::OperationRecord;

use crate::model::{Nid, Rid, Spared, World};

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

/// What a failure calls for; later ones outrank earlier ones.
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
pub(super) struct Reading {
    /// The resource.
    pub rid: Rid,
    /// The node.
    pub nid: Nid,
    /// What it is as far as the records were read.
    pub role: Role,
    /// The gravest failure that still counts.
    pub on_fail: OnFail,
    /// The operation that failed last, with its interval: a success of the same one forgives it.
    pub last_failure: Option<(Text, u32)>,
    /// The role that the failure leaves it.
    pub fail_next: Option<Role>,
    /// The last stop failed for a reason that another attempt will not cure.
    pub hopeless: bool,
    /// The last promotion failed, and nothing has succeeded since.
    pub promotion_failed: bool,
    /// The last step was a demotion that failed: it counts as a replica only because a stop is to follow.
    pub demotion_failed: bool,
    /// Its probe failed without telling a role, and nothing has told one since.
    pub role_is_open: bool,
    /// Why a failed stop blocks the resource rather than costing the node its life.
    pub spared: Option<Spared>,
}

/// The expected exit code in a transition key.
pub(super) fn target_rc(op: &OperationRecord) -> Option<i32> {
    let key = op.transition_key.as_ref().or(op.transition_magic.as_ref())?;
    // By bytes: each record is asked this, and a search for a character takes longer to begin than to end.
    let key = key.as_bytes().rsplit(|byte| *byte == b';').next()?;
    let after_action_and_transition = key.split(|byte| *byte == b':').nth(2)?;
    std::str::from_utf8(after_action_and_transition).ok()?.parse().ok()
}

pub(super) fn active_role(world: &World<'_>, rid: Rid) -> Role {
    if world.rscs[rid].promotable { Role::Unpromoted } else { Role::Started }
}
