//! The hosts that a fence device has listed are believed as long as it is the same device.

use rota_cib::nvset::NvSet;
use rota_cib::resource::Primitive;
use rota_cib::{Config, Text};

use super::ClusterState;
use crate::protocol::level;

/// What the hosts of a device depend on: agents and parameters, its own and those of its template.
#[derive(PartialEq)]
pub(super) struct Definition(Vec<(Option<Text>, Vec<NvSet>)>);

impl Definition {
    fn of(config: &Config, id: &Text) -> Option<Self> {
        let device = config.all_primitives().find(|primitive| primitive.id == *id)?;
        let templates = config.templates.iter();
        let template = templates.filter(|known| Some(&known.id) == device.template.as_ref());
        let part = |one: &Primitive| (one.agent.clone(), one.parameters.clone());
        Some(Self(std::iter::once(device).chain(template).map(part).collect()))
    }
}

impl ClusterState {
    /// The devices that have listed hosts, as they are configured.
    pub(super) fn listing_devices(&self) -> Vec<(Text, Option<Definition>)> {
        // Members that do not forget would fence with what the others have forgotten.
        if self.listed.is_empty() || self.level() < level::LISTS_END {
            return Vec::new();
        }
        let ids = self.listed.keys();
        ids.map(|id| (id.clone(), Definition::of(&self.cib.config, id))).collect()
    }

    /// Forgets the hosts of devices that are others now. They list them anew at their next start or
    /// monitor.
    pub(super) fn forget_hosts(&mut self, before: Vec<(Text, Option<Definition>)>) {
        for (id, before) in before {
            if before.is_none() || Definition::of(&self.cib.config, &id) != before {
                self.listed.remove(&id);
            }
        }
    }
}
