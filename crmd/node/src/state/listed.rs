//! Discards a fence device's host list when its definition changes.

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
        // Replicas below this level would keep the lists, and their state would differ.
        if self.listed.is_empty() || self.level() < level::LISTS_END {
            return Vec::new();
        }
        let ids = self.listed.keys();
        ids.map(|id| (id.clone(), Definition::of(&self.cib.config, id))).collect()
    }

    /// Discards the host lists of changed devices. Their next start or monitor lists the hosts again.
    pub(super) fn forget_hosts(&mut self, before: Vec<(Text, Option<Definition>)>) {
        for (id, before) in before {
            if before.is_none() || Definition::of(&self.cib.config, &id) != before {
                self.listed.remove(&id);
            }
        }
    }
}
