//! The hosts that fence devices have listed. A list is discarded when its device's definition changes.

use std::collections::BTreeMap;

use rota_cib::Config;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Primitive;
use rota_execution::executor::{OperationResult, PlugsByNode};
use rota_types::Text;

use super::ClusterState;

/// The agents and parameters of a fence device and its template, which determine the device's host list.
#[derive(PartialEq)]
pub(crate) struct DeviceDefinition(Vec<(Option<Text>, Vec<NvSet>)>);

impl DeviceDefinition {
    fn from_config(config: &Config, id: &Text) -> Option<Self> {
        let device = config.all_primitives().find(|primitive| primitive.id == *id)?;
        let templates = config.templates.iter();
        let template = templates.filter(|known| Some(&known.id) == device.template.as_ref());
        let part = |primitive: &Primitive| (primitive.agent.clone(), primitive.parameters.clone());
        Some(Self(std::iter::once(device).chain(template).map(part).collect()))
    }
}

/// The dynamic host lists of fence devices.
pub(crate) struct HostLists<'a> {
    by_device: &'a mut BTreeMap<Text, PlugsByNode>,
    config: &'a Config,
}

impl<'a> HostLists<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self { by_device: &mut state.listed, config: &state.cib.config }
    }

    pub fn record_result(&mut self, device: &Text, result: &OperationResult) {
        self.by_device.extend(result.listed.clone().map(|hosts| (device.clone(), hosts)));
    }

    /// The current definition of each fence device that has a dynamic host list.
    pub fn device_definitions(&self) -> Vec<(Text, Option<DeviceDefinition>)> {
        let ids = self.by_device.keys();
        ids.map(|id| (id.clone(), DeviceDefinition::from_config(self.config, id))).collect()
    }

    /// Discards the host lists of changed devices. Their next start or monitor lists the hosts again.
    pub fn discard_outdated(&mut self, before: Vec<(Text, Option<DeviceDefinition>)>) {
        for (id, before) in before {
            if before.is_none() || DeviceDefinition::from_config(self.config, &id) != before {
                self.by_device.remove(&id);
            }
        }
    }
}
