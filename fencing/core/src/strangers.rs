//! Tracks devices that control the wrong host.
//!
//! The finding outlives the fencing job. Each further attempt would power off a healthy host, and once the intended
//! node is silent, the false confirmation could no longer be detected.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{Moment, NodeName};

use crate::device::{Device, DeviceId};
use crate::looks::Looks;

/// A device that is not used for a node, because it controls another host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistaken {
    /// The node that the device is configured for.
    pub target: NodeName,
    /// The device as it was configured.
    pub device: Device,
    /// For a finding from a status query: the nodes that were silent at the time, one of which the device may control.
    /// `None` if the device actually powered off another host.
    pub silent: Option<BTreeSet<NodeName>>,
}

impl Mistaken {
    /// Whether an "on" status clears the finding, as after a VM or cable was moved. It does not if a previously silent
    /// node is now in `heard`, because the device may be reporting that node.
    pub fn is_over(&self, heard: &BTreeSet<NodeName>) -> bool {
        self.silent.as_ref().is_some_and(|silent| silent.is_disjoint(heard))
    }
}

/// The suspected and confirmed findings, by target.
#[derive(Debug, Default)]
pub(crate) struct Strangers(BTreeMap<NodeName, Vec<Stranger>>);

#[derive(Debug)]
struct Stranger {
    device: Device,
    /// The remaining checks of a suspicion. The device is cleared if the node falls silent.
    doubt: Option<Looks>,
    /// See [`Mistaken::silent`].
    silent: Option<BTreeSet<NodeName>>,
}

impl Strangers {
    /// Records that the device powered off a host other than `target`.
    pub fn add(&mut self, target: &NodeName, device: Device) {
        self.put(target, Stranger { device, doubt: None, silent: None });
    }

    /// Records an external finding. One from a status query does not replace an existing one.
    pub fn learn(&mut self, Mistaken { target, device, silent }: Mistaken) {
        if silent.is_none() || !self.includes(&target, &device.id) {
            self.put(&target, Stranger { device, doubt: None, silent });
        }
    }

    /// Records a suspicion, which is confirmed if the node is alive at all remaining checks.
    pub fn suspect(&mut self, target: &NodeName, device: Device, looks: Looks) {
        self.put(target, Stranger { device, doubt: Some(looks), silent: None });
    }

    fn put(&mut self, target: &NodeName, stranger: Stranger) {
        let known = self.0.entry(target.clone()).or_default();
        known.retain(|one| one.device.id != stranger.device.id);
        known.push(stranger);
    }

    /// Checks the suspected devices, and returns whether any was cleared.
    pub fn look(&mut self, now: Moment, heard: &BTreeSet<NodeName>) -> bool {
        let mut is_cleared = false;
        for (target, known) in &mut self.0 {
            let is_heard = heard.contains(target);
            known.retain_mut(|one| {
                let Some(looks) = &mut one.doubt else { return true };
                if is_heard && looks.take(now) {
                    one.doubt = None;
                }
                is_cleared |= !is_heard;
                is_heard
            });
        }
        self.0.retain(|_, known| !known.is_empty());
        is_cleared
    }

    /// When the next check is due.
    pub fn next_look(&self) -> Option<Moment> {
        self.0.values().flatten().filter_map(|one| Some(one.doubt?.next())).min()
    }

    /// Clears a node's findings on a manual request, because the operator may have corrected the hardware.
    pub fn forgive(&mut self, target: &NodeName) {
        self.0.remove(target);
    }

    /// Handles a device that reports the node as on while the nodes in `heard` are alive.
    pub fn clear(&mut self, target: &NodeName, device: &DeviceId, heard: &BTreeSet<NodeName>) {
        let corrected = |one: &Mistaken| one.device.id == *device && one.is_over(heard);
        if let Some(known) = self.0.get_mut(target) {
            known.retain(|one| !corrected(&one.told(target)));
        }
        self.0.retain(|_, known| !known.is_empty());
    }

    /// Drops the findings for devices that were changed or removed.
    pub fn keep_those_of(&mut self, devices: &[Device]) {
        for known in self.0.values_mut() {
            known.retain(|one| devices.contains(&one.device));
        }
        self.0.retain(|_, known| !known.is_empty());
    }

    /// Whether the device must not be used for this node.
    pub fn includes(&self, target: &NodeName, device: &DeviceId) -> bool {
        self.0.get(target).into_iter().flatten().any(|one| one.device.id == *device)
    }

    /// Why each excluded device is not used for this node.
    pub fn reasons(&self, target: &NodeName) -> Vec<String> {
        let known = self.0.get(target).into_iter().flatten();
        known.map(|one| reason(&one.device, target, one.doubt.is_some())).collect()
    }

    /// The nodes that have such a device.
    pub fn targets(&self) -> impl Iterator<Item = &NodeName> {
        self.0.keys()
    }

    /// The confirmed findings.
    pub fn certain(&self) -> impl Iterator<Item = Mistaken> {
        self.0.iter().flat_map(|(target, known)| {
            let certain = known.iter().filter(|one| one.doubt.is_none());
            certain.map(move |one| one.told(target))
        })
    }
}

impl Stranger {
    fn told(&self, target: &NodeName) -> Mistaken {
        let (device, silent) = (self.device.clone(), self.silent.clone());
        Mistaken { target: target.clone(), device, silent }
    }
}

fn reason(device: &Device, target: &NodeName, is_doubtful: bool) -> String {
    let id = &device.id;
    let then = match is_doubtful {
        true => "it is not used until it reports the node as on".to_owned(),
        false => format!(
            "it controls another host, and is not used again until it is corrected ('rota stonith update {id}')"
        ),
    };
    format!("{id} reported {target} as off while it was sending heartbeats: {then}")
}
