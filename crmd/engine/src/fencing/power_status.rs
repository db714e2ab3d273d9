//! Asks the fence devices whether absent nodes are powered off.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_fencing::{AttemptId, DeviceId, Reply};
use rota_types::{Moment, NodeId, NodeName};

use super::configured;
use super::devices::{DeviceRunner, configured_devices};
use super::two_node::TwoNode;
use crate::context::Context;

/// How often a node's power is queried.
const QUERY_INTERVAL: Duration = Duration::from_secs(5);

/// The query interval after a device error. It is long because BMCs lock out repeated failed logins.
const QUERY_INTERVAL_AFTER_ERROR: Duration = Duration::from_secs(60);

/// What the fence devices report about a node.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum PowerStatus {
    /// All devices of one fencing level report it as off.
    Off,
    On,
    Unknown(Reply),
    NoDevice,
}

/// The devices that were asked about one node, and their replies so far.
pub(super) type Replies = BTreeMap<AttemptId, (DeviceId, Option<Reply>)>;

/// The running queries and their latest results.
pub(super) struct PowerQueries {
    nodes: BTreeMap<NodeId, NodeQuery>,
    next_attempt: u64,
}

#[derive(Default)]
struct NodeQuery {
    replies: Replies,
    next_query_at: Moment,
    status: Option<PowerStatus>,
}

impl PowerQueries {
    pub fn new(cx: &Context) -> Self {
        Self {
            nodes: BTreeMap::new(),
            next_attempt: (1 << 60) | (u64::from(cx.config.incarnation.start.0) << 32),
        }
    }

    pub fn status(&self, node: NodeId) -> Option<&PowerStatus> {
        self.nodes.get(&node)?.status.as_ref()
    }

    /// Keeps querying these nodes, and forgets all others.
    pub fn advance(
        &mut self,
        nodes: &BTreeSet<NodeId>,
        cx: &mut Context,
        devices: &mut DeviceRunner,
        two_node: &TwoNode,
    ) {
        self.nodes.retain(|node, _| nodes.contains(node));
        for node in nodes {
            let Some(name) = cx.state.name_of(*node).cloned() else { continue };
            let query = self.nodes.entry(*node).or_default();
            if !query.replies.is_empty() {
                query.conclude(&name, cx);
            } else if cx.now.moment >= query.next_query_at {
                query.next_query_at = cx.now.moment + QUERY_INTERVAL;
                for device in two_node.trusted_devices(&name, cx) {
                    let Some(plug) =
                        device.targets.plug(&name).filter(|_| device.reports_power_state())
                    else {
                        continue;
                    };
                    let attempt = AttemptId(self.next_attempt);
                    self.next_attempt += 1;
                    query.replies.insert(attempt, (device.id.clone(), None));
                    devices.query_power(attempt, device, (name.clone(), plug), cx);
                }
                if query.replies.is_empty() {
                    query.status = Some(PowerStatus::NoDevice);
                }
            }
        }
    }

    /// Records a fence device's reply, if it belongs to a running query.
    pub fn device_replied(&mut self, attempt: AttemptId, reply: &Reply, now: Moment) {
        for query in self.nodes.values_mut() {
            let Some((_, slot)) = query.replies.get_mut(&attempt) else { continue };
            *slot = Some(reply.clone());
            query.next_query_at = query.next_query_at.max(now + pause_after(reply));
        }
    }
}

impl NodeQuery {
    fn conclude(&mut self, name: &NodeName, cx: &Context) {
        if let Some(status) = combine_replies(name, &self.replies, cx) {
            self.status = Some(status);
            self.replies.clear();
        }
    }
}

/// When to query again after this reply.
pub(super) const fn pause_after(reply: &Reply) -> Duration {
    match reply {
        Reply::On | Reply::Off | Reply::Unreachable { .. } | Reply::TimedOut { .. } => {
            QUERY_INTERVAL
        }
        _ => QUERY_INTERVAL_AFTER_ERROR,
    }
}

/// A node's power status, once a whole level reports it as off or all devices have replied.
pub(super) fn combine_replies(name: &NodeName, all: &Replies, cx: &Context) -> Option<PowerStatus> {
    let replies = || all.values().filter_map(|(_, reply)| reply.as_ref());
    let configured = configured_devices(cx);
    let switches_power =
        |id: &&DeviceId| configured.iter().all(|it| it.id != **id || it.reports_power_state());
    let is_off = |id: &DeviceId| all.values().any(|it| it.0 == *id && it.1 == Some(Reply::Off));
    let is_level_off = |level: &Vec<DeviceId>| {
        level.iter().filter(switches_power).all(is_off) && level.iter().any(is_off)
    };
    let levels = configured::topology(&cx.state).levels_of(name);
    if levels.is_some_and(|levels| levels.iter().any(is_level_off)) {
        return Some(PowerStatus::Off);
    }
    // Without levels, the devices may be those of two power supplies, so all must agree.
    (replies().count() == all.len()).then(|| match replies().find(|reply| **reply != Reply::Off) {
        None => PowerStatus::Off,
        Some(Reply::On) => PowerStatus::On,
        Some(reply) => PowerStatus::Unknown(reply.clone()),
    })
}
