//! What the history makes of a resource. Verdicts only ever get graver, in whatever order the nodes'
//! histories are read.

/// Whether a resource may be touched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Control {
    /// It may.
    Managed,
    /// People have said that it must not: it, its node or the cluster is in their hands.
    LeftAlone,
    /// Not until somebody has cleaned up. Of a failed stop: why it did not cost the node its life.
    Blocked(Option<Spared>),
}

impl Control {
    /// It is not touched any more; what is blocked stays so.
    pub fn leave_alone(&mut self) {
        if *self == Self::Managed {
            *self = Self::LeftAlone;
        }
    }

    /// It is blocked, for whatever reason it was so before.
    pub fn block(&mut self) {
        if !matches!(self, Self::Blocked(_)) {
            *self = Self::Blocked(None);
        }
    }

    /// Why its node was spared, in words; empty if it was not.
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

/// Why a failed stop blocks a resource rather than costing the node its life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spared {
    /// The agent was never run: every other node would fail in the same way.
    NotExecuted,
    /// See [`crate::Options::spared`].
    CostANode,
    /// See [`crate::Options::needed`].
    NodeNeeded,
}

/// How a resource is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    /// Nothing is held against it.
    Well,
    /// It has failed, and is not stopped for that: it is demoted, or waits for people.
    Failed,
    /// It has not failed itself, and must be down before it is anywhere: what lives in it has.
    Doomed,
    /// It has failed, and must be down before it is anywhere.
    Broken,
}

impl Condition {
    /// This is so, too.
    pub fn add(&mut self, more: Self) {
        *self = match (*self, more) {
            (Self::Well, other) | (other, Self::Well) => other,
            (known, _) if known == more => known,
            (Self::Failed | Self::Doomed | Self::Broken, _) => Self::Broken,
        };
    }
}

/// Why a resource may have no higher role than some, whatever its scores are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    /// A failure calls for it.
    Failure,
    /// It is a connection that waits until its remote node is fenced.
    RemoteReset,
    /// It is active in several places (`multiple-active=stop_only`).
    MultiplyActive,
    /// It is the connection to a remote node that wants to leave.
    NodeLeaves,
}

/// Why a resource is kept off a node, whatever else is said.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Banned {
    /// It could not be stopped there.
    StopFailed,
    /// Its agent says that another attempt will not help.
    HardError,
    /// `on-fail=ban`.
    OnFailBan,
    /// `on-fail=stop`.
    OnFailStop,
}
