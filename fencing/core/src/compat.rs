//! Items that only earlier releases used. New code must not use them.
//!
//! The exception is the stored form of a manual cancellation, which released logs identify only by its reason.

pub use rota_ids::duration::parse as duration;

/// The reason recorded for a manual cancellation. It is stored in Raft logs and snapshots, so it must not change.
pub(crate) const CANCELLED_REASON: &str = "taken back by hand";

pub(crate) fn is_manual_cancellation(reason: &str) -> bool {
    reason == CANCELLED_REASON
}

pub(crate) mod root_aliases {
    pub use crate::{
        ExtendedBackoff as Pause, FenceGoal as Wish, InvalidParameter as Finding,
        JobContext as Surroundings, RandomFraction as Chance, TimestampedEntry as Recorded,
        WrongTargetDevice as Mistaken, arp_check as roll_call, coverage as reach,
        multi_host as several, should_keep_session as keeps_session,
    };
}

pub(crate) mod agents_aliases {
    #[allow(clippy::unsafe_removed_from_name, reason = "unsafe for fencing, not for memory")]
    pub use crate::agents::{
        is_evacuation_agent as buries, is_heuristic as only_permits,
        is_kdump_agent as hears_a_crash, is_unsafe_parameter as is_deceived_by,
    };
}

pub(crate) mod arp_check_aliases {
    pub use crate::arp_check::{
        IsolatedHost as CutOff, device_addresses as addresses, find_isolated_host as cut_off,
    };
}

pub(crate) mod coverage_aliases {
    pub use crate::coverage::{
        CheckFailure as Failure, CoverageInputs as World, CoverageReport as Reach,
        DeviceCheck as Look, DueChecks as Turn, NodeCoverage as Cover, merge_checks as learn,
        next_due_checks as next_turn, reject_false_off as judged,
        unused_level_reason as why_unused,
    };
}

pub(crate) mod lifecycle_aliases {
    pub use crate::lifecycle::ManualFenceRequest as FenceAsked;
}

pub(crate) mod multi_host_aliases {
    pub use crate::multi_host::{
        DYNAMIC_LIST as LISTS, MULTI_HOST as SEVERAL, is_single_host as has_one_host,
    };
}

pub(crate) mod two_node_aliases {
    pub use crate::two_node::FenceSlotSchedule as Turn;
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::collections::{BTreeMap, BTreeSet};
    use std::time::Duration;

    use rota_ids::{Incarnation, NodeName, Text};

    use crate::coverage::{CoverageReport, DeviceCheck, NodeCoverage};
    use crate::two_node::FenceSlotSchedule;
    use crate::{
        Action, Delay, Device, DeviceId, FenceGoal, Fencer, History, HistoryEntry, RandomFraction,
        Timeouts, Topology, WrongTargetDevice,
    };

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl CoverageReport {
        pub fn about(self, node: Option<&str>, device: Option<&str>) -> Self {
            self.filter_by(node, device)
        }

        pub fn others(&self) -> usize {
            self.peer_count()
        }

        pub fn is_whole(&self) -> bool {
            self.covers_all_targets()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Delay {
        pub fn before(&self, target: &NodeName, jitter: RandomFraction) -> Duration {
            self.for_target(target, jitter)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Device {
        pub fn only_permits(&self) -> bool {
            self.is_heuristic()
        }

        pub fn fences(&self, node: &NodeName) -> bool {
            self.can_fence(node)
        }

        pub fn knows_silence(&self) -> bool {
            self.detects_unreachable()
        }

        pub fn acts_later(&self) -> bool {
            self.acts_asynchronously()
        }

        pub fn shows_power(&self) -> bool {
            self.reports_power_state()
        }

        pub fn switches_on_again(&self) -> bool {
            self.powers_on_in_reboot()
        }

        pub fn has_listed(&mut self, hosts: &BTreeMap<NodeName, Text>) {
            self.set_listed_hosts(hosts)
        }

        pub fn is_for<'a>(&mut self, nodes: impl IntoIterator<Item = &'a NodeName>) {
            self.mark_multi_host(nodes)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl DeviceCheck {
        pub fn is_good(&self) -> bool {
            self.succeeded()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl FenceSlotSchedule {
        pub fn second(owns_even_slots: bool, slot_length: Duration, delay: Duration) -> Self {
            Self::non_preferred(owns_even_slots, slot_length, delay)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Fencer {
        pub fn strangers(&self) -> impl Iterator<Item = WrongTargetDevice> {
            self.wrong_target_devices()
        }

        pub fn is_looking(&self) -> bool {
            self.has_pending_checks()
        }

        pub fn suspected(&self) -> impl Iterator<Item = &NodeName> {
            self.suspected_targets()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl History {
        pub fn repeats(&self, entry: &HistoryEntry) -> bool {
            self.repeats_last(entry)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl HistoryEntry {
        pub fn taken_back(
            target: NodeName,
            incarnation: Option<Incarnation>,
            goal: FenceGoal,
            requested_by: Text,
        ) -> Self {
            Self::cancelled(target, incarnation, goal, requested_by)
        }

        pub fn is_taken_back(&self) -> bool {
            self.is_cancelled()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl NodeCoverage {
        pub fn trouble(&self, peer_count: usize) -> Option<Text> {
            self.describe_problem(peer_count)
        }

        pub fn reasons(&self) -> String {
            self.describe_failures()
        }

        pub fn is_good(&self) -> bool {
            self.is_fenceable()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl RandomFraction {
        pub fn of(self, span: Duration) -> Duration {
            self.scale(span)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Timeouts {
        pub fn of(&self, action: Action) -> Duration {
            self.for_action(action)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Topology {
        pub fn stands_alone(&self, target: &NodeName, device: &DeviceId) -> bool {
            self.is_sole_device(target, device)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl WrongTargetDevice {
        pub fn is_over(&self, alive_nodes: &BTreeSet<NodeName>) -> bool {
            self.is_cleared_by(alive_nodes)
        }
    }
}
