//! The execution state of an action.

/// The state of an action in a running transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionState {
    /// Some of the actions that this action depends on are not complete.
    Waiting {
        /// The number of incomplete inputs.
        inputs: u32,
    },
    /// All inputs are complete, but the action has not been dispatched yet.
    Ready,
    /// Dispatched, with no result yet.
    InFlight,
    /// The Raft log records that the action succeeded.
    Done,
    /// The Raft log records that the action failed. Its successors never begin, unless it was allowed to fail.
    Failed,
    /// The action was abandoned, and no result will arrive. Its successors treat this as a failure.
    WrittenOff,
    /// The action will never run: the transition was aborted, and the action is in no started unit of work.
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
