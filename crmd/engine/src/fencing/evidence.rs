//! Asks the fence devices of a suspect node whether it has lost power.
//!
//! [`super::readings`] decides whose "off" counts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_fencing::{AttemptId, Device, Reply};
use rota_types::{Moment, NodeId, NodeName};

use super::devices::DeviceRunner;
use super::power_status::{PowerStatus, Replies, combine_replies, pause_after};
use super::readings::is_off_credible;
use super::rejected_logins::recorded_rejection;
use super::two_node::TwoNode;
use crate::context::Context;
use crate::state::ClusterState;

/// How many nodes are queried at once, so that a network failure does not start a fence agent for every remote node.
const CONCURRENT_NODES_MAX: usize = 8;

/// How long a node is not queried again because of a new suspicion. It bounds the load from a flapping link.
const SUSPICION_PAUSE: Duration = Duration::from_secs(5);

/// When a suspect's first "on" is checked once more. A BMC can take a second to notice that its host has lost power.
const RECHECK_DELAY: Duration = Duration::from_secs(1);

/// The queries of this node, and their results.
pub(super) struct PowerEvidence {
    queries: BTreeMap<NodeId, Query>,
    /// When each node may be queried again.
    paused_until: BTreeMap<NodeId, Moment>,
    /// The current suspects that were reported as on, and when they are checked again, unless that has happened.
    rechecks: BTreeMap<NodeId, Option<Moment>>,
    /// The current suspects that their devices have reported as off.
    powered_off: BTreeSet<NodeId>,
    next_attempt: u64,
}

struct Query {
    /// Whether the suspect was reachable again. The query runs on, because a cancelled one can leave a session open on
    /// the BMC.
    is_obsolete: bool,
    target: NodeName,
    devices: Vec<Device>,
    replies: Replies,
}

impl PowerEvidence {
    pub fn new(cx: &Context) -> Self {
        Self {
            queries: BTreeMap::new(),
            paused_until: BTreeMap::new(),
            rechecks: BTreeMap::new(),
            powered_off: BTreeSet::new(),
            next_attempt: (1 << 59) | (u64::from(cx.config.incarnation.start.0) << 32),
        }
    }

    pub const fn powered_off(&self) -> &BTreeSet<NodeId> {
        &self.powered_off
    }

    /// Queries the devices of these suspects as often as the rate limit allows.
    pub fn query_suspects(
        &mut self,
        suspects: &BTreeSet<NodeId>,
        cx: &mut Context,
        runner: &mut DeviceRunner,
        two_node: &TwoNode,
    ) {
        let now = cx.now.moment;
        self.powered_off.retain(|node| suspects.contains(node));
        self.paused_until.retain(|_, until| now < *until);
        self.rechecks.retain(|node, _| suspects.contains(node));
        for (node, at) in &mut self.rechecks {
            if at.take_if(|at| *at <= now).is_some() {
                self.paused_until.remove(node);
            }
        }
        for (_, query) in self.queries.iter_mut().filter(|(node, _)| !suspects.contains(node)) {
            query.is_obsolete = true;
        }
        // Fencing needs the BMC's sessions.
        let is_lost = |node: &NodeId| cx.state.is_lost(*node) || cx.peers.is_lost(*node);
        let preempted =
            self.queries.keys().filter(|node| is_lost(node) && !suspects.contains(node));
        let preempted: Vec<NodeId> = preempted.copied().collect();
        for query in preempted.iter().filter_map(|node| self.queries.remove(node)) {
            let running = query.replies.iter().filter(|(_, (_, reply))| reply.is_none());
            running.for_each(|(attempt, _)| runner.cancel(cx.config.me, *attempt, cx));
        }
        for &node in suspects {
            let target =
                cx.state.name_of(node).filter(|it| cx.state.has_power_reading(it)).cloned();
            if let Some(target) =
                target.filter(|_| self.may_query(node) && !self.paused_until.contains_key(&node))
            {
                self.paused_until.insert(node, now + SUSPICION_PAUSE);
                let devices = power_devices(&target, two_node, cx);
                self.start(
                    node,
                    Query { is_obsolete: false, target, devices, replies: Replies::new() },
                    cx,
                    runner,
                );
            }
        }
    }

    /// Records a fence device's reply, if it belongs to a running query.
    pub fn device_replied(&mut self, attempt: AttemptId, reply: &Reply, cx: &Context) {
        let Some((&node, query)) =
            self.queries.iter_mut().find(|(_, it)| it.replies.contains_key(&attempt))
        else {
            return;
        };
        let Some((id, slot)) = query.replies.get_mut(&attempt) else { return };
        let Some(device) = query.devices.iter().find(|it| it.id == *id) else { return };
        let is_credible = *reply != Reply::Off || is_off_credible(device, &query.target, cx);
        *slot = Some(if is_credible { reply.clone() } else { Reply::On });
        let until = self.paused_until.entry(node).or_default();
        *until = (*until).max(cx.now.moment + pause_after(reply));
        if !query.is_obsolete {
            if combine_replies(&query.target, &query.replies, cx) == Some(PowerStatus::Off) {
                self.powered_off.insert(node);
                // The node's next boot may fail at once.
                self.paused_until.remove(&node);
            } else if query.replies.values().all(|(_, reply)| *reply == Some(Reply::On)) {
                self.rechecks.entry(node).or_insert(Some(cx.now.moment + RECHECK_DELAY));
            }
        }
        if query.replies.values().all(|(_, reply)| reply.is_some()) {
            self.queries.remove(&node);
        }
    }

    fn may_query(&self, node: NodeId) -> bool {
        self.queries.len() < CONCURRENT_NODES_MAX
            && !self.queries.contains_key(&node)
            && !self.powered_off.contains(&node)
    }

    fn start(
        &mut self,
        node: NodeId,
        mut query: Query,
        cx: &mut Context,
        runner: &mut DeviceRunner,
    ) {
        let is_first = !self.rechecks.contains_key(&node);
        let suspect_since = cx.peers.suspicion_of(node).filter(|_| is_first).map(|it| it.0);
        for device in &query.devices {
            let Some(plug) = device.targets.plug(&query.target) else { continue };
            let attempt = AttemptId(self.next_attempt);
            self.next_attempt += 1;
            query.replies.insert(attempt, (device.id.clone(), None));
            runner.query_power(attempt, device.clone(), (query.target.clone(), plug), cx);
            if let Some(since) = suspect_since {
                runner.readings.backdate(attempt, since);
            }
        }
        if !query.replies.is_empty() {
            self.queries.insert(node, query);
        }
    }
}

fn accepts_login(device: &Device, state: &ClusterState) -> bool {
    recorded_rejection(&state.cib, &device.id).is_none()
}

fn switches_power_of(device: &Device, target: &NodeName) -> bool {
    device.reports_power_state() && !device.unfences && device.targets.plug(target).is_some()
}

/// The devices to ask about a suspect; none if no reply could count.
fn power_devices(target: &NodeName, two_node: &TwoNode, cx: &Context) -> Vec<Device> {
    let mut devices = two_node.trusted_devices(target, cx);
    devices.retain(|it| switches_power_of(it, target));
    let is_useful = devices.iter().any(|it| is_off_credible(it, target, cx))
        && devices.iter().all(|it| accepts_login(it, &cx.state));
    if is_useful { devices } else { Vec::new() }
}
