//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{
        ByteBudget as Budget, ConfChangeError as Refused, MemberRole as Seat,
        SalvagedLog as Salvage, store_contract as laws,
    };
}

pub(crate) mod limits_aliases {
    pub use crate::limits::{
        CAMPAIGN_PAUSE_TICKS as STAND_BACK_TICKS, FAST_CAMPAIGN_ATTEMPTS as FAST_ATTEMPTS,
        FIRST_COMMIT_TIMEOUT_TICKS as LEADS_WITHIN_TICKS,
        RECENT_CONTACT_TICKS as LETTERS_COME_WITHIN_TICKS,
        STEP_DOWN_PAUSE_TICKS as HOLD_BACK_TICKS,
    };
}

pub(crate) mod record_aliases {
    pub use crate::record::MemberRecord as Person;
}

pub(crate) mod store_contract_aliases {
    pub use crate::store_contract::{
        StoreModel as Model, check_contract as check, read_model as observe,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_ids::NodeId;

    use crate::record::Entry;
    use crate::{
        ByteBudget, ConfChangeError, Effect, Error, LogIndex, LogStore, MemStore, Replica, StoreId,
    };

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ByteBudget {
        pub fn admits(&mut self, entry: &Entry) -> bool {
            self.try_consume(entry)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl MemStore {
        pub fn unsynced(&self) -> usize {
            self.unsynced_count()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<S: LogStore> Replica<S> {
        pub fn go_on_without(
            &mut self,
            peer: NodeId,
            store: StoreId,
        ) -> Result<bool, ConfChangeError> {
            self.remove_wiped_peer(peer, store)
        }

        pub fn vote_alone(&mut self, peer: NodeId) -> bool {
            self.become_sole_voter(peer)
        }

        pub fn hears_letters_of(&self, peer: NodeId) -> bool {
            self.has_recent_contact(peer)
        }

        pub fn may_vote_alone(&self, peer: NodeId) -> bool {
            self.may_become_sole_voter(peer)
        }

        pub const fn keep_commit(&mut self) {
            self.request_commit_save()
        }

        pub fn least_store(&self, node: NodeId) -> StoreId {
            self.min_store_id(node)
        }

        pub fn renumber(&mut self, store: StoreId) -> Result<(), Error> {
            self.raise_store_id(store)
        }

        pub fn forget_contacts(&mut self) {
            self.expire_contacts()
        }

        pub fn step_aside(&mut self) {
            self.step_down()
        }

        pub fn stand_back(&mut self) {
            self.suspend_campaigns()
        }

        pub fn send_early(&mut self, out: &mut Vec<Effect>) {
            self.send_before_persist(out)
        }

        pub fn applied(&self) -> LogIndex {
            self.applied_index()
        }
    }
}
