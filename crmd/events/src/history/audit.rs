//! Describes administrative actions other than configuration changes, with the user who requested them.

use rota_cib::change::{Change, OperationFilter, TicketAction};
use rota_cib::date::format_iso8601;
use rota_engine::api_token::ApiTokenChange;
use rota_engine::entry::Entry;
use rota_engine::remotes::RemoteEvent;
use rota_engine::rolling::RollingUpdate;
use rota_engine::state::ClusterState;
use rota_types::{NodeId, Text};

use super::HistoryEvent;
use crate::watcher::{AppliedEntry, AttributeUpdate};

/// The user who requested an entry.
pub(super) fn requester(applied: &AppliedEntry) -> Option<&Text> {
    match &applied.proposal.entry {
        Entry::ApiToken(_, user) | Entry::Rolling(_, user) => Some(user),
        _ => applied.proposal.requested_by.as_ref(),
    }
}

/// The record of a command that has begun or ended.
pub(super) fn command_event(applied: &AppliedEntry, state: &ClusterState) -> Option<HistoryEvent> {
    let (Entry::Command(command), true) = (&applied.proposal.entry, applied.is_done) else {
        return None;
    };
    Some(HistoryEvent::command(state.name_of(applied.proposal.id.node)?.clone(), command))
}

/// The audit record of an entry that took effect.
pub(super) fn audit_event(applied: &AppliedEntry, state: &ClusterState) -> Option<HistoryEvent> {
    let user = requester(applied).filter(|_| applied.is_done)?;
    let action = match &applied.proposal.entry {
        Entry::ApiToken(change, _) => Some(describe_token_change(change)),
        Entry::Rolling(update, _) => describe_rolling_update(update),
        _ => describe_entry(&applied.proposal.entry, state)
            .or_else(|| applied.attributes.iter().find_map(|it| describe_attribute(it, user))),
    };
    Some(HistoryEvent::Administered { words: format!("{user} {}", action?).into() })
}

fn describe_rolling_update(update: &RollingUpdate) -> Option<String> {
    Some(match update {
        RollingUpdate::Claim(runner) => {
            format!("runs a rolling maintenance in process {} on {}", runner.pid, runner.node)
        }
        RollingUpdate::End(runner, result) => {
            format!("ran a rolling maintenance, which {}", result.describe(&runner.node))
        }
        RollingUpdate::Abort(_) => "aborted the rolling maintenance".to_owned(),
        RollingUpdate::Renew(..) => return None,
    })
}

fn describe_token_change(change: &ApiTokenChange) -> String {
    match change {
        ApiTokenChange::Create(token) => format!(
            "created the {}API token {} for {}, valid until {}",
            if token.read_only { "read-only " } else { "" },
            token.name,
            token.user,
            format_iso8601(token.expires.0).unwrap_or_default()
        ),
        ApiTokenChange::Revoke(name) => format!("revoked the API token {name}"),
    }
}

fn describe_entry(entry: &Entry, state: &ClusterState) -> Option<String> {
    Some(match entry {
        Entry::Change(change) => describe_change(change, state)?,
        Entry::TokenCreated { .. } => "created a join token".to_owned(),
        Entry::Remote(events) => match events.first()? {
            RemoteEvent::TokenCreated { node, .. } => {
                format!("created a join token for {}", state.name_of(*node)?)
            }
            _ => return None,
        },
        Entry::FencingCancelled { target, .. } => format!("cancelled the fencing of {target}"),
        Entry::Verdict(verdict) => format!("confirmed the fencing of {}", verdict.target),
        Entry::DetectionTime(_) => "changed the cluster timing".to_owned(),
        Entry::SettingChanged(setting) => {
            format!(
                "changed a setting: {}",
                HistoryEvent::SettingChanged { common: setting.clone() }
            )
        }
        _ => return None,
    })
}

fn describe_change(change: &Change, state: &ClusterState) -> Option<String> {
    let name = |id: &Text| {
        let known = id.parse().ok().and_then(|id| state.name_of(NodeId(id)));
        known.map_or_else(|| id.to_string(), ToString::to_string)
    };
    Some(match change {
        Change::ForgetOperations { resource, node, filter } => {
            let verb = if *filter == OperationFilter::All { "refreshed" } else { "cleaned up" };
            format!("{verb} {resource} on {}", node.as_ref().map_or("all nodes".to_owned(), name))
        }
        Change::Ticket { id, action } => describe_ticket_action(id, action),
        Change::ClearTransient { node, .. } | Change::NodeGone { node } => {
            format!("cleared the status of {}", name(node))
        }
        Change::NodeState(update) => format!("changed the status of {}", name(&update.id)),
        Change::RecordOperation(it) => {
            format!("injected a result for {} on {}", it.resource.id, name(&it.node))
        }
        Change::Leader { .. } => "changed the DC or the quorum in the CIB".to_owned(),
        // These are recorded as changes of the configuration or of attributes.
        Change::Configure(_)
        | Change::ReplaceConfig(_)
        | Change::RaiseAdminEpoch(_)
        | Change::SetAttribute(_) => return None,
    })
}

pub(super) fn describe_ticket_action(id: &Text, action: &TicketAction) -> String {
    match action {
        TicketAction::Grant => format!("granted ticket {id}"),
        TicketAction::Revoke => format!("revoked ticket {id}"),
        TicketAction::Standby(true) => format!("put ticket {id} in standby"),
        TicketAction::Standby(false) => format!("activated ticket {id}"),
        TicketAction::Attribute(attribute, _) => format!("changed {attribute} of ticket {id}"),
        TicketAction::Forget => format!("deleted the state of ticket {id}"),
    }
}

fn describe_attribute(update: &AttributeUpdate, user: &str) -> Option<String> {
    let AttributeUpdate { node, name, value, .. } = update;
    let controls_node = matches!(name.as_str(), "standby" | "maintenance" | "terminate");
    match value {
        Some(value) if name == "shutdown" && value != "0" => {
            Some(format!("requested the shutdown of {node}"))
        }
        // Agents run as root, and write their own attributes all the time.
        _ if user == "root" && !controls_node => None,
        _ => Some(format!("changed the attribute {name} of {node}")),
    }
}
