//! This node's part in a rolling upgrade: announcing its feature level, mixed-release clusters, and finalizing.

use std::time::Duration;

use rota_cib::change::NewValue;
use rota_ids::strip_instance_suffix;
use rota_policy::definitions::current_rejections;
use rota_replica::LogStore;

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::{Output, RequestId};
use crate::protocol::entry::Entry;
use crate::protocol::extension::ExtendedEntry;
use crate::protocol::level::{ATTRIBUTE, AUTOMATIC_MAX, LEADER_VALIDATION};
use crate::protocol::message::Message;
use crate::replica_health::ReplicaHealth;
use crate::request_error::{FinalizeError, RequestError};
use crate::retries::Retry;

/// How long a request to finalize an upgrade may wait, so that it does not outlive the command that made it.
const FINALIZE_TIMEOUT: Duration = Duration::from_secs(10);

/// The feature level that this node has yet to announce in the Raft log.
pub(crate) fn unannounced_level(
    cx: &Context<impl LogStore>,
    health: &ReplicaHealth,
) -> Option<u32> {
    let level = health.own_status().level.min(AUTOMATIC_MAX);
    let is_needed =
        cx.state.reached < LEADER_VALIDATION && !cx.state.is_unversioned() && cx.is_member();
    (is_needed && cx.state.announced_level(&cx.config.name) != level).then_some(level)
}

pub(crate) fn announce_level(cx: &mut Context<impl LogStore>, health: &ReplicaHealth) {
    if let Some(level) = unannounced_level(cx, health)
        && cx.claim_retry(Retry::AnnounceLevel)
    {
        let value = NewValue::Set(level.to_string().into());
        cx.propose(Entry::Private { node: cx.config.name.clone(), name: ATTRIBUTE.into(), value });
    }
}

/// Checks that the cluster's feature level can be raised to `level` now.
pub(crate) fn check_finalize(
    level: u32,
    cx: &Context<impl LogStore>,
    health: &ReplicaHealth,
) -> Result<(), RequestError> {
    if cx.state.reached >= level {
        return Ok(());
    }
    if !cx.is_quorate() {
        return Err(FinalizeError::NoQuorum.into());
    }
    let (statuses, own_digest) = (health.statuses(cx), health.own_status().digest);
    // If a node is missing or diverged, report that node instead of a missing state comparison.
    let has_other_cause =
        statuses.len() < cx.state.roster.len() || statuses.values().any(|it| it.diverged);
    for node in cx.state.roster.values() {
        let error = match statuses.get(&node.id).filter(|status| status.level >= level) {
            _ if !cx.state.view.members.contains_key(&node.id) => FinalizeError::Offline,
            None => FinalizeError::OlderRelease,
            Some(status) if status.diverged => FinalizeError::Diverged,
            Some(status)
                if has_other_cause || own_digest.is_some() && status.digest == own_digest =>
            {
                continue;
            }
            Some(_) => FinalizeError::NotCompared,
        };
        return Err(error(node.name.clone()).into());
    }
    check_no_rejected_parameters(cx)
}

/// Only feature level 33 keeps an instance running whose configured parameters its agent has rejected.
fn check_no_rejected_parameters(cx: &Context<impl LogStore>) -> Result<(), RequestError> {
    let Some(table) = cx.state.instance_table() else { return Ok(()) };
    let validations = table.validations(|node| Some(cx.state.name_of(node)?.0.clone()));
    match current_rejections(&cx.state.cib, cx.now.wall, &cx.zone, validations).into_keys().next() {
        Some((instance, _)) => {
            Err(FinalizeError::RejectedParameters(strip_instance_suffix(&instance).into()).into())
        }
        None => Ok(()),
    }
}

pub(crate) fn finalize_upgrade(
    request: RequestId,
    user: Option<rota_ids::Text>,
    cx: &mut Context<impl LogStore>,
    health: &ReplicaHealth,
) {
    let level = health.own_status().level;
    match check_finalize(level, cx, health) {
        Err(error) => cx.refuse(request, error),
        Ok(()) if cx.state.reached >= level => cx.reply_done(request),
        Ok(()) => {
            // Every node supports the new level, and so can read the user's name.
            let entry = ExtendedEntry::requested_by(Entry::Finalize { level }, user);
            cx.propose_for(ProposalPurpose::Client(request), entry);
        }
    }
}

/// Rewrites or withdraws the proposals that the cluster's feature level does not allow.
pub(crate) fn fit_proposals_to_level(cx: &mut Context<impl LogStore>, health: &ReplicaHealth) {
    if cx.state.reached >= health.own_status().level {
        return;
    }
    let is_finalize = |entry: &Entry| matches!(entry, Entry::Finalize { .. });
    for request in cx
        .proposals
        .withdraw_requests(|it, at| is_finalize(it) && cx.now.moment.since(at) >= FINALIZE_TIMEOUT)
    {
        cx.refuse(request, RequestError::FinalizeTimedOut);
    }
    if cx.state.is_unversioned() {
        let is_too_new = |entry: &Entry| !entry.is_unversioned() && !is_finalize(entry);
        for request in cx.proposals.replace(is_too_new, |it| cx.state.unversioned_equivalent(it)) {
            cx.refuse(request, RequestError::NotFinalized);
        }
    }
}

/// Rewrites or drops the outgoing messages that a peer of release bbe5289 cannot decode.
pub(crate) fn fit_messages_to_level(
    outputs: &mut Vec<Output>,
    cx: &Context<impl LogStore>,
    health: &ReplicaHealth,
) {
    if !cx.state.is_unversioned() {
        return;
    }
    outputs.retain_mut(|output| {
        let Output::Peer { to, message } = output else { return true };
        if let Message::Ask(bytes) = message {
            *message = Message::Propose(std::mem::take(bytes));
        }
        let is_informational = matches!(message, Message::Doings(_) | Message::Planned(_));
        !is_informational || health.peer_status(*to, cx).is_some()
    });
}
