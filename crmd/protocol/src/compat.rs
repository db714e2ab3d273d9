//! Compatibility with releases and stored formats in which a refusal is only text.

use rota_ids::Text;

use crate::refusal::{Refusal, RefusalKind};

/// The sentences by which released clients choose their exit codes. They must never change.
const MATCHED_SENTENCES: [(RefusalKind, &str); 3] = [
    // All releases.
    (RefusalKind::Stale, "the configuration has changed since it was read"),
    // Release f44fe766.
    (RefusalKind::NoQuorum, "cannot write transient attributes: this node has no quorum"),
    // Release deba5c04.
    (RefusalKind::NoQuorum, "there is no quorum: attributes of this boot are not written"),
];

impl Refusal {
    /// Recovers the kind of a refusal from a released daemon or from [`crate::entry::Entry::Rejected`].
    pub fn from_text(message: impl Into<Text>) -> Self {
        let message = message.into();
        let matched = MATCHED_SENTENCES.iter().find(|(_, sentence)| message.contains(sentence));
        Self::new(matched.map_or(RefusalKind::Other, |(kind, _)| *kind), message)
    }

    /// The message for a client that does not read the kind. It has every release's sentence for that kind.
    pub fn text_for_released_clients(&self) -> String {
        let mut text = self.message.to_string();
        for (kind, sentence) in MATCHED_SENTENCES {
            if kind == self.kind && !text.contains(sentence) {
                text = format!("{text} ({sentence})");
            }
        }
        text
    }
}

pub(crate) mod cluster_settings_aliases {
    pub use crate::cluster_settings::ClusterSetting as Common;
}

pub(crate) mod entry_aliases {
    pub use crate::entry::{DampenedWrite as Dampening, DispatchRequest as Request};
}

pub(crate) mod keys_aliases {
    pub use crate::keys::{
        KeyRing as Ring, KeyRotation as KeyChange, NumberedKeys as Numbered, RotationStep as Step,
    };
}

pub(crate) mod level_aliases {
    pub use crate::level::{
        ACTIVE_UNTIL_PROBED as UNSEEN, CANCELLED_MONITOR_MARKS as ENDS,
        CLEANUP_DURING_SHUTDOWN as PARTING, CLUSTER_SETTINGS as COMMON,
        CONFIRM_REPLACED_HOST as DISPLACED, FAILURE_DETECTION_TIME as TIMING,
        FENCE_REQUEST_PER_BOOT as WISHES, FENCING_PER_INCARNATION as VERDICTS,
        HOST_LIST_RESET as LISTS_END, IGNORED_FAILURES as IGNORED, INSTANCE_TABLE as INSTANCES,
        KEY_ROTATION as KEYS, LATEST as LEVEL, LEADER_VALIDATION as VALIDATED, LINK_MODES as MODES,
        MIGRATION_PARAMETERS as SENT_AS, MIGRATION_TARGET_PROBES as ARRIVALS,
        MONITOR_HISTORY_CLEANUP as WATCHED, NOTIFY_AFTER_FAILURE as TRIED,
        OFFLINE_SCORE_RESET as SUCCESSORS, PERSISTENT_LEVEL as STAYS,
        POSSIBLY_ACTIVE_TRACKING as SIGHTINGS, PROMOTED_ROLE_RETENTION as CARRIED,
        PROMPT_MIGRATION_PROBES as OWED, RECOVERED_FAILURES as RECOVERIES,
        ROLE_AFTER_FAILED_STOP as ROLES, ROLE_AFTER_RELOAD as RELOADS, SHUTDOWN_LOCKS as LOCKS,
        UNKNOWN_ROLE_MARKS as DOUBTS,
    };
}

pub(crate) mod links_aliases {
    pub use crate::links::{LinkChangeRequest as LinkWish, address_on_link as on};
}

pub(crate) mod message_aliases {
    pub use crate::message::{FenceDeviceRequest as DeviceOrder, TransitionSummary as PlanTold};
}

pub(crate) mod pending_actions_aliases {
    pub use crate::pending_actions::{
        PendingActionRequest as Going, PendingActions as Doings, PendingOperation as Begun,
    };
}

pub(crate) mod remote_aliases {
    pub use crate::remote::{
        LossResponse as Response, RemoteLoss as Loss, RemoteReachability as Observation,
        UnansweredChecks as Unanswered,
    };
}

pub(crate) mod watchdog_aliases {
    pub use crate::watchdog::{
        ArmedWatchdogRecord as Armed, TIMEOUT_PROPERTIES as OPTION, WatchdogReport as Word,
        fencing_wait as wait, parse_fencing_wait as wait_of, timeout_for_wait as timeout_for,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_cib::Cib;
    use rota_ids::{Text, WallTime};

    use crate::cluster_settings::LinkMode;
    use crate::entry::Proposal;
    use crate::keys::{KeyRing, KeyRotation, KeySet};
    use crate::pending_actions::PendingActions;

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl KeyRotation {
        pub fn is_open(&self) -> bool {
            self.is_in_progress()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl LinkMode {
        pub fn named(name: &str) -> Option<Self> {
            Self::from_name(name)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl PendingActions {
        pub fn in_words(&self) -> Vec<Text> {
            self.descriptions()
        }

        pub fn write_into(&self, cib: &mut Cib) {
            self.add_pending_records(cib)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Proposal {
        pub fn put_on_clock(&mut self, now: WallTime) -> bool {
            self.adjust_to_leader_clock(now)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<K: Clone> KeyRing<K> {
        pub fn of(number: u64, keys: K) -> Self {
            Self::new(number, keys)
        }

        pub fn after<E>(
            &self,
            rotation: &KeyRotation,
            convert_keys: impl FnOnce(&KeySet) -> Result<K, E>,
        ) -> Result<Option<Self>, E> {
            self.after_step(rotation, convert_keys)
        }

        pub fn understands(&self, number: u64) -> bool {
            self.accepts_keys(number)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::refusal::NO_QUORUM_MESSAGE;

    #[test]
    fn released_clients_find_their_sentence_whatever_the_wording() {
        let text = |kind| Refusal::new(kind, "reworded").text_for_released_clients();
        assert_eq!(text(RefusalKind::Other), "reworded");
        assert_eq!(
            text(RefusalKind::Stale),
            "reworded (the configuration has changed since it was read)"
        );
        assert_eq!(
            text(RefusalKind::NoQuorum),
            "reworded (cannot write transient attributes: this node has no quorum) \
             (there is no quorum: attributes of this boot are not written)"
        );
    }

    #[test]
    fn the_wording_of_every_release_has_its_kind() {
        let current = [
            (RefusalKind::Stale, rota_cib::change::STALE_MESSAGE_PREFIX),
            (RefusalKind::NoQuorum, NO_QUORUM_MESSAGE),
        ];
        for (kind, sentence) in MATCHED_SENTENCES.into_iter().chain(current) {
            assert_eq!(Refusal::from_text(format!("{sentence}: details")).kind, kind);
            assert_eq!(RefusalKind::from_name(kind.name()), kind);
        }
        assert_eq!(Refusal::from_text("this node has no quorum").kind, RefusalKind::Other);
    }
}
