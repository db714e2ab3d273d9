//! Indexes fence devices by ID, host and address, because each of thousands of hosts may have its own.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::NodeName;

use super::config_errors::{Address, bmc_address};
use crate::device::{Device, DeviceId, Targets};

pub(super) struct DeviceIndex<'a> {
    devices: &'a [Device],
    by_id: BTreeMap<&'a DeviceId, &'a Device>,
    /// Indexes into `devices`, by target host. The `None` key holds the devices that accept any host.
    by_host: BTreeMap<Option<&'a NodeName>, Vec<usize>>,
    /// The BMCs that fence one of the checked nodes.
    by_address: BTreeMap<Address<'a>, Vec<&'a Device>>,
}

impl<'a> DeviceIndex<'a> {
    pub fn new(devices: &'a [Device], targets: &[&'a NodeName]) -> Self {
        let by_id = devices.iter().rev().map(|device| (&device.id, device)).collect();
        let mut index =
            Self { devices, by_id, by_host: BTreeMap::new(), by_address: BTreeMap::new() };
        for (at, device) in devices.iter().enumerate().filter(|(_, it)| !it.is_auxiliary()) {
            let mut add = |host| index.by_host.entry(host).or_default().push(at);
            match &device.targets {
                Targets::Static(hosts) | Targets::Listed(Some(hosts)) => {
                    hosts.keys().map(Some).for_each(add)
                }
                Targets::Any(_) | Targets::Asked(_) => add(None),
                Targets::Listed(None) => {}
            }
        }
        let used: BTreeSet<usize> =
            targets.iter().flat_map(|it| index.device_positions(it)).collect();
        for device in used.into_iter().map(|at| &devices[at]) {
            if let Some(address) = bmc_address(device) {
                index.by_address.entry(address).or_default().push(device);
            }
        }
        index
    }

    pub fn get(&self, id: &DeviceId) -> Option<&'a Device> {
        self.by_id.get(id).copied()
    }

    /// The devices that fence a node, in configured order.
    pub fn devices_for(&self, target: &NodeName) -> Vec<&'a Device> {
        self.device_positions(target).into_iter().map(|at| &self.devices[at]).collect()
    }

    /// Finds another node's fence device that has the same address as `device`.
    pub fn find_address_conflict(
        &self,
        device: &'a Device,
        target: &NodeName,
    ) -> Option<&'a Device> {
        self.by_address
            .get(&bmc_address(device)?)?
            .iter()
            .copied()
            .find(|other| !other.can_fence(target))
    }

    fn device_positions(&self, target: &NodeName) -> BTreeSet<usize> {
        let lists = [Some(target), None].into_iter().filter_map(|host| self.by_host.get(&host));
        lists.flatten().copied().collect()
    }
}
