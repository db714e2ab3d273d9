//! Tracks applied proposals, so that none is applied twice.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_types::{Incarnation, NodeId};
use serde::{Deserialize, Serialize};

use super::ClusterState;
use crate::limits::REMEMBERED_INCARNATIONS;
use crate::protocol::entry::{Proposal, ProposalId};

/// The applied proposals of one incarnation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct AppliedProposals {
    #[serde(rename = "life")]
    incarnation: Option<Incarnation>,
    #[serde(rename = "below")]
    applied_below: u64,
    #[serde(rename = "numbers")]
    applied_numbers: BTreeSet<u64>,
}

impl AppliedProposals {
    /// Records a proposal. Returns whether it is new.
    fn record_if_new(&mut self, proposal: &Proposal) -> bool {
        if proposal.id.number < self.applied_below
            || !self.applied_numbers.insert(proposal.id.number)
        {
            return false;
        }
        if proposal.settled_below > self.applied_below {
            self.applied_below = proposal.settled_below;
            self.applied_numbers = self.applied_numbers.split_off(&self.applied_below);
        }
        debug_assert!(
            self.applied_numbers.first().is_none_or(|first| *first >= self.applied_below)
        );
        true
    }
}

/// The applied proposals of all nodes.
pub(crate) struct Deduplication<'a> {
    latest: &'a mut BTreeMap<NodeId, AppliedProposals>,
    earlier: &'a mut BTreeMap<NodeId, VecDeque<AppliedProposals>>,
}

impl<'a> Deduplication<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self { latest: &mut state.applied_proposals, earlier: &mut state.earlier_applied_proposals }
    }

    /// Records a proposal. Returns false if it was applied before.
    pub fn record_if_new(&mut self, proposal: &Proposal) -> bool {
        let ProposalId { node, incarnation, .. } = proposal.id;
        let newest = self.latest.entry(node).or_default();
        if newest.incarnation == Some(incarnation) {
            return newest.record_if_new(proposal);
        }
        let before = self.earlier.entry(node).or_default();
        if let Some(older) =
            before.iter_mut().find(|applied| applied.incarnation == Some(incarnation))
        {
            return older.record_if_new(proposal);
        }
        let last = std::mem::replace(
            newest,
            AppliedProposals { incarnation: Some(incarnation), ..AppliedProposals::default() },
        );
        before.extend(last.incarnation.is_some().then_some(last));
        while before.len() > REMEMBERED_INCARNATIONS {
            before.pop_front();
        }
        newest.record_if_new(proposal)
    }

    pub fn remove_node(&mut self, node: NodeId) {
        self.latest.remove(&node);
        self.earlier.remove(&node);
    }
}
