//! Tracks devices that control the wrong host.
//!
//! A wrong-host finding outlives the fencing job. Each further attempt would power off a healthy host, and once the
//! intended node is silent, the false confirmation could no longer be detected.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::{Moment, NodeName};

use crate::device::{Device, DeviceId};
use crate::post_fence_check::PostFenceChecks;

/// A device that is not used for a node, because it controls another host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongTargetDevice {
    /// The node that the device is configured for.
    pub target: NodeName,
    /// The device as it was configured.
    pub device: Device,
    /// For a finding from a status query: the nodes that were silent at the time, one of which the device may control.
    /// `None` if the device actually powered off another host.
    pub silent: Option<BTreeSet<NodeName>>,
}

impl WrongTargetDevice {
    /// Whether an "on" status clears the finding, as after a VM or cable was moved. It does not if a previously silent
    /// node is now in `alive_nodes`, because the device may be reporting that node.
    pub fn is_cleared_by(&self, alive_nodes: &BTreeSet<NodeName>) -> bool {
        self.silent.as_ref().is_some_and(|silent| silent.is_disjoint(alive_nodes))
    }
}

/// The devices that are suspected or known to control the wrong host, by intended target.
#[derive(Debug, Default)]
pub(crate) struct WrongTargetTracker(BTreeMap<NodeName, Vec<SuspectDevice>>);

#[derive(Debug)]
struct SuspectDevice {
    device: Device,
    /// The heartbeat checks left before the suspicion is confirmed. It is dropped if the target falls silent.
    pending_checks: Option<PostFenceChecks>,
    /// See [`WrongTargetDevice::silent`].
    silent_nodes: Option<BTreeSet<NodeName>>,
}

impl WrongTargetTracker {
    /// Records that the device powered off a host other than `target`.
    pub fn add_confirmed(&mut self, target: &NodeName, device: Device) {
        self.insert(target, SuspectDevice { device, pending_checks: None, silent_nodes: None });
    }

    /// Records a wrong-host finding made elsewhere. A finding from a status query does not replace an existing one.
    pub fn import_finding(
        &mut self,
        WrongTargetDevice { target, device, silent: silent_nodes }: WrongTargetDevice,
    ) {
        if silent_nodes.is_none() || !self.contains(&target, &device.id) {
            self.insert(&target, SuspectDevice { device, pending_checks: None, silent_nodes });
        }
    }

    /// Marks a device as suspect. It controls the wrong host if the target is alive at all remaining checks.
    pub fn add_suspected(&mut self, target: &NodeName, device: Device, checks: PostFenceChecks) {
        self.insert(
            target,
            SuspectDevice { device, pending_checks: Some(checks), silent_nodes: None },
        );
    }

    fn insert(&mut self, target: &NodeName, suspect: SuspectDevice) {
        let known = self.0.entry(target.clone()).or_default();
        known.retain(|entry| entry.device.id != suspect.device.id);
        known.push(suspect);
    }

    /// Checks the suspected devices, and returns whether any was cleared.
    pub fn check_suspects(&mut self, now: Moment, alive_nodes: &BTreeSet<NodeName>) -> bool {
        let mut is_cleared = false;
        for (target, known) in &mut self.0 {
            let is_alive = alive_nodes.contains(target);
            known.retain_mut(|entry| {
                let Some(checks) = &mut entry.pending_checks else { return true };
                if is_alive && checks.count_down(now) {
                    entry.pending_checks = None;
                }
                is_cleared |= !is_alive;
                is_alive
            });
        }
        self.0.retain(|_, known| !known.is_empty());
        is_cleared
    }

    /// When the next check is due.
    pub fn next_check_at(&self) -> Option<Moment> {
        self.0
            .values()
            .flatten()
            .filter_map(|entry| Some(entry.pending_checks?.next_check_at()))
            .min()
    }

    /// Clears a node's findings on a manual request, because the operator may have corrected the hardware.
    pub fn clear_target(&mut self, target: &NodeName) {
        self.0.remove(target);
    }

    /// Clears a wrong-host finding if the device now reports `target` as on and no formerly silent node is alive.
    pub fn clear_if_corrected(
        &mut self,
        target: &NodeName,
        device: &DeviceId,
        alive_nodes: &BTreeSet<NodeName>,
    ) {
        let corrected = |entry: &WrongTargetDevice| {
            entry.device.id == *device && entry.is_cleared_by(alive_nodes)
        };
        if let Some(known) = self.0.get_mut(target) {
            known.retain(|entry| !corrected(&entry.to_finding(target)));
        }
        self.0.retain(|_, known| !known.is_empty());
    }

    /// Drops the findings for devices that were changed or removed.
    pub fn retain_devices(&mut self, devices: &[Device]) {
        for known in self.0.values_mut() {
            known.retain(|entry| devices.contains(&entry.device));
        }
        self.0.retain(|_, known| !known.is_empty());
    }

    /// Whether the device must not be used for this node.
    pub fn contains(&self, target: &NodeName, device: &DeviceId) -> bool {
        self.0.get(target).into_iter().flatten().any(|entry| entry.device.id == *device)
    }

    /// Why each excluded device is not used for this node.
    pub fn exclusion_reasons(&self, target: &NodeName) -> Vec<String> {
        let known = self.0.get(target).into_iter().flatten();
        known
            .map(|entry| exclusion_reason(&entry.device, target, entry.pending_checks.is_some()))
            .collect()
    }

    /// The nodes that have a device which is suspected or known to control the wrong host.
    pub fn targets(&self) -> impl Iterator<Item = &NodeName> {
        self.0.keys()
    }

    /// The devices that are confirmed to control the wrong host.
    pub fn confirmed_findings(&self) -> impl Iterator<Item = WrongTargetDevice> {
        self.0.iter().flat_map(|(target, known)| {
            let certain = known.iter().filter(|entry| entry.pending_checks.is_none());
            certain.map(move |entry| entry.to_finding(target))
        })
    }
}

impl SuspectDevice {
    fn to_finding(&self, target: &NodeName) -> WrongTargetDevice {
        let (device, silent) = (self.device.clone(), self.silent_nodes.clone());
        WrongTargetDevice { target: target.clone(), device, silent }
    }
}

fn exclusion_reason(device: &Device, target: &NodeName, is_unconfirmed: bool) -> String {
    let id = &device.id;
    let then = match is_unconfirmed {
        true => "it is not used until it reports the node as on".to_owned(),
        false => format!(
            "it controls another host, and is not used again until it is corrected ('rota stonith update {id}')"
        ),
    };
    format!("{id} reported {target} as off while it was sending heartbeats: {then}")
}
