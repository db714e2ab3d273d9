//! Devices that have switched another host than the one that they are for.
//!
//! What is known of them outlives the fencing in which it was found out. Each further try would cost a
//! healthy host its power; and once the node that is meant is silent, nobody could tell any more that what
//! its device says is no proof.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{Moment, NodeName};

use crate::device::{Device, DeviceId};
use crate::looks::Looks;

/// A device that is not asked for a node, since what it switches is another host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistaken {
    /// Whom it is for.
    pub target: NodeName,
    /// The device as it was configured.
    pub device: Device,
    /// When it was only looked at, and showed the node off that was heard: who was silent then. The power that it
    /// showed may have been theirs. None when it has switched another host.
    pub silent: Option<BTreeSet<NodeName>>,
}

impl Mistaken {
    /// Whether that was over when the device showed the node on, with these heard: a virtual machine has moved to it,
    /// or a cable. Where somebody has come up who was silent, it may have shown them.
    pub fn is_over(&self, heard: &BTreeSet<NodeName>) -> bool {
        self.silent.as_ref().is_some_and(|silent| silent.is_disjoint(heard))
    }
}

/// What is known of such devices, by the node that they are for.
#[derive(Debug, Default)]
pub(crate) struct Strangers(BTreeMap<NodeName, Vec<Stranger>>);

#[derive(Debug)]
struct Stranger {
    device: Device,
    /// The node may yet fall silent: the device is right if it does.
    doubt: Option<Looks>,
    /// See [`Mistaken::silent`].
    silent: Option<BTreeSet<NodeName>>,
}

impl Strangers {
    /// This device has switched another host than this one.
    pub fn add(&mut self, target: &NodeName, device: Device) {
        self.put(target, Stranger { device, doubt: None, silent: None });
    }

    /// Somebody has found that out. A look says less than a shot.
    pub fn learn(&mut self, Mistaken { target, device, silent }: Mistaken) {
        if silent.is_none() || !self.includes(&target, &device.id) {
            self.put(&target, Stranger { device, doubt: None, silent });
        }
    }

    /// The same, if the node is still heard at all these looks.
    pub fn suspect(&mut self, target: &NodeName, device: Device, looks: Looks) {
        self.put(target, Stranger { device, doubt: Some(looks), silent: None });
    }

    fn put(&mut self, target: &NodeName, stranger: Stranger) {
        let known = self.0.entry(target.clone()).or_default();
        known.retain(|one| one.device.id != stranger.device.id);
        known.push(stranger);
    }

    /// Looks at those that are suspected. Whether one of them turned out to be right.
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

    /// When somebody who is suspected is to be looked at again.
    pub fn next_look(&self) -> Option<Moment> {
        self.0.values().flatten().filter_map(|one| Some(one.doubt?.next())).min()
    }

    /// Somebody asks for this node by hand, and may have corrected what is behind the device.
    pub fn forgive(&mut self, target: &NodeName) {
        self.0.remove(target);
    }

    /// The device shows this node on, and these are heard.
    pub fn clear(&mut self, target: &NodeName, device: &DeviceId, heard: &BTreeSet<NodeName>) {
        let corrected = |one: &Mistaken| one.device.id == *device && one.is_over(heard);
        if let Some(known) = self.0.get_mut(target) {
            known.retain(|one| !corrected(&one.told(target)));
        }
        self.0.retain(|_, known| !known.is_empty());
    }

    /// Devices that are not what they were may be right now.
    pub fn keep_those_of(&mut self, devices: &[Device]) {
        for known in self.0.values_mut() {
            known.retain(|one| devices.contains(&one.device));
        }
        self.0.retain(|_, known| !known.is_empty());
    }

    /// Whether this device is not to be asked for this node.
    pub fn includes(&self, target: &NodeName, device: &DeviceId) -> bool {
        self.0.get(target).into_iter().flatten().any(|one| one.device.id == *device)
    }

    /// Why devices are not asked for this node.
    pub fn reasons(&self, target: &NodeName) -> Vec<String> {
        let known = self.0.get(target).into_iter().flatten();
        known.map(|one| reason(&one.device, target, one.doubt.is_some())).collect()
    }

    /// The nodes that have such a device.
    pub fn targets(&self) -> impl Iterator<Item = &NodeName> {
        self.0.keys()
    }

    /// All that is certain.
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

/// Why a device is not asked for a node.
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
