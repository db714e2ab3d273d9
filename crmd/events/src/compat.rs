//! Compatibility with the Raft log, which stores the errors of fence devices as text with node IDs.

use rota_ids::Text;
use rota_node::state::ClusterState;

/// Replaces `by node ID:` with `by NAME:`. The fencer, which writes these texts, knows only IDs.
pub fn with_node_names(text: &str, state: &ClusterState) -> Text {
    if !text.contains(" by node ") {
        return text.into();
    }
    let named = state.roster.values().fold(text.to_owned(), |text, member| {
        text.replace(&format!(" by node {}:", member.id), &format!(" by {}:", member.name))
    });
    named.into()
}

pub(crate) mod root_aliases {
    pub use crate::{
        AppliedEntry as Step, AttributeUpdate as AttributeNews, ClusterEvent as Happening,
        LocalNode as Me, LogUpdate as Seen, LogWatcher as Watcher, PreviousConfig as Before,
        cluster_event as happening,
    };
}

pub(crate) mod alert_aliases {
    pub use crate::alert::{
        AlertTarget as Target, AlertTargetCache as Targets, alert_variables as variables,
    };
}

pub(crate) mod cluster_event_aliases {
    pub use crate::cluster_event::ClusterEvent as Happening;
}

pub(crate) mod history_aliases {
    pub use crate::history::{
        ConfigChange as Configured, HistoryEvent as What, HistoryRecorder as Keeper,
        NodeChange as Passage, RecordPosition as Place, RecordTimes as Clock,
        TransitionId as PlanId,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_cib::Cib;
    use rota_cib::zone::Zone;
    use rota_ids::WallTime;
    use rota_node::ObserverEvent;
    use rota_node::state::ClusterState;
    use rota_replica::LogIndex;
    use rota_status::history::Record;

    use crate::alert::{AlertTarget, AlertTargetCache};
    use crate::history::{HistoryRecorder, RecordTimes};
    use crate::{ClusterEvent, LogUpdate, LogWatcher};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AlertTargetCache {
        pub fn of<'t>(
            &'t mut self,
            event: &ClusterEvent,
            cib: &Cib,
            now: WallTime,
            zone: &Zone,
        ) -> impl Iterator<Item = &'t AlertTarget> {
            self.matching(event, cib, now, zone)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl HistoryRecorder {
        pub fn records(
            &mut self,
            update: &LogUpdate,
            state: &ClusterState,
            clock: RecordTimes,
        ) -> Vec<Record> {
            self.records_for(update, state, clock)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl LogWatcher {
        pub fn at(&self) -> LogIndex {
            self.applied_index()
        }

        pub fn take(&mut self, update: ObserverEvent) -> Option<LogUpdate> {
            self.process(update)
        }
    }
}
