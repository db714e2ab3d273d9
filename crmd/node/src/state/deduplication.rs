//! Tracks applied proposals, so that none is applied twice.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_ids::{Incarnation, NodeId};
use serde::{Deserialize, Serialize};

use super::ClusterState;
use crate::limits::REMEMBERED_LIVES;
use crate::protocol::entry::{Proposal, ProposalId};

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
        debug_assert!(self.numbers.first().is_none_or(|first| *first >= self.below));
        true
    }
}

/// The applied proposals of all nodes.
pub(crate) struct Deduplication<'a> {
    latest: &'a mut BTreeMap<NodeId, Seen>,
    earlier: &'a mut BTreeMap<NodeId, VecDeque<Seen>>,
}

impl<'a> Deduplication<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self { latest: &mut state.seen, earlier: &mut state.seen_before }
    }

    /// Records a proposal. Returns false if it was applied before.
    pub fn record_if_new(&mut self, proposal: &Proposal) -> bool {
        let ProposalId { node, life, .. } = proposal.id;
        let newest = self.latest.entry(node).or_default();
        if newest.life == Some(life) {
            return newest.note(proposal);
        }
        let before = self.earlier.entry(node).or_default();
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

    pub fn remove_node(&mut self, node: NodeId) {
        self.latest.remove(&node);
        self.earlier.remove(&node);
    }
}
