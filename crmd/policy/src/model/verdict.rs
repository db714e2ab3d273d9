//! Resource states derived from the history. They only become more severe, so the order of reading does not matter.

/// Whether the cluster may act on a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Control {
    /// The resource is managed.
    Managed,
    /// The resource is unmanaged, or it, its node or the cluster is in maintenance.
    LeftAlone,
    /// Blocked until a cleanup. After a failed stop, holds the reason why the node was not fenced.
    Blocked(Option<Spared>),
}

impl Control {
    /// Makes the resource unmanaged, unless it is blocked.
    pub fn leave_alone(&mut self) {
        if *self == Self::Managed {
            *self = Self::LeftAlone;
        }
    }

    /// Blocks the resource, keeping any existing reason.
    pub fn block(&mut self) {
        if !matches!(self, Self::Blocked(_)) {
            *self = Self::Blocked(None);
        }
    }

    /// Why the node was not fenced, as text; empty if that does not apply.
    pub fn why_spared(self) -> &'static str {
        match self {
            Self::Blocked(Some(Spared::NotExecuted)) => "its stop could not be executed at all",
            Self::Blocked(Some(Spared::CostANode)) => "it has already caused a fencing",
            Self::Blocked(Some(Spared::NodeNeeded)) => {
                "fencing its node for that would cost the cluster its quorum"
            }
            Self::Blocked(None) | Self::Managed | Self::LeftAlone => "",
        }
    }
}

/// Why a failed stop blocks a resource instead of causing fencing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spared {
    /// The agent was never run: every other node would fail in the same way.
    NotExecuted,
    /// See [`crate::Options::spared`].
    CostANode,
    /// See [`crate::Options::needed`].
    NodeNeeded,
}

/// The health of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    /// Healthy.
    Well,
    /// Failed, but demoted or blocked rather than stopped.
    Failed,
    /// Not failed itself, but must stop before it starts again, for example because a resource inside it failed.
    Doomed,
    /// Failed, and must stop before it starts again.
    Broken,
}

impl Condition {
    /// Combines this condition with another.
    pub fn add(&mut self, more: Self) {
        *self = match (*self, more) {
            (Self::Well, other) | (other, Self::Well) => other,
            (known, _) if known == more => known,
            (Self::Failed | Self::Doomed | Self::Broken, _) => Self::Broken,
        };
    }
}

/// Why a resource's role is capped regardless of its scores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    /// The response to a failure.
    Failure,
    /// It is a connection that waits until its remote node is fenced.
    RemoteReset,
    /// It is active in several places (`multiple-active=stop_only`).
    MultiplyActive,
    /// It is the connection to a remote node that is shutting down.
    NodeLeaves,
}

/// Why a failure bans a resource from a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Banned {
    /// It could not be stopped there.
    StopFailed,
    /// The agent returned a hard or fatal error.
    HardError,
    /// `on-fail=ban`.
    OnFailBan,
    /// `on-fail=stop`.
    OnFailStop,
}
