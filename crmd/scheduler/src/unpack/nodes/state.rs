//! Derives a node's state from the status section.

use rota_cib::Text;
use rota_cib::status::NodeState;
use rota_cib::value::lenient_integer;

use crate::model::{GuestSession, HealthStrategy, Node, NodeType, Properties};
use crate::nvset_resolver::{NvSetResolver, boolean};
use crate::score;
use crate::score::INF;

pub(super) fn is_attribute_true(node: &Node, name: &str) -> bool {
    node.attributes.get(name).is_some_and(|value| boolean(value) == Some(true))
}

/// Parses a membership attribute that is a boolean or a timestamp. Zero means down.
pub(super) fn parse_up_since(text: Option<&Text>, up_keyword: &str) -> Option<i64> {
    let text = text?;
    if text.eq_ignore_ascii_case(up_keyword) {
        return Some(1);
    }
    match boolean(text) {
        Some(true) => Some(1),
        Some(false) => Some(0),
        None => Some(lenient_integer(text).unwrap_or(0).max(0)),
    }
}

/// Sets a node's state and health.
pub(super) fn unpack_state(
    node: &mut Node,
    state: Option<&NodeState>,
    opts: &Properties,
    values: &NvSetResolver<'_>,
) {
    if state.is_some() {
        node.standby = is_attribute_true(node, "standby");
        node.maintenance = is_attribute_true(node, "maintenance");
    }
    if let Some(value) = node.attributes.get("resource-discovery-enabled") {
        node.discovery_enabled = boolean(value).unwrap_or(true) || !node.is_remote();
    }
    if node.kind == NodeType::Ping {
        return;
    }
    if let Some(state) = state {
        node.unseen = false;
        node.is_native_remote = node.is_remote() && state.is_enrolled_remote();
        if node.is_native_remote_host() {
            node.status.unclean = false;
            unpack_member_state(node, state, opts, values);
        } else if node.is_remote() {
            if node.is_native_remote {
                unpack_guest_session(node, state);
            }
            node.status.unclean = false;
            let other =
                |name: &str| state.other.iter().find(|(n, _)| n == name).map(|(_, v)| v.as_str());
            node.remote_was_fenced = other("node_fenced")
                .is_some_and(|v| boolean(v).unwrap_or(lenient_integer(v).unwrap_or(0) > 0));
            if node
                .transient_attributes
                .get("shutdown")
                .is_some_and(|v| lenient_integer(v).unwrap_or(0) != 0)
            {
                node.status.shutdown = true;
            }
        } else {
            node.status.unclean = false;
            unpack_member_state(node, state, opts, values);
        }
    }
    node.is_maintenance_configured = node.maintenance;
    node.maintenance |= node.is_fencing_withheld();
    compute_health(node, opts);
}

fn unpack_guest_session(node: &mut Node, state: &NodeState) {
    if state.crmd.as_deref() == Some("online") {
        node.session = GuestSession::Open;
        node.pending = state.join.as_deref() == Some("pending");
    } else if state.is_expected_up() && state.history.is_empty() {
        node.session = GuestSession::Unknown;
    }
}

pub(super) fn unpack_member_state(
    node: &mut Node,
    state: &NodeState,
    opts: &Properties,
    values: &NvSetResolver<'_>,
) {
    let member_since = parse_up_since(state.in_ccm.as_ref(), "true");
    let peer_since = parse_up_since(state.crmd.as_ref(), "online").unwrap_or(0);
    let joined = state.join.as_deref() == Some("member");
    let expected_up = state.expected.as_deref() == Some("member");
    node.expected_up = expected_up;
    if let Some(value) = node.transient_attributes.get("shutdown") {
        let at = lenient_integer(value).unwrap_or(0);
        node.status.shutdown = at != 0;
        node.shutdown_at = (at > 0).then_some(at);
    }
    let in_cluster = member_since.unwrap_or(0) > 0;
    if !opts.fencing_enabled {
        if in_cluster && peer_since > 0 {
            // Pacemaker treats a node that has not joined as offline. Its resources may still run, so Rota neither
            // starts anything there nor recovers from it.
            node.status.online = true;
            node.pending = !joined;
        } else if in_cluster && !node.status.shutdown && expected_up {
            node.status.mark_unclean("peer is unexpectedly down");
        }
        return;
    }
    node.status.online = if node.status.shutdown { peer_since > 0 } else { in_cluster };
    let reason = fence_reason(node, state, member_since, peer_since);
    // A joined node without a running daemon is also pending.
    let ready = joined && peer_since > 0;
    if reason.is_none() && (in_cluster || peer_since > 0) && !ready && !node.status.shutdown {
        if opts.node_pending_timeout_s > 0
            && peer_since <= 0
            && let Some(since) = member_since.filter(|at| *at > 1)
        {
            let until = since.saturating_add(opts.node_pending_timeout_s);
            if values.now >= until {
                return node
                    .status
                    .mark_unclean("peer pending timed out on joining the process group");
            }
            values.recheck_at(until);
        }
        node.pending = true;
        node.status.online = true;
    }
    if let Some(reason) = reason {
        node.status.mark_unclean(reason);
        node.status.fence_trigger =
            has_terminate_attribute(node).then_some(crate::FenceTrigger::Attribute);
    }
}

fn has_terminate_attribute(node: &Node) -> bool {
    node.attributes.get("terminate").is_some_and(|value| {
        boolean(value).unwrap_or_else(|| lenient_integer(value).unwrap_or(0) > 0)
    })
}

/// Why a member must be fenced, if it must. `member_since` and `peer_since` are the times since which the node and its daemon are
/// up.
fn fence_reason(
    node: &Node,
    state: &NodeState,
    member_since: Option<i64>,
    peer_since: i64,
) -> Option<&'static str> {
    let in_cluster = member_since.unwrap_or(0) > 0;
    if node.status.shutdown {
        None
    } else if member_since.is_none() {
        Some("peer has not been seen by the cluster")
    } else if matches!(state.join.as_deref(), Some("nack" | "banned")) {
        Some("peer failed Pacemaker membership criteria")
    } else if has_terminate_attribute(node)
        && (in_cluster || peer_since > 0 || state.join.as_deref().is_some_and(|j| j != "down"))
    {
        Some("fencing was requested")
    } else if node.expected_up && !in_cluster {
        Some("peer is no longer part of the cluster")
    } else if node.expected_up && peer_since <= 0 {
        Some("peer process is no longer available")
    } else {
        None
    }
}

/// Sums the scores of a node's `#health` attributes according to `node-health-strategy`.
pub(super) fn compute_health(node: &mut Node, opts: &Properties) {
    if opts.health == HealthStrategy::None {
        return;
    }
    let colour = |value: &str| match value {
        "green" => match opts.health {
            HealthStrategy::Progressive | HealthStrategy::Custom => opts.health_green,
            _ => 0,
        },
        "yellow" => match opts.health {
            HealthStrategy::OnlyGreen => -INF,
            HealthStrategy::Progressive | HealthStrategy::Custom => opts.health_yellow,
            _ => 0,
        },
        "red" => match opts.health {
            HealthStrategy::OnlyGreen | HealthStrategy::MigrateOnRed => -INF,
            HealthStrategy::Progressive | HealthStrategy::Custom => opts.health_red,
            HealthStrategy::None => 0,
        },
        number => score::parse(number).unwrap_or(0),
    };
    let base = if opts.health == HealthStrategy::Progressive { opts.health_base } else { 0 };
    node.health_score = node
        .attributes
        .iter()
        .filter(|(name, _)| name.starts_with("#health"))
        .map(|(_, value)| colour(value))
        .fold(base, score::sum);
}
