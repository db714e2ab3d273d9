//! Reports the results of fencing: in the Raft log, or only to clients if the fencing has cost the quorum.

use rota_fencing::{DeviceId, DeviceProof, FenceCause, HistoryEntry, Proof};
use rota_types::NodeName;

use super::configured;
use super::devices::configured_devices;
use crate::context::Context;
use crate::protocol::entry::Entry;
use crate::replica_health::ReplicaHealth;

/// Proposes an entry for the fencing history, with its cause if that is known.
pub(super) fn propose_result(result: HistoryEntry, cause: Option<FenceCause>, cx: &mut Context) {
    match cause {
        Some(cause) => cx.propose(Entry::FencingResult(Box::new(result), cause)),
        None => cx.propose(Entry::FencingNote(result)),
    }
}

/// Whether nothing can be committed until a node returns. One of two voters continues alone instead.
pub(super) fn lacks_majority(cx: &Context) -> bool {
    let members = cx.replica.members();
    members.voters.len() > 2
        && !members.is_quorum(|node| node == cx.config.me || cx.peers.sends_heartbeats(node))
}

/// The proof that a pending manual request has powered off its target, if no majority is left to commit that.
pub(crate) fn uncommitted_proof(
    target: &NodeName,
    cx: &Context,
    health: &ReplicaHealth,
) -> Option<Proof> {
    let boot = cx.state.fence_request(target).filter(|it| it.goal.needs_off())?.incarnation?.boot;
    let node = cx.state.node_named(target)?.id;
    let is_alive = node == cx.config.me
        || cx.peers.heartbeat_incarnation(node).is_some_and(|it| it.boot == boot);
    if is_alive || !lacks_majority(cx) {
        return None;
    }
    let reported = health.statuses(cx).into_values().flat_map(|status| status.power_offs);
    let proofs: Vec<DeviceProof> = reported
        .filter_map(|(name, it, proof)| (name == *target && it.boot == boot).then_some(proof))
        .collect();
    let levels = configured::topology(&cx.state).levels_of(target);
    let levels =
        levels.unwrap_or_else(|| proofs.iter().map(|it| vec![it.device.clone()]).collect());
    let configured = configured_devices(cx);
    let switches_power =
        |id: &&DeviceId| !configured.iter().any(|it| it.id == **id && it.is_auxiliary());
    let proof_of = |id: &DeviceId| proofs.iter().find(|it| it.device == *id).cloned();
    levels.iter().find_map(|level| {
        let devices: Vec<_> =
            level.iter().filter(switches_power).map(proof_of).collect::<Option<_>>()?;
        (!devices.is_empty()).then_some(Proof::PoweredOff { devices })
    })
}
