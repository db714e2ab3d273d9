//! Items that only earlier releases used. New code must not use them.

pub mod pair;

pub(crate) mod root_aliases {
    pub use crate::{
        JoinKind as Birth, PeerLiveness as Standing, ProposedMembers as Group,
        Reachability as Hearing, ReachabilityRow as Row, SelectionError as NoGroup,
        select_members as choose, select_with_probation as choose_warily,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::time::Duration;

    use rota_ids::{Incarnation, NodeId};

    use crate::{Membership, Reachability, ReachabilityRow, Timing, View, ViewChange};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Membership {
        pub const fn hearing(&self) -> &Reachability {
            self.reachability()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Reachability {
        pub fn mutual(&self, a: NodeId, b: NodeId) -> bool {
            self.is_mutual(a, b)
        }

        pub fn trusting(&self) -> Self {
            self.ignoring_probation()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ReachabilityRow {
        pub const fn deaf(incarnation: Incarnation) -> Self {
            Self::isolated(incarnation)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Timing {
        pub fn lost_after(self, silence: Duration) -> Self {
            self.with_detection_time(silence)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl View {
        pub fn change_to(&self, new: &Self) -> ViewChange {
            self.diff(new)
        }
    }
}
