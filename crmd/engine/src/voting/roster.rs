//! Tells the transport which nodes exist, including those that joined while this node was down.
//!
//! A node learns of new nodes from the Raft log, but cannot answer a leader or a candidate whose address it lacks. A
//! newer node therefore introduces itself to older nodes that it cannot reach.

use std::collections::BTreeMap;

use rota_types::NodeId;

use crate::context::Context;
use crate::event::Output;
use crate::protocol::entry::Member;
use crate::protocol::message::Message;
use crate::replica_health::ReplicaHealth;
use crate::retries::Retry;

/// The nodes that have introduced themselves, until the Raft log has their joins.
#[derive(Default)]
pub(super) struct Introductions(BTreeMap<NodeId, Member>);

impl Introductions {
    /// Takes the addresses of an authenticated peer.
    pub fn receive(&mut self, member: Member, cx: &mut Context) {
        let is_unknown = !cx.state.roster.is_empty() && member.id.0 > cx.state.highest_id;
        if is_unknown && self.0.insert(member.id, member.clone()) != Some(member) {
            self.publish_roster(cx);
        }
    }

    pub fn publish_roster(&mut self, cx: &mut Context) {
        self.0.retain(|node, _| node.0 > cx.state.highest_id);
        // Publish only the latest roster: an old one from a log replay would disconnect newer nodes.
        cx.outputs.retain(|output| !matches!(output, Output::Roster(_)));
        cx.outputs.push(Output::Roster(
            cx.state.roster.values().chain(self.0.values()).cloned().collect(),
        ));
    }
}

/// Sends this node's addresses to the absent nodes that joined before it.
pub(super) fn introduce_self(cx: &mut Context, health: &ReplicaHealth) {
    if !cx.claim_retry(Retry::Introduce) {
        return;
    }
    let Some(own) = cx.state.roster.get(&cx.config.me) else { return };
    let is_absent = |node: &NodeId| {
        !(cx.peers.has_been_seen(*node)
            || cx.is_quorate() && cx.state.view.members.contains_key(node))
    };
    let absent: Vec<NodeId> =
        cx.state.roster.range(..own.id).map(|(node, _)| *node).filter(is_absent).collect();
    for to in absent {
        let mut status = Box::new(health.own_status().clone());
        status.introduction = Some(own.clone());
        cx.outputs.push(Output::Peer {
            to,
            message: Message::ReplicaStatus { status, wants_reply: false },
        });
    }
}
