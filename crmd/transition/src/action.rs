//! The execution state of an action.

pub use crate::compat::action_aliases::*;

/// The state of an action in a running transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionState {
    /// Some of its inputs are not complete.
    Waiting {
        /// The number of incomplete inputs.
        inputs: u32,
    },
    /// All inputs are complete, but the action has not been dispatched yet.
    Ready,
    /// Dispatched, with no result yet.
    InFlight,
    /// The Raft log records its success.
    Done,
    /// The Raft log records its failure. Its successors never begin, unless it was allowed to fail.
    Failed,
    /// No result will arrive, whether or not it began. Its successors treat this as a failure.
    WrittenOff,
    /// It will never begin: the transition was aborted, and the action is in no unit of work that has begun.
    Dropped,
}

impl ActionState {
    /// Whether the state is final.
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Done | Self::Failed | Self::WrittenOff | Self::Dropped)
    }

    /// Whether actions that have this one as an input may count it as complete.
    pub const fn is_complete(self, can_fail: bool) -> bool {
        match self {
            Self::Done => true,
            Self::Failed | Self::WrittenOff => can_fail,
            Self::Waiting { .. } | Self::Ready | Self::InFlight | Self::Dropped => false,
        }
    }
}
