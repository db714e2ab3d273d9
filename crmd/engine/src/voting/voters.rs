//! Keeps Raft's voters and learners in line with the roster (the list of configured cluster nodes) and the membership.

use rota_cib::options::{
    AUTO_TIE_BREAKER, AUTO_TIE_BREAKER_NODES, LAST_MAN_STANDING, LAST_MAN_STANDING_WINDOW,
};
use rota_membership::voters::{MAJORITY_VOTERS_MIN, VoteCandidate, VotePolicy, choose_voters};
use rota_raft::limits::VOTERS_MAX;
use rota_raft::{ConfChangeError, MemberRole, Members, StoreId};
use rota_types::{Moment, NodeId, NodeName, ViewId};

use super::Dependencies;
use crate::cib;
use crate::context::Context;
use crate::event::Output;
use crate::protocol::message::Message;
use crate::retries::Retry;

/// The node attribute over whose values the votes are spread.
const SITE_ATTRIBUTE: &str = "site";

/// The DC's changes of the voters.
#[derive(Default)]
pub(super) struct VoterChanges {
    /// The current membership, and when this node applied it.
    membership: (ViewId, Moment),
}

impl VoterChanges {
    /// Requests the next change. Raft may refuse or drop it, so it is derived again periodically.
    pub fn advance(&mut self, cx: &mut Context, deps: &Dependencies<'_>) {
        if self.membership.0 != cx.state.view.id {
            self.membership = (cx.state.view.id, cx.now.moment);
        }
        let Some(is_idle) = deps.is_dc_idle.filter(|_| cx.claim_retry(Retry::ReconcileVoters))
        else {
            return;
        };
        let (members, me) = (cx.replica.members(), cx.config.me);
        for node in members
            .voters
            .iter()
            .chain(&members.learners)
            .filter(|it| !cx.state.roster.contains_key(it))
        {
            let _ = cx.replica.remove_member(*node);
        }
        // After a change of the voters, a leader with a stalled disk could send no entries.
        if members.is_joint() || cx.replica.is_disk_stalled() {
            return;
        }
        let candidates = candidates(&members, cx, deps);
        if members.voters.len().min(candidates.len()) < MAJORITY_VOTERS_MIN {
            return change_one_by_one(&members, deps.removal, cx);
        }
        let policy = self.policy(cx);
        let voters = choose_voters(&candidates, Some(me), policy);
        if voters != members.voters {
            cx.replica.change_voters(&voters);
        } else if is_idle && !members.learners.is_empty() {
            // A preferred node may be waiting for this leader's vote.
            let best = choose_voters(&candidates, None, policy);
            let successor = best.intersection(&voters).find(|it| cx.peers.sends_heartbeats(**it));
            if let Some(successor) = successor.filter(|_| !best.contains(&me)) {
                let _already_deposed = cx.replica.transfer_leadership(*successor);
            }
        }
    }

    fn policy(&self, cx: &Context) -> VotePolicy {
        let (cib, wall, zone) = (&cx.state.cib, cx.now.wall, &cx.zone);
        let mut policy = VotePolicy::new(VOTERS_MAX);
        policy.is_odd = cib::typed_property(cib, &AUTO_TIE_BREAKER, wall, zone);
        policy.shrinks = cib::typed_property(cib, &LAST_MAN_STANDING, wall, zone)
            && cx.now.moment.since(self.membership.1)
                >= cib::typed_property(cib, &LAST_MAN_STANDING_WINDOW, wall, zone);
        policy
    }
}

/// The voters that stay in the cluster, and the learners that could vote at once.
fn candidates(members: &Members, cx: &Context, deps: &Dependencies<'_>) -> Vec<VoteCandidate> {
    let state = &cx.state;
    let preferred = cib::typed_property(&state.cib, &AUTO_TIE_BREAKER_NODES, cx.now.wall, &cx.zone);
    let names = || state.roster.values().map(|it| it.name.as_str());
    let preferred: Vec<NodeName> =
        preferred.iter().map(|it| NodeName::canonical(it, names())).collect();
    let could_vote = |node: NodeId| {
        members.learners.contains(&node)
            && cx.is_staying_member(node)
            && cx.peers.sends_heartbeats(node)
            && cx.replica.is_caught_up(node)
            && deps.health.peer_status(node, cx).is_none_or(|it| !it.disk_stalled && !it.diverged)
    };
    let nodes = state.roster.values().filter(|it| deps.removal != Some(it.id));
    nodes
        .filter(|it| members.voters.contains(&it.id) || could_vote(it.id))
        .map(|it| {
            let is_online = it.id == cx.config.me || state.view.members.contains_key(&it.id);
            let mut candidate =
                VoteCandidate::new(it.id, members.voters.contains(&it.id), is_online);
            let position =
                preferred.iter().position(|name| *name == it.name).map(|index| index + 1);
            candidate.rank = if state.is_witness(it.id) { Some(0) } else { position };
            candidate.site = cib::node_attribute(&state.cib, &it.name, SITE_ATTRIBUTE);
            candidate
        })
        .collect()
}

/// Takes the vote of a node that is to be removed, and fills vacancies. The rules for two voters allow only changes of
/// a single node.
fn change_one_by_one(members: &Members, removal: Option<NodeId>, cx: &mut Context) {
    let request = |node: NodeId, role, cx: &mut Context| {
        if let Some(store) = members.stores.get(&node) {
            let _ = cx.replica.add_member(node, *store, role);
        }
    };
    if let Some(node) = removal.filter(|it| members.voters.contains(it)) {
        let is_up =
            |it: &&NodeId| **it == cx.config.me || **it != node && cx.peers.sends_heartbeats(**it);
        if members.voters.iter().filter(is_up).count() * 2 >= members.voters.len() {
            request(node, MemberRole::Learner, cx);
        }
    }
    let is_online =
        |it: &NodeId| cx.state.view.members.contains_key(it) && cx.peers.is_reachable(*it);
    let voters =
        members.meant_to_vote.iter().filter(|it| members.voters.contains(it) || is_online(it));
    let vacancies = MAJORITY_VOTERS_MIN.saturating_sub(voters.count());
    let learners = members.learners.difference(&members.meant_to_vote).copied().filter(is_online);
    for node in learners.take(vacancies).collect::<Vec<_>>() {
        request(node, MemberRole::Voter, cx);
    }
}

/// Whether the leader must delay a node's removal until the membership has dropped the node and Raft has taken its
/// vote. Otherwise the cluster would depend on the vote of a node whose messages it ignores.
pub(crate) fn removal_must_wait(node: NodeId, cx: &Context) -> bool {
    let (state, members) = (&cx.state, cx.replica.members());
    match state.view.members.get(&node) {
        Some(it) => cx.peers.has_left(node, *it) || cib::has_shutdown_request(&state.cib, node),
        None => {
            state.check_removable(node).is_ok()
                && (members.voters.contains(&node) || members.is_joint())
        }
    }
}

/// While the store is empty, asks all peers to have this node added to Raft.
pub(super) fn request_raft_membership(cx: &mut Context) {
    if cx.replica.members().voters.is_empty() && cx.claim_retry(Retry::JoinRaft) {
        let store = cx.replica.store_id().0;
        cx.outputs.extend(
            cx.peers
                .reachable_peers()
                .map(|to| Output::Peer { to, message: Message::StoreIsNew { store } }),
        );
    }
}

/// Adds a node with an empty store to Raft, as a voter if there are too few.
pub(super) fn add_empty_store(node: NodeId, store: StoreId, is_dc: bool, cx: &mut Context) {
    if !is_dc || !cx.state.roster.contains_key(&node) {
        return;
    }
    let members = cx.replica.members();
    let others = members.meant_to_vote.iter().filter(|it| **it != node).count();
    let role = if others < MAJORITY_VOTERS_MIN { MemberRole::Voter } else { MemberRole::Learner };
    match cx.replica.add_member(node, store, role) {
        Err(ConfChangeError::StaleStore) => reject_stale_store(node, cx),
        // Other refusals need no handling, because the joining node repeats its request.
        Ok(())
        | Err(
            ConfChangeError::WouldLoseQuorum
            | ConfChangeError::TooMany
            | ConfChangeError::LeaderItself
            | ConfChangeError::NotLeader(_),
        ) => {}
    }
}

pub(super) fn reject_stale_store(node: NodeId, cx: &mut Context) {
    cx.send(node, Message::StoreIsStale { least: cx.replica.min_store_id(node).0 });
}

/// Raises the ID of this node's empty log store to `minimum`. Store IDs derive from the clock, so a new ID is too low
/// if the clock is behind or was once ahead.
pub(super) fn renumber_store(from: NodeId, minimum: StoreId, cx: &mut Context) {
    if !cx.peers.is_reachable(from) {
        return;
    }
    if let Err(error) = cx.replica.raise_store_id(minimum) {
        let message = format!(
            "could not give this node's empty Raft log store the ID {}: {error}",
            minimum.0
        );
        cx.outputs.push(Output::Exit(message.into()));
    }
    cx.retries.make_due(Retry::JoinRaft);
}
