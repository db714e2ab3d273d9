//! Keeps Raft's voters and learners in line with the roster (the list of configured cluster nodes).

use rota_ids::NodeId;
use rota_replica::limits::VOTERS_MAX;
use rota_replica::{ConfChangeError, LogStore, MemberRole, StoreId};

use crate::context::Context;
use crate::event::Effect;
use crate::log_event::LogEvent;
use crate::protocol::message::Message;
use crate::retries::Retry;

/// Removes the nodes that have left the roster, and promotes learners while there are fewer voters than the limit.
pub(super) fn reconcile(cx: &mut Context<impl LogStore>) {
    let members = cx.replica.members();
    for node in members
        .voters
        .iter()
        .chain(&members.learners)
        .filter(|it| !cx.state.roster.contains_key(it))
    {
        // Raft refuses a removal that would lose the majority; the next change retries it.
        let _ = cx.replica.remove_member(*node);
    }
    let members = cx.replica.members();
    let is_candidate = |node: &&NodeId| {
        !members.meant_to_vote.contains(node) && cx.state.view.members.contains_key(node)
    };
    let vacancies = VOTERS_MAX.saturating_sub(members.meant_to_vote.len());
    for node in members.learners.iter().filter(is_candidate).take(vacancies) {
        if let Some(store) = members.stores.get(node) {
            // Raft refuses the promotion if the node's store has changed; the next change retries it.
            let _ = cx.replica.add_member(*node, *store, MemberRole::Voter);
        }
    }
}

/// While the store is empty, asks all peers to have this node added to Raft.
pub(super) fn request_raft_membership(cx: &mut Context<impl LogStore>) {
    if cx.replica.members().voters.is_empty() && cx.claim_retry(Retry::JoinRaft) {
        let store = cx.replica.store_id().0;
        cx.effects.extend(
            cx.peers
                .reachable_peers()
                .map(|to| Effect::Peer { to, message: Message::StoreIsNew { store } }),
        );
    }
}

/// Adds a node with an empty store to Raft, as a voter if the limit allows.
pub(super) fn add_empty_store(
    node: NodeId,
    store: StoreId,
    is_dc: bool,
    cx: &mut Context<impl LogStore>,
) {
    let Some(without) = cx.state.name_of(node).cloned() else { return };
    // Only a member may drop a wiped peer: a rebooted node cannot know if the peer ran alone meanwhile.
    if cx.is_member() && !cx.state.is_witness(cx.config.me) {
        match cx.replica.remove_wiped_peer(node, store) {
            Ok(true) => cx.log(LogEvent::VotesAlone { without }),
            Err(ConfChangeError::StaleStore) => return reject_stale_store(node, cx),
            Ok(false) | Err(_) => {}
        }
    }
    if !is_dc {
        return;
    }
    match cx.replica.add_member(node, store, MemberRole::Voter) {
        // Fall back to a learner. If that limit is reached too, the status shows the node as pending.
        Err(ConfChangeError::TooMany) => {
            _ = cx.replica.add_member(node, store, MemberRole::Learner)
        }
        Err(ConfChangeError::StaleStore) => reject_stale_store(node, cx),
        // Other refusals need no handling, because the joining node repeats its request.
        Ok(())
        | Err(
            ConfChangeError::WouldLoseQuorum
            | ConfChangeError::LeaderItself
            | ConfChangeError::NotLeader(_),
        ) => {}
    }
}

fn reject_stale_store(node: NodeId, cx: &mut Context<impl LogStore>) {
    cx.send(node, Message::StoreIsStale { least: cx.replica.min_store_id(node).0 });
}

/// Raises the ID of this node's empty log store to `minimum`. Store IDs derive from the clock, so a new ID is too low
/// if the clock is behind or was once ahead.
pub(super) fn renumber_store(from: NodeId, minimum: StoreId, cx: &mut Context<impl LogStore>) {
    if !cx.peers.is_reachable(from) {
        return;
    }
    if let Err(error) = cx.replica.raise_store_id(minimum) {
        let message = format!(
            "could not give this node's empty Raft log store the ID {}: {error}",
            minimum.0
        );
        cx.effects.push(Effect::Die(message.into()));
    }
    cx.retries.make_due(Retry::JoinRaft);
}
