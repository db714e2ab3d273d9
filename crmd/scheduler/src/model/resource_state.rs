//! Resource states derived from the history. They only become more severe, so the order of reading does not matter.

/// Whether the cluster may act on a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ManagementState {
    /// The resource is managed.
    Managed,
    /// The resource is unmanaged, or it, its node or the cluster is in maintenance.
    Unmanaged,
    /// Blocked until a cleanup. After a failed stop, holds the reason why the node was not fenced.
    Blocked(Option<FencingExemption>),
}

impl ManagementState {
    /// Makes the resource unmanaged, unless it is blocked.
    pub fn unmanage(&mut self) {
        if *self == Self::Managed {
            *self = Self::Unmanaged;
        }
    }

    /// Blocks the resource, keeping any existing reason.
    pub fn block(&mut self) {
        if !matches!(self, Self::Blocked(_)) {
            *self = Self::Blocked(None);
        }
    }

    /// Why the node was not fenced, as text; empty if that does not apply.
    pub fn why_not_fenced(self) -> &'static str {
        match self {
            Self::Blocked(Some(FencingExemption::NotExecuted)) => {
                "its stop could not be executed at all"
            }
            Self::Blocked(Some(FencingExemption::AlreadyCausedFencing)) => {
                "it has already caused a fencing"
            }
            Self::Blocked(Some(FencingExemption::NeededForQuorum)) => {
                "fencing its node for that would cost the cluster its quorum"
            }
            Self::Blocked(None) | Self::Managed | Self::Unmanaged => "",
        }
    }
}

/// Why a failed stop blocks a resource instead of causing fencing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FencingExemption {
    /// The agent was never run: every other node would fail in the same way.
    NotExecuted,
    /// The resource's failed stop has already caused a fencing; see [`crate::Options::fencing_exemptions`].
    AlreadyCausedFencing,
    /// Fencing the node would cost the cluster its quorum; see [`crate::Options::needed`].
    NeededForQuorum,
}

/// The health of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResourceHealth {
    /// The resource has no unrecovered failure.
    Healthy,
    /// The resource has failed, and is demoted or blocked rather than stopped.
    Failed,
    /// The resource has not failed but must stop before it starts again, for example because a resource inside it
    /// failed.
    MustStop,
    /// The resource has failed, and must stop before it starts again.
    FailedMustStop,
}

impl ResourceHealth {
    /// Combines this condition with another.
    pub fn escalate(&mut self, added: Self) {
        *self = match (*self, added) {
            (Self::Healthy, other) | (other, Self::Healthy) => other,
            (current, _) if current == added => current,
            (Self::Failed | Self::MustStop | Self::FailedMustStop, _) => Self::FailedMustStop,
        };
    }
}

/// Why a resource's role is capped regardless of its scores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RoleLimitReason {
    /// The `on-fail` response to a failure limits the role.
    Failure,
    /// The resource is a connection that waits until its remote node is fenced.
    RemoteReset,
    /// The resource is or was active on several nodes, and has `multiple-active=stop_only`.
    MultiplyActive,
    /// The resource is the connection to a remote node that is shutting down.
    RemoteShutdown,
}

/// Why a resource's state bans it from a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BanReason {
    /// The resource failed to stop on the node.
    StopFailed,
    /// The agent returned a hard or fatal error.
    HardError,
    /// An operation with `on-fail=ban` has failed.
    OnFailBan,
    /// An operation with `on-fail=stop` has failed.
    OnFailStop,
    /// The resource is an observer, and its service does not run on the node.
    ServiceNotRunning,
}
