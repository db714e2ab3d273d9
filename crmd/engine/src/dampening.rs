//! The leader releases dampened attribute writes after their delay.

use std::collections::BTreeMap;

use rota_raft::Role;
use rota_types::{Moment, Text};

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::protocol::entry::Entry;

/// When the leader first saw pending writes to each dampened attribute; `None` once their release is proposed.
#[derive(Default)]
pub(crate) struct DampeningTimers(BTreeMap<Text, Option<Moment>>);

impl DampeningTimers {
    pub fn advance(&mut self, cx: &mut Context) {
        if cx.replica.role() != Role::Leader {
            return self.0.clear();
        }
        let dampened = &cx.state.dampened;
        self.0.retain(|name, _| dampened.get(name).is_some_and(|it| !it.waiting.is_empty()));
        for (name, attribute) in dampened.iter().filter(|(_, it)| !it.waiting.is_empty()) {
            let since = self.0.entry(name.clone()).or_insert(Some(cx.now.moment));
            if since.take_if(|since| cx.now.moment.since(*since) >= attribute.delay).is_some() {
                cx.proposals.submit(
                    cx.now,
                    Entry::Released { name: name.clone() },
                    None,
                    ProposalPurpose::Plain,
                );
            }
        }
    }

    /// Clears an attribute's timer when its dampened writes are released, so that the next write starts a new delay.
    pub fn entry_applied(&mut self, entry: &Entry) {
        if let Entry::Released { name } = entry {
            self.0.remove(name);
        }
    }
}
