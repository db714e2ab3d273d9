//! Feature levels: which entries a cluster may write, and by which rules they are applied.
//!
//! A released level never changes. Up to [`AUTOMATIC_MAX`] the cluster's level follows what its
//! members announce; beyond that only `rota upgrade finalize` raises it.

use rota_cib::change::{Change, OperationFilter};
use rota_fencing::Proof;

use crate::cluster_settings::ClusterSetting;
use crate::entry::Entry;
use crate::extension::Extension;

/// The highest feature level of this release. It rises with each new kind of entry (see [`Entry::level`]), and whenever
/// an existing kind is applied differently.
pub const LATEST: u32 = RELEASE_0_5;

/// The feature level of release 0.5.0. All rules that the release adds begin here.
pub const RELEASE_0_5: u32 = 35;

/// From this feature level on, the cluster's keys can be rotated.
pub const KEY_ROTATION: u32 = 1;

/// From this feature level on, a fence device's host list is discarded when the device is changed.
pub const HOST_LIST_RESET: u32 = 2;

/// From this feature level on, `shutdown-lock` keeps a resource locked to its node during a shutdown.
pub const SHUTDOWN_LOCKS: u32 = 3;

/// From this feature level on, confirmed fencing of one incarnation does not affect a later, lost incarnation.
pub const FENCING_PER_INCARNATION: u32 = 4;

/// From this feature level on, fencing can be confirmed manually for an unreachable member whose copy runs on another
/// machine, and a key rotation can replace a rotation that is waiting for a node.
pub const CONFIRM_REPLACED_HOST: u32 = 5;

/// From this feature level on, a node can join as a witness.
pub const WITNESSES: u32 = 6;

/// From this feature level on, an instance keeps its role after a failed stop.
pub const ROLE_AFTER_FAILED_STOP: u32 = 7;

/// From this feature level on, an instance stays promoted across a reload, and a probe without an installed agent
/// counts as "not running".
pub const ROLE_AFTER_RELOAD: u32 = 8;

/// From this feature level on, the cluster's level is kept across membership changes, and an instance keeps its role
/// after a failed stop only if no other instance has that role.
pub const PERSISTENT_LEVEL: u32 = 9;

/// From this feature level on, a promotion deletes the permanent promotion scores of offline nodes.
pub const OFFLINE_SCORE_RESET: u32 = 10;

/// From this feature level on, fencing one incarnation does not release the resources that another left running, and a
/// host whose new boot has satisfied a reboot request is powered on if it does not join.
pub const LEFT_RUNNING: u32 = 11;

/// From this feature level on, watchdog fencing is available, and a fencing request can be cancelled.
pub const WATCHDOGS: u32 = 12;

/// From this feature level on, the end of one boot does not satisfy a request to fence another boot.
pub const FENCE_REQUEST_PER_BOOT: u32 = 13;

/// From this feature level on, the failure detection time can be set for all nodes.
pub const FAILURE_DETECTION_TIME: u32 = 14;

/// From this feature level on, the cluster can be renamed, and links have priorities.
pub const CLUSTER_SETTINGS: u32 = 15;

/// From this feature level on, a resource that a migration target stops by itself is probed there again, a cleanup does
/// not end a migration in progress, and a node that leaves during a migration counts as having left its resource
/// running.
pub const MIGRATION_TARGET_PROBES: u32 = 16;

/// From this feature level on, a resource counts as possibly active where a Stopped-role monitor has failed and on the
/// target of an unfinished migration. One migration's `migrate_from` is not mistaken for the next one's.
pub const POSSIBLY_ACTIVE_TRACKING: u32 = 17;

/// From this feature level on, messages can use all links, in parallel or in turn.
pub const LINK_MODES: u32 = 18;

/// From this feature level on, a demotion does not revive a recovered failure, and without fencing a migration target
/// is probed when the source is lost.
pub const RECOVERED_FAILURES: u32 = 19;

/// From this feature level on, an ignored failure does not count as a resource left running when its node leaves.
pub const IGNORED_FAILURES: u32 = 20;

/// From this feature level on, a migration target knows the parameters of the arriving resource.
pub const MIGRATION_PARAMETERS: u32 = 21;

/// From this feature level on, the resources that a node leaves running include those whose history was cleaned up
/// during its shutdown.
pub const CLEANUP_DURING_SHUTDOWN: u32 = 22;

/// From this feature level on, a resource that was active when its history was deleted counts as possibly active until
/// it is probed.
pub const ACTIVE_UNTIL_PROBED: u32 = 23;

/// From this feature level on, a history is deleted entirely if clearing its failures would leave only monitors, a
/// migration target is probed when the source's history is deleted, and a probe that may predate its request is
/// repeated.
pub const MONITOR_HISTORY_CLEANUP: u32 = 24;

/// From this feature level on, a monitor's failure record shows that the monitor was cancelled, and whether it had
/// recovered before.
pub const CANCELLED_MONITOR_MARKS: u32 = 25;

/// From this feature level on, clone instances get the post-notification of a failed start, promote or demote.
pub const NOTIFY_AFTER_FAILURE: u32 = 26;

/// From this feature level on, a failed stop records whether the role was unknown, and a promotion records whether its
/// monitor was cancelled.
pub const UNKNOWN_ROLE_MARKS: u32 = 27;

/// From this feature level on, neither a reload nor a failed stop makes a possibly promoted instance count as
/// unpromoted, even if its history was deleted.
pub const PROMOTED_ROLE_RETENTION: u32 = 28;

/// From this feature level on, a migration target is probed as soon as no stop is pending on the source.
pub const PROMPT_MIGRATION_PROBES: u32 = 29;

/// From this feature level on, only the leader validates configuration changes, and every probe that was in flight
/// during a refresh is repeated.
pub const LEADER_VALIDATION: u32 = 30;

/// From this feature level on, actions are logged before they run, and the instance table replaces the operation
/// history.
pub const INSTANCE_TABLE: u32 = 31;

/// From this feature level on, remote nodes, guest nodes and bundles that contain a resource can be configured.
pub const REMOTES: u32 = 32;

/// From this feature level on, a log entry can carry an [`Extension`], and the limit on fencing for failed stops ends
/// with its resource.
pub const EXTENSIBLE_ENTRIES: u32 = 33;

/// From this feature level on, changed parameters are validated before a restart, a rejected probe is repeated once its
/// failure is cleared, and service identity decides which probes the stop of another resource invalidates.
pub const DEFINITION_LIFECYCLE: u32 = 33;

/// From this feature level on, tickets expire, end with a restart of the whole cluster, and are changed atomically.
pub const TICKET_LIFECYCLE: u32 = 33;

/// From this feature level on, a remote node can be enrolled in an unknown state, a guest's session starts its
/// connection resource, and a cleanup ends `reconnect_interval`.
pub const REMOTE_LIFECYCLE: u32 = 33;

/// From this feature level on, votes move to the nodes that are online, a pair can have a tie-breaker, and a graceful
/// shutdown proves nothing after a cold start.
pub const DYNAMIC_VOTES: u32 = 33;

/// From this feature level on, a probe that finds no usable agent does not rule out an instance on a migration's target.
pub const STRICT_MIGRATION_PROBES: u32 = 33;

/// From this feature level on, the default detection time is [`crate::timers::Timers::DEFAULT`], evidence of a node's
/// death ends the wait for it, and interruptions are recorded.
pub const SUSPICION: u32 = 34;

/// From this feature level on, changed parameters are validated before their commit, and whatever is committed is
/// acted on.
pub const VALIDATION_BEFORE_COMMIT: u32 = 34;

/// From this feature level on, a deleted resource keeps its ordering and the options of its stop until it has stopped.
pub const ORDERED_DELETION: u32 = 34;

/// From this feature level on, fencing ends the migrations to a node, and an unnoticed reboot of their target does not.
pub const MIGRATION_ACROSS_BOOTS: u32 = 34;

/// From this feature level on, the only member of a cluster does not trust its record of remote nodes after a reboot.
pub const SOLE_MEMBER_REBOOT: u32 = 34;

/// From this feature level on, a power-on that is reported after the node has joined is not repeated.
pub const JOIN_ENDS_POWER_ON: u32 = 34;

/// Whether the DC validates committed parameters, and keeps an instance as it is if its agent rejects them.
pub const fn validates_after_commit(level: u32) -> bool {
    level >= DEFINITION_LIFECYCLE && level < VALIDATION_BEFORE_COMMIT
}

/// From this feature level on, the log records administrators' commands.
pub const COMMAND_RECORDS: u32 = 34;

/// The highest feature level that a cluster reaches without `rota upgrade finalize`.
pub const AUTOMATIC_MAX: u32 = PROMPT_MIGRATION_PROBES;

/// The private attribute in which a member announces its feature level. The value is capped at [`AUTOMATIC_MAX`],
/// because release deba5c04 adopts any level that all members announce, which would rule out a rollback.
pub const ATTRIBUTE: &str = "#rota-level";

impl Extension {
    /// The lowest feature level that can apply this extension.
    pub const fn level(&self) -> u32 {
        match self {
            Self::Ticket(..) | Self::TicketExpired(..) => TICKET_LIFECYCLE,
            Self::TicketRevoked(..)
            | Self::PromotionHold(..)
            | Self::Management(_)
            | Self::PoweredRemotes(_) => RELEASE_0_5,
            Self::RequestedBy(_)
            | Self::ApiToken(..)
            | Self::ConfirmStopped(_)
            | Self::FencingResult(..) => EXTENSIBLE_ENTRIES,
            Self::AbsentAtColdStart(..) | Self::QuorumDevice(..) => DYNAMIC_VOTES,
            Self::WatchdogArmed(..) | Self::LastingAttribute(..) => RELEASE_0_5,
            Self::Rolling(..) => crate::rolling::ROLLING_JOBS,
            Self::Validation(_) => crate::level::VALIDATION_BEFORE_COMMIT,
            Self::Interruptions(_) | Self::PowerReadings(_) | Self::PowerOffTime(..) => SUSPICION,
            Self::Command(_) => COMMAND_RECORDS,
        }
    }
}

impl Entry {
    /// Whether release bbe5289, which has no feature levels, can decode and apply this entry.
    pub fn is_unversioned(&self) -> bool {
        match self {
            Self::Private { .. } | Self::Dampened(_) | Self::Released { .. } => false,
            Self::Change(Change::ForgetOperations { filter, .. }) => {
                *filter != OperationFilter::Failed
            }
            Self::Verdict(verdict) => !matches!(verdict.proof, Proof::Watchdog { .. }),
            other => other.level() == 0,
        }
    }

    /// The lowest feature level that can read this entry.
    pub fn level(&self) -> u32 {
        match self {
            Self::KeysMade(_)
            | Self::KeysFollowed { .. }
            | Self::LinksWanted(_)
            | Self::LinksTried { .. }
            | Self::Removed { keys: Some(_), .. } => KEY_ROTATION,
            Self::Admitted { witness: true, .. } => WITNESSES,
            Self::Watchdog { .. } | Self::FenceTakenBack { .. } => WATCHDOGS,
            Self::Finalize { .. } | Self::Rejected { .. } => LEADER_VALIDATION,
            Self::Dispatch(_) | Self::Report(_) | Self::Executor { .. } => INSTANCE_TABLE,
            Self::Remote(_) => REMOTES,
            Self::LostAfter(_) => FAILURE_DETECTION_TIME,
            Self::Migrating { arrival: Some(_), .. } => MIGRATION_PARAMETERS,
            Self::Agreed(ClusterSetting::LinkMode(_)) => LINK_MODES,
            Self::Agreed(ClusterSetting::Name(_) | ClusterSetting::LinkPriority { .. }) => {
                CLUSTER_SETTINGS
            }
            Self::Found { .. }
            | Self::Change(_)
            | Self::Private { .. }
            | Self::Dampened(_)
            | Self::Released { .. }
            | Self::Result(_)
            | Self::Cancelled { .. }
            | Self::Migrating { .. }
            | Self::View(_)
            | Self::Verdict(_)
            | Self::FencingNote(_)
            | Self::FenceAsked { .. }
            | Self::TokenMade { .. }
            | Self::Admitted { .. }
            | Self::Removed { keys: None, .. } => 0,
        }
    }
}
