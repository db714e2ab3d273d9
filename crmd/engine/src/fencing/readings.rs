//! Decides whether a fence device's "off" may shorten the failure detection time.
//!
//! It may only if the device has reported the running node as on, and has since neither been unreachable nor reported
//! the running node as off. A BMC that restarts does both, and can interrupt its host's network meanwhile. The Raft log
//! records the "on", so that a new DC can use it at once. Monitors, device checks and status queries keep it current.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{AttemptId, Device, DeviceId, Reply};
use rota_types::{Moment, NodeId, NodeName};

use super::devices::{configured_devices, is_sending_heartbeats};
use super::wrong_target::device_fingerprint;
use crate::context::Context;
use crate::event::{MonitoredPower, ObservedPowerStatus};
use crate::protocol::entry::Entry;
use crate::protocol::observations::PowerReading;
use crate::remote::Remotes;

/// How long a status query may take before its device counts as having been unreachable. Agents retry without saying
/// so, and a late reply may come from a BMC that has just restarted.
const REPLY_TIMEOUT: Duration = Duration::from_millis(1_500);

/// How long a member must still send heartbeats after an "off" to contradict it. It may just have lost power.
const CONTRADICTION_TIME: Duration = Duration::from_secs(1);

/// Takes the place of the fingerprint of a device that has reported a running member as off. It matches no device.
const CONTRADICTED: u64 = 0;

/// The readings of this node that cannot be judged yet.
#[derive(Default)]
pub(super) struct Readings {
    /// The running status queries, each with the time at which it becomes overdue.
    queries: BTreeMap<AttemptId, (NodeName, DeviceId, Option<Moment>)>,
    /// The members that were reported as off while their heartbeats arrived, and when those count as a contradiction.
    doubts: BTreeMap<(NodeId, DeviceId), Moment>,
}

impl Readings {
    pub fn query_began(
        &mut self,
        attempt: AttemptId,
        target: NodeName,
        device: DeviceId,
        now: Moment,
    ) {
        self.queries.insert(attempt, (target, device, Some(now + REPLY_TIMEOUT)));
    }

    /// Counts a query's time from an earlier moment, so that a late start cannot hide that the device was unreachable.
    pub fn backdate(&mut self, attempt: AttemptId, since: Moment) {
        self.queries
            .entry(attempt)
            .and_modify(|(.., overdue_at)| *overdue_at = Some(since + REPLY_TIMEOUT));
    }

    pub fn query_cancelled(&mut self, attempt: AttemptId) {
        self.queries.remove(&attempt);
    }

    /// Withdraws the "on" of the devices whose reply is overdue, and records the contradicted ones.
    pub fn advance(&mut self, cx: &mut Context) {
        let now = cx.now.moment;
        for (target, device, overdue_at) in self.queries.values_mut() {
            if overdue_at.take_if(|at| *at <= now).is_some() {
                withdraw(vec![target.clone()], device, cx);
            }
        }
        self.doubts.retain(|(node, device), at| {
            let target = cx.state.name_of(*node).filter(|_| is_member_running(*node, cx)).cloned();
            let Some(target) = target else { return false };
            if *at <= now {
                let on_with = Some(CONTRADICTED);
                propose_changes(vec![PowerReading { target, device: device.clone(), on_with }], cx);
            }
            now < *at
        });
    }

    /// Records a device's reply, if it answers a status query.
    pub fn device_replied(
        &mut self,
        attempt: AttemptId,
        reply: &Reply,
        cx: &mut Context,
        remotes: &Remotes,
    ) {
        self.advance(cx);
        if let Some((target, device, _)) = self.queries.remove(&attempt) {
            self.record(&target, &device, reply, cx, remotes);
        }
    }

    /// Records the result of a fence device's start or monitor on this node.
    pub fn device_monitored(
        &mut self,
        monitored: &MonitoredPower,
        cx: &mut Context,
        remotes: &Remotes,
    ) {
        let MonitoredPower { device, target, reply, is_start } = monitored;
        match (reply, target) {
            // Resolving the devices is too slow for every monitor of thousands. A changed device is started again.
            (Reply::On, Some(target)) if !is_start && has_reported_on(target, device, cx) => {}
            (_, Some(target)) => self.record(target, device, reply, cx, remotes),
            (Reply::Works | Reply::On | Reply::Off, None) => {}
            (_, None) => withdraw(cx.state.reported_on_by(device).cloned().collect(), device, cx),
        }
    }

    fn record(
        &mut self,
        target: &NodeName,
        id: &DeviceId,
        reply: &Reply,
        cx: &mut Context,
        remotes: &Remotes,
    ) {
        let Some(node) = cx.state.node_named(target).map(|it| it.id) else { return };
        let is_running = match cx.state.remote(node) {
            Some(_) => cx.state.is_online(node) && remotes.suspects().all(|it| it != node),
            None => is_member_running(node, cx),
        };
        match reply {
            // Nothing shows whether the reply is true.
            Reply::On | Reply::Off if !is_running => {}
            Reply::On => {
                let device = configured_devices(cx).into_iter().find(|it| it.id == *id);
                propose_changes(device.iter().map(|it| reading(it, target, true)).collect(), cx);
            }
            Reply::Off => {
                withdraw(vec![target.clone()], id, cx);
                self.doubts.insert((node, id.clone()), cx.now.moment + CONTRADICTION_TIME);
            }
            _ => withdraw(vec![target.clone()], id, cx),
        }
    }
}

/// Whether an "off" from this device, as it is configured now, shows that the silent node has lost power.
pub(super) fn is_off_credible(device: &Device, target: &NodeName, cx: &Context) -> bool {
    reported_on_with(target, &device.id, cx) == Some(device_fingerprint(target, device))
}

/// Whether the device has reported the running member as off, and not as on since.
pub(super) fn is_contradicted(device: &DeviceId, target: &NodeName, cx: &Context) -> bool {
    reported_on_with(target, device, cx) == Some(CONTRADICTED)
}

/// Proposes the results of the periodic device checks that differ from the log's record.
pub(super) fn record_checks(checks: &[ObservedPowerStatus], cx: &mut Context) {
    if checks.is_empty() {
        return;
    }
    let devices = configured_devices(cx);
    let devices: BTreeMap<_, _> = devices.iter().map(|it| (&it.id, it)).collect();
    let readings = checks.iter().filter_map(|it| {
        Some(reading(devices.get(&it.device)?, &it.target, !it.controls_wrong_host))
    });
    propose_changes(readings.collect(), cx);
}

fn withdraw(mut targets: Vec<NodeName>, device: &DeviceId, cx: &mut Context) {
    targets.retain(|target| has_reported_on(target, device, cx));
    let withdrawal = |target| PowerReading { target, device: device.clone(), on_with: None };
    propose_changes(targets.into_iter().map(withdrawal).collect(), cx);
}

fn propose_changes(mut readings: Vec<PowerReading>, cx: &mut Context) {
    readings.retain(|it| reported_on_with(&it.target, &it.device, cx) != it.on_with);
    if !readings.is_empty() {
        cx.propose(Entry::PowerReadings(readings));
    }
}

fn reading(device: &Device, target: &NodeName, is_on: bool) -> PowerReading {
    let on_with = is_on.then(|| device_fingerprint(target, device));
    PowerReading { target: target.clone(), device: device.id.clone(), on_with }
}

/// The log's record, or this node's later reading. One of two nodes commits nothing while its peer is silent.
fn reported_on_with(target: &NodeName, device: &DeviceId, cx: &Context) -> Option<u64> {
    let proposed = cx.proposals.iter().flat_map(|proposal| match &proposal.entry {
        Entry::PowerReadings(readings) => readings.as_slice(),
        _ => &[],
    });
    let latest = proposed.filter(|it| it.target == *target && it.device == *device).last();
    latest.map_or_else(|| cx.state.reported_on_with(target, device), |it| it.on_with)
}

fn has_reported_on(target: &NodeName, device: &DeviceId, cx: &Context) -> bool {
    reported_on_with(target, device, cx).is_some_and(|it| it != CONTRADICTED)
}

fn is_member_running(node: NodeId, cx: &Context) -> bool {
    node == cx.config.me || is_sending_heartbeats(node, cx)
}
