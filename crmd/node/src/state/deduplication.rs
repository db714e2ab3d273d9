//! Tracks applied proposals, so that none is applied twice.

use std::collections::BTreeSet;

use rota_ids::Incarnation;
use serde::{Deserialize, Serialize};

use crate::limits::REMEMBERED_LIVES;
use crate::protocol::entry::{Proposal, ProposalId};

use super::ClusterState;

/// The applied proposals of one incarnation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Seen {
    life: Option<Incarnation>,
    below: u64,
    numbers: BTreeSet<u64>,
}

impl Seen {
    /// Records a proposal. Returns whether it is new.
    fn note(&mut self, proposal: &Proposal) -> bool {
        if proposal.id.number < self.below || !self.numbers.insert(proposal.id.number) {
            return false;
        }
        if proposal.settled_below > self.below {
            self.below = proposal.settled_below;
            self.numbers = self.numbers.split_off(&self.below);
        }
        true
    }
}

impl ClusterState {
    /// Whether a proposal has not been applied yet; notes that it will be.
    pub(super) fn is_new(&mut self, proposal: &Proposal) -> bool {
        let ProposalId { node, life, .. } = proposal.id;
        let newest = self.seen.entry(node).or_default();
        if newest.life == Some(life) {
            return newest.note(proposal);
        }
        let before = self.seen_before.entry(node).or_default();
        if let Some(older) = before.iter_mut().find(|seen| seen.life == Some(life)) {
            return older.note(proposal);
        }
        let last = std::mem::replace(newest, Seen { life: Some(life), ..Seen::default() });
        before.extend(last.life.is_some().then_some(last));
        while before.len() > REMEMBERED_LIVES {
            before.pop_front();
        }
        newest.note(proposal)
    }
}
