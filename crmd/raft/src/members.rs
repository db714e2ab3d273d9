//! The Raft configuration, and the choice of its next change.
//!
//! A new node is a learner until it has caught up. A node that lost its disk is removed and added again as a learner,
//! because its votes and acknowledgements were lost with its store. Changes of several nodes use joint consensus.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::NodeId;

use crate::record::{ChangeContext, ChangeSingle, ChangeType, ConfChange, ConfState, MemberRecord};
use crate::{LogIndex, StoreId, limits};

/// The intended role of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberRole {
    /// Votes, once it has caught up.
    Voter,
    /// Never votes.
    Learner,
}

/// A Raft configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// The voters; during joint consensus, those of the new configuration.
    pub voters: BTreeSet<NodeId>,
    /// The learners.
    pub learners: BTreeSet<NodeId>,
    /// The old configuration's voters during joint consensus; otherwise empty.
    pub outgoing: BTreeSet<NodeId>,
    /// The newest store of every current or former member.
    pub stores: BTreeMap<NodeId, StoreId>,
    /// The members whose intended role is [`MemberRole::Voter`], whether or not they have caught up.
    pub meant_to_vote: BTreeSet<NodeId>,
}

impl Members {
    /// Whether this node takes part, with or without a vote.
    #[must_use]
    pub fn contains(&self, node: NodeId) -> bool {
        self.voters.contains(&node)
            || self.learners.contains(&node)
            || self.outgoing.contains(&node)
    }

    /// Whether a change of several nodes is under way.
    #[must_use]
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Whether the voters that satisfy `is_present` form a majority (of both sets during joint consensus).
    #[must_use]
    pub fn is_quorum(&self, is_present: impl Fn(NodeId) -> bool) -> bool {
        let has_majority =
            |half: &BTreeSet<NodeId>| is_majority(half.iter().map(|node| is_present(*node)));
        has_majority(&self.voters) && (self.outgoing.is_empty() || has_majority(&self.outgoing))
    }
}

/// Whether more than half of the values are `true`.
fn is_majority(presence: impl ExactSizeIterator<Item = bool>) -> bool {
    let all = presence.len();
    presence.filter(|present| *present).count() > all / 2
}

/// The leader's view of a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Follower {
    /// The node.
    pub node: NodeId,
    /// The last index that the follower has acknowledged; 0 before its first response in this term.
    pub has: LogIndex,
    /// The leader's tick count when the follower last responded.
    pub answered: Option<u64>,
    /// Whether a snapshot is in transit to the follower, which can acknowledge nothing until it arrives.
    pub takes_snapshot: bool,
}

/// The Raft configuration at one index, with Rota's record of each node.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct MemberConfig {
    pub conf: ConfState,
    pub records: BTreeMap<u64, MemberRecord>,
}

impl MemberConfig {
    pub fn new(conf: ConfState, records: &[MemberRecord]) -> Self {
        MemberConfig {
            conf,
            records: records.iter().map(|record| (record.node, *record)).collect(),
        }
    }

    pub fn store_id(&self, node: u64) -> Option<StoreId> {
        self.records.get(&node).map(|record| StoreId(record.store))
    }

    pub fn contains(&self, node: u64) -> bool {
        let conf = &self.conf;
        [&conf.voters, &conf.learners, &conf.voters_outgoing].iter().any(|set| set.contains(&node))
    }

    /// Like [`Members::is_quorum`], but on raw node IDs, which is cheaper for frequent calls.
    pub fn is_quorum(&self, is_present: impl Fn(u64) -> bool) -> bool {
        let has_majority = |half: &[u64]| is_majority(half.iter().map(|node| is_present(*node)));
        has_majority(&self.conf.voters)
            && (self.conf.voters_outgoing.is_empty() || has_majority(&self.conf.voters_outgoing))
    }

    /// Applies new records, and returns the nodes that have a new store.
    pub fn apply_context(&mut self, context: &ChangeContext) -> Vec<u64> {
        let mut joined = Vec::new();
        for record in &context.members {
            let old = self.records.insert(record.node, *record);
            if old.is_none_or(|old| old.store != record.store) {
                joined.push(record.node);
            }
        }
        joined
    }

    pub fn members(&self) -> Members {
        let set = |ids: &[u64]| ids.iter().filter_map(|id| node_id(*id)).collect();
        let records = || self.records.values().filter_map(|p| Some((node_id(p.node)?, p)));
        Members {
            voters: set(&self.conf.voters),
            learners: set(&self.conf.learners),
            outgoing: set(&self.conf.voters_outgoing),
            stores: records().map(|(node, p)| (node, StoreId(p.store))).collect(),
            meant_to_vote: records()
                .filter(|(_, p)| p.votes && self.contains(p.node))
                .map(|(node, _)| node)
                .collect(),
        }
    }
}

pub(crate) fn node_id(id: u64) -> Option<NodeId> {
    u32::try_from(id).ok().filter(|id| *id != 0).map(NodeId)
}

/// A requested change for one node. It is dropped when the leadership ends, and the caller repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemberRequest {
    AddOrUpdate { store: StoreId, role: MemberRole },
    Remove,
}

/// What a leader knows about a member's progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CatchUpStatus {
    pub caught_up: bool,
}

/// The next configuration change, if one is due. Completed requests are dropped.
pub(crate) fn next_conf_change(
    me: u64,
    config: &MemberConfig,
    requests: &mut BTreeMap<u64, MemberRequest>,
    catch_up_status: impl Fn(u64) -> CatchUpStatus,
) -> Option<ConfChange> {
    if !config.conf.voters_outgoing.is_empty() {
        // The previous leader failed before it left the joint state.
        return Some(ConfChange::default());
    }
    requests.retain(|node, request| !is_fulfilled(config, *node, *request));
    let mut builder = ConfChangeBuilder::default();
    for (node, request) in requests.iter() {
        builder.add_request(me, config, *node, *request);
    }
    let mut free_voter_slots = limits::VOTERS_MAX.saturating_sub(config.conf.voters.len());
    for learner in &config.conf.learners {
        let votes = config.records.get(learner).is_some_and(|record| record.votes);
        if votes
            && free_voter_slots > 0
            && catch_up_status(*learner).caught_up
            && !builder.includes_node(*learner)
        {
            builder.push(ChangeType::AddVoter, *learner);
            free_voter_slots -= 1;
        }
    }
    builder.into_change()
}

/// The change that makes exactly these members the voters, if they are not.
pub(crate) fn change_of_voters(
    config: &MemberConfig,
    voters: &BTreeSet<u64>,
) -> Option<ConfChange> {
    let mut builder = ConfChangeBuilder::default();
    let current = config.conf.voters.iter().copied().collect();
    for node in voters.symmetric_difference(&current) {
        let votes = voters.contains(node);
        builder.push(if votes { ChangeType::AddVoter } else { ChangeType::AddLearner }, *node);
        builder.context.members.push(MemberRecord { votes, ..*config.records.get(node)? });
    }
    builder.into_change()
}

/// Whether the voters that answer stay a majority when `removed` is gone.
pub(crate) fn keeps_quorum(
    config: &MemberConfig,
    removed: u64,
    reachable: impl Fn(u64) -> bool,
) -> bool {
    let rest: Vec<u64> = config.conf.voters.iter().copied().filter(|id| *id != removed).collect();
    rest.iter().filter(|id| reachable(**id)).count() > rest.len() / 2
}

fn is_fulfilled(config: &MemberConfig, node: u64, request: MemberRequest) -> bool {
    match request {
        MemberRequest::Remove => !config.contains(node),
        MemberRequest::AddOrUpdate { store, role } => {
            let wanted = MemberRecord { node, store: store.0, votes: role == MemberRole::Voter };
            let demotion = role == MemberRole::Learner && config.conf.voters.contains(&node);
            config.contains(node) && !demotion && config.records.get(&node) == Some(&wanted)
        }
    }
}

#[derive(Default)]
struct ConfChangeBuilder {
    changes: Vec<ChangeSingle>,
    context: ChangeContext,
}

impl ConfChangeBuilder {
    fn add_request(&mut self, me: u64, config: &MemberConfig, node: u64, request: MemberRequest) {
        match request {
            // The leader never removes itself, which raft-rs does not support.
            MemberRequest::Remove if node == me => {}
            MemberRequest::Remove => self.push(ChangeType::Remove, node),
            MemberRequest::AddOrUpdate { store, .. }
                if config.contains(node) && config.store_id(node) != Some(store) =>
            {
                // Remove now and re-add later: in one joint change, raft-rs would keep the lost store's progress.
                self.push(ChangeType::Remove, node);
            }
            MemberRequest::AddOrUpdate { store, role } => {
                let change = match config.conf.voters.contains(&node) && role == MemberRole::Voter {
                    true => ChangeType::AddVoter,
                    false => ChangeType::AddLearner,
                };
                self.push(change, node);
                let votes = role == MemberRole::Voter;
                self.context.members.push(MemberRecord { node, store: store.0, votes });
            }
        }
    }

    fn push(&mut self, change: ChangeType, node: u64) {
        self.changes.push(ChangeSingle { change_type: change.into(), node });
    }

    fn includes_node(&self, node: u64) -> bool {
        self.changes.iter().any(|change| change.node == node)
    }

    fn into_change(self) -> Option<ConfChange> {
        let context = prost::Message::encode_to_vec(&self.context);
        (!self.changes.is_empty()).then_some(ConfChange {
            transition: 0,
            changes: self.changes,
            context,
        })
    }
}
