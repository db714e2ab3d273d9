//! Merges the histories of two nodes without fencing that have both continued alone, by [`History::meets`].

use rota_membership::survival::{History, Merge};
use rota_types::NodeId;

use super::old_image::HistoryCheck;
use crate::context::Context;
use crate::event::Output;
use crate::replica_health::ReplicaHealth;

/// Begins a recovery generation after this one. The two nodes use alternate numbers.
pub(super) fn begin_generation(peer: NodeId, after: u64, cx: &mut Context) {
    let is_odd = cx.config.me < peer;
    cx.replica.enter_generation(after + 1 + u64::from((after % 2 == 1) == is_odd));
}

/// Tells the peer about this node's history, and decides between the two if the peer's generation is later.
///
/// With fencing, only an administrator's confirmation or [`HistoryCheck`] begins a generation, so the later one prevails.
pub(super) fn advance(
    can_lead: bool,
    check: &mut HistoryCheck,
    cx: &mut Context,
    health: &mut ReplicaHealth,
) {
    let (is_sole_voter, version) = (cx.replica.is_sole_voter(), cx.state.cib.header.version);
    let has_peer = is_sole_voter && cx.state.roster.len() > 1;
    let mut own = History {
        generation: cx.replica.generation(),
        alone: has_peer.then_some((version.admin_epoch, version.epoch, can_lead)),
        ..History::default()
    };
    check.advance(&mut own, cx, health);
    if health.own_status().history != own {
        health.update_status(|status| status.history = own);
    }
    if !has_peer || cx.is_fencing_enabled() {
        return cx.replica.ignore_later_generations(false);
    }
    let merge = cx.peers.reachable_peers().find_map(|peer| {
        let theirs = health.peer_status(peer, cx)?.history;
        Some((peer, theirs.generation, own.meets(theirs, cx.config.me < peer)?))
    });
    cx.replica.ignore_later_generations(!matches!(merge, Some((.., Merge::GiveWay))));
    if let Some((peer, generation, Merge::Prevail)) = merge {
        begin_generation(peer, generation, cx);
        let notice = "both nodes have continued alone without fencing; this node's history is kept";
        cx.outputs.push(Output::LogNotice(notice.into()));
    }
}
