//! The leader releases dampened attribute writes after their delay.

use std::collections::BTreeMap;

use rota_ids::{Moment, Text};
use rota_replica::{LogStore, Role};

use crate::consensus::proposals::Purpose;
use crate::event::Now;
use crate::protocol::entry::Entry;

use super::Node;

/// Since when this leader has known of pending writes to each attribute; none once their release is proposed.
pub(super) type Waits = BTreeMap<Text, Option<Moment>>;

impl<S: LogStore> Node<S> {
    pub(super) fn release_what_waited(&mut self, now: Now) {
        if self.replica.role() != Role::Leader {
            return self.waits.clear();
        }
        let dampened = &self.state.dampened;
        self.waits.retain(|name, _| dampened.get(name).is_some_and(|d| !d.waiting.is_empty()));
        for (name, known) in dampened.iter().filter(|(_, known)| !known.waiting.is_empty()) {
            let since = self.waits.entry(name.clone()).or_insert(Some(now.moment));
            if since.is_some_and(|since| now.moment.since(since) >= known.delay) {
                *since = None;
                let entry = Entry::Released { name: name.clone() };
                self.proposals.submit(now, entry, Purpose::Plain);
            }
        }
    }
}
