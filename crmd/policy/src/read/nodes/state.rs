//! Derives a node's state from the status section.

use rota_cib::Text;
use rota_cib::status::NodeState;
use rota_cib::value::lenient_integer;

use crate::model::{Health, Node, NodeSort, Properties};
use crate::score;
use crate::score::INF;
use crate::values::{Values, boolean};

pub(super) fn truth(node: &Node, name: &str) -> bool {
    node.attributes.get(name).is_some_and(|value| boolean(value) == Some(true))
}

/// Parses a membership attribute that is a boolean or a timestamp. Zero means down.
pub(super) fn since(text: Option<&Text>, yes: &str) -> Option<i64> {
    let text = text?;
    if text.eq_ignore_ascii_case(yes) {
        return Some(1);
    }
    match boolean(text) {
        Some(true) => Some(1),
        Some(false) => Some(0),
        None => Some(lenient_integer(text).unwrap_or(0).max(0)),
    }
}

/// Sets a node's state and health.
pub(super) fn settle(
    node: &mut Node,
    state: Option<&NodeState>,
    opts: &Properties,
    values: &Values<'_>,
) {
    if state.is_some() {
        node.standby = truth(node, "standby");
        node.maintenance = truth(node, "maintenance");
    }
    if let Some(value) = node.attributes.get("resource-discovery-enabled") {
        node.discovery = boolean(value).unwrap_or(true) || !node.is_remote();
    }
    if node.sort == NodeSort::Ping {
        return;
    }
    if let Some(state) = state {
        node.unseen = false;
        node.is_enrolled = node.is_remote() && state.is_enrolled_remote();
        if node.connects_itself() {
            node.found.unclean = false;
            member_state(node, state, opts, values);
            node.maintenance |= node.pending;
        } else if node.is_remote() {
            node.found.unclean = false;
            let other =
                |name: &str| state.other.iter().find(|(n, _)| n == name).map(|(_, v)| v.as_str());
            node.remote_was_fenced = other("node_fenced")
                .is_some_and(|v| boolean(v).unwrap_or(lenient_integer(v).unwrap_or(0) > 0));
            if node.transient.get("shutdown").is_some_and(|v| lenient_integer(v).unwrap_or(0) != 0)
            {
                node.found.shutdown = true;
            }
        } else {
            node.found.unclean = false;
            member_state(node, state, opts, values);
        }
    }
    health(node, opts);
}

pub(super) fn member_state(
    node: &mut Node,
    state: &NodeState,
    opts: &Properties,
    values: &Values<'_>,
) {
    let member = since(state.in_ccm.as_ref(), "true");
    let peer = since(state.crmd.as_ref(), "online").unwrap_or(0);
    let joined = state.join.as_deref() == Some("member");
    let expected_up = state.expected.as_deref() == Some("member");
    node.expected_up = expected_up;
    if let Some(value) = node.transient.get("shutdown") {
        let at = lenient_integer(value).unwrap_or(0);
        node.found.shutdown = at != 0;
        node.shutdown_at = (at > 0).then_some(at);
    }
    let in_cluster = member.unwrap_or(0) > 0;
    if !opts.fencing {
        if in_cluster && peer > 0 {
            // Pacemaker treats a node that has not joined as offline. Its resources may still run, so Rota neither
            // starts anything there nor recovers from it.
            node.found.online = true;
            node.pending = !joined;
        } else if in_cluster && !node.found.shutdown && expected_up {
            node.found.condemn("peer is unexpectedly down");
        }
        return;
    }
    node.found.online = if node.found.shutdown { peer > 0 } else { in_cluster };
    let complaint = complaint(node, state, member, peer);
    // A joined node without a running daemon is also pending.
    let ready = joined && peer > 0;
    if complaint.is_none() && (in_cluster || peer > 0) && !ready && !node.found.shutdown {
        if opts.node_pending_timeout_s > 0
            && peer <= 0
            && let Some(since) = member.filter(|at| *at > 1)
        {
            let until = since.saturating_add(opts.node_pending_timeout_s);
            if values.now >= until {
                return node.found.condemn("peer pending timed out on joining the process group");
            }
            values.wake_at(until);
        }
        node.pending = true;
        node.found.online = true;
    }
    if let Some(complaint) = complaint {
        node.found.condemn(complaint);
    }
}

/// Why a member must be fenced, if it must. `member` and `peer` are the times since which the node and its daemon are
/// up.
fn complaint(
    node: &Node,
    state: &NodeState,
    member: Option<i64>,
    peer: i64,
) -> Option<&'static str> {
    let terminate = node.attributes.get("terminate").is_some_and(|value| {
        boolean(value).unwrap_or_else(|| lenient_integer(value).unwrap_or(0) > 0)
    });
    let in_cluster = member.unwrap_or(0) > 0;
    if node.found.shutdown {
        None
    } else if member.is_none() {
        Some("peer has not been seen by the cluster")
    } else if matches!(state.join.as_deref(), Some("nack" | "banned")) {
        Some("peer failed Pacemaker membership criteria")
    } else if terminate
        && (in_cluster || peer > 0 || state.join.as_deref().is_some_and(|j| j != "down"))
    {
        Some("fencing was requested")
    } else if node.expected_up && !in_cluster {
        Some("peer is no longer part of the cluster")
    } else if node.expected_up && peer <= 0 {
        Some("peer process is no longer available")
    } else {
        None
    }
}

/// Adds up the colours of the health attributes.
pub(super) fn health(node: &mut Node, opts: &Properties) {
    if opts.health == Health::None {
        return;
    }
    let colour = |value: &str| match value {
        "green" => match opts.health {
            Health::Progressive | Health::Custom => opts.health_green,
            _ => 0,
        },
        "yellow" => match opts.health {
            Health::OnlyGreen => -INF,
            Health::Progressive | Health::Custom => opts.health_yellow,
            _ => 0,
        },
        "red" => match opts.health {
            Health::OnlyGreen | Health::MigrateOnRed => -INF,
            Health::Progressive | Health::Custom => opts.health_red,
            Health::None => 0,
        },
        number => score::parse(number).unwrap_or(0),
    };
    let base = if opts.health == Health::Progressive { opts.health_base } else { 0 };
    node.health = node
        .attributes
        .iter()
        .filter(|(name, _)| name.starts_with("#health"))
        .map(|(_, value)| colour(value))
        .fold(base, score::sum);
}
