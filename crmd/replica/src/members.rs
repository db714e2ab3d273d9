//! The Raft configuration, and the choice of its next change.
//!
//! A new node is a learner until it has caught up. A node that lost its disk is removed and added again as a learner,
//! because its votes and acknowledgements were lost with its store. Changes of several nodes use joint consensus.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::NodeId;

use crate::record::{ChangeContext, ChangeSingle, ChangeType, ConfChange, ConfState, Person};
use crate::{LogIndex, StoreId, limits};

/// The intended role of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seat {
    /// Votes, once it has caught up.
    Voter,
    /// Never votes.
    Learner,
}

/// A Raft configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// The voters (the incoming half while joint).
    pub voters: BTreeSet<NodeId>,
    /// The learners.
    pub learners: BTreeSet<NodeId>,
    /// The outgoing half; empty unless a change of several nodes is under way.
    pub outgoing: BTreeSet<NodeId>,
    /// The newest store of every current or former member.
    pub stores: BTreeMap<NodeId, StoreId>,
    /// Members whose seat is [`Seat::Voter`], caught up or not.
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

    /// Whether `here` is a majority (of both halves while joint).
    #[must_use]
    pub fn is_quorum(&self, here: impl Fn(NodeId) -> bool) -> bool {
        let most = |half: &BTreeSet<NodeId>| most(half.iter().map(|node| here(*node)));
        most(&self.voters) && (self.outgoing.is_empty() || most(&self.outgoing))
    }
}

/// Whether more than half are there.
fn most(are_there: impl ExactSizeIterator<Item = bool>) -> bool {
    let all = are_there.len();
    are_there.filter(|is_there| *is_there).count() > all / 2
}

/// The leader's view of a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Follower {
    /// The node.
    pub node: NodeId,
    /// The last index that it has acknowledged; 0 before its first response in this term.
    pub has: LogIndex,
    /// The leader's tick at its last response.
    pub answered: Option<u64>,
    /// A snapshot is in transit, so it can acknowledge nothing yet.
    pub takes_snapshot: bool,
}

/// The Raft configuration at one index, with Rota's record of each node.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Roll {
    pub conf: ConfState,
    pub people: BTreeMap<u64, Person>,
}

impl Roll {
    pub fn new(conf: ConfState, people: &[Person]) -> Self {
        Roll { conf, people: people.iter().map(|person| (person.node, *person)).collect() }
    }

    pub fn store_of(&self, node: u64) -> Option<StoreId> {
        self.people.get(&node).map(|person| StoreId(person.store))
    }

    pub fn has(&self, node: u64) -> bool {
        let conf = &self.conf;
        [&conf.voters, &conf.learners, &conf.voters_outgoing].iter().any(|set| set.contains(&node))
    }

    /// [`Members::is_quorum`] without the conversion, for frequent calls.
    pub fn is_quorum(&self, here: impl Fn(u64) -> bool) -> bool {
        let most = |half: &[u64]| most(half.iter().map(|node| here(*node)));
        most(&self.conf.voters)
            && (self.conf.voters_outgoing.is_empty() || most(&self.conf.voters_outgoing))
    }

    /// Applies new records, and returns the nodes that have a new store.
    pub fn learn(&mut self, context: &ChangeContext) -> Vec<u64> {
        let mut joined = Vec::new();
        for person in &context.people {
            let old = self.people.insert(person.node, *person);
            if old.is_none_or(|old| old.store != person.store) {
                joined.push(person.node);
            }
        }
        joined
    }

    pub fn members(&self) -> Members {
        let set = |ids: &[u64]| ids.iter().filter_map(|id| node_id(*id)).collect();
        let people = || self.people.values().filter_map(|p| Some((node_id(p.node)?, p)));
        Members {
            voters: set(&self.conf.voters),
            learners: set(&self.conf.learners),
            outgoing: set(&self.conf.voters_outgoing),
            stores: people().map(|(node, p)| (node, StoreId(p.store))).collect(),
            meant_to_vote: people()
                .filter(|(_, p)| p.votes && self.has(p.node))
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
pub(crate) enum Wish {
    Be { store: StoreId, seat: Seat },
    BeGone,
}

/// What a leader knows about a member's progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Standing {
    pub caught_up: bool,
}

/// The next configuration change, if one is due. Completed requests are dropped.
pub(crate) fn next_change(
    me: u64,
    roll: &Roll,
    wishes: &mut BTreeMap<u64, Wish>,
    standing: impl Fn(u64) -> Standing,
) -> Option<ConfChange> {
    if !roll.conf.voters_outgoing.is_empty() {
        // The previous leader failed before it left the joint state.
        return Some(ConfChange::default());
    }
    wishes.retain(|node, wish| !is_fulfilled(roll, *node, *wish));
    let mut plan = Plan::default();
    for (node, wish) in wishes.iter() {
        plan.towards(me, roll, *node, *wish);
    }
    let mut room = limits::VOTERS_MAX.saturating_sub(roll.conf.voters.len());
    for learner in &roll.conf.learners {
        let votes = roll.people.get(learner).is_some_and(|person| person.votes);
        if votes && room > 0 && standing(*learner).caught_up && !plan.touches(*learner) {
            plan.push(ChangeType::AddVoter, *learner);
            room -= 1;
        }
    }
    plan.into_change()
}

/// Whether the voters that answer stay a majority when `leaver` is gone.
pub(crate) fn keeps_quorum(roll: &Roll, leaver: u64, reachable: impl Fn(u64) -> bool) -> bool {
    let rest: Vec<u64> = roll.conf.voters.iter().copied().filter(|id| *id != leaver).collect();
    rest.iter().filter(|id| reachable(**id)).count() > rest.len() / 2
}

fn is_fulfilled(roll: &Roll, node: u64, wish: Wish) -> bool {
    match wish {
        Wish::BeGone => !roll.has(node),
        Wish::Be { store, seat } => {
            let wanted = Person { node, store: store.0, votes: seat == Seat::Voter };
            let demotion = seat == Seat::Learner && roll.conf.voters.contains(&node);
            roll.has(node) && !demotion && roll.people.get(&node) == Some(&wanted)
        }
    }
}

#[derive(Default)]
struct Plan {
    changes: Vec<ChangeSingle>,
    context: ChangeContext,
}

impl Plan {
    fn towards(&mut self, me: u64, roll: &Roll, node: u64, wish: Wish) {
        match wish {
            // The leader never removes itself, which raft-rs does not support.
            Wish::BeGone if node == me => {}
            Wish::BeGone => self.push(ChangeType::Remove, node),
            Wish::Be { store, .. } if roll.has(node) && roll.store_of(node) != Some(store) => {
                // Not one joint change: raft would keep the progress of the lost store.
                self.push(ChangeType::Remove, node);
            }
            Wish::Be { store, seat } => {
                let change = match roll.conf.voters.contains(&node) && seat == Seat::Voter {
                    true => ChangeType::AddVoter,
                    false => ChangeType::AddLearner,
                };
                self.push(change, node);
                let votes = seat == Seat::Voter;
                self.context.people.push(Person { node, store: store.0, votes });
            }
        }
    }

    fn push(&mut self, change: ChangeType, node: u64) {
        self.changes.push(ChangeSingle { change_type: change.into(), node });
    }

    fn touches(&self, node: u64) -> bool {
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
