//! The part of a configuration needed to change the meta attributes of a few resources. With thousands of resources,
//! transferring the rest takes longer than the change.

use crate::nvset::{NvSet, is_owners_set};
use crate::resource::Resource;
use crate::validate::ids::{all_in_use, for_each_xml_id};
use crate::{Config, Text};

impl Config {
    /// The top-level resources that contain these ids, plus templates, defaults and properties. `None` if the whole
    /// configuration is needed: an id is unknown, the excerpt may refer to omitted elements, or a generated id could
    /// collide with an omitted one.
    pub fn excerpt(&self, ids: &[Text]) -> Option<Self> {
        let mut resources: Vec<Resource> = Vec::new();
        for id in ids {
            let top_level = self.top_level_resource(id)?;
            if !resources.iter().any(|known| known.id() == top_level.id()) {
                resources.push(top_level.clone());
            }
        }
        let mut excerpt = Self { resources: resources.into(), ..Self::default() };
        if excerpt.may_collide_with(self) {
            return None;
        }
        excerpt.properties.extend(self.properties.iter().filter(|it| !is_owners_set(it)).cloned());
        excerpt.templates.clone_from(&self.templates);
        excerpt.rsc_defaults.clone_from(&self.rsc_defaults);
        excerpt.op_defaults.clone_from(&self.op_defaults);
        (!may_contain_references(&excerpt)).then_some(excerpt)
    }

    /// Whether a generated id could collide with an omitted one. New ids extend their owner's id with a dash
    /// ([`crate::id_generator`]).
    fn may_collide_with(&self, full_config: &Self) -> bool {
        let own = all_in_use(self);
        let has_own_prefix =
            |id: &str| id.match_indices('-').any(|(dash, _)| own.contains(&id[..dash]));
        let mut collides = false;
        for_each_xml_id(full_config, &mut |id| collides |= has_own_prefix(id) && !own.contains(id));
        collides
    }
}

/// Whether any set may contain an `id-ref`. Any rule counts, since references can be nested in it.
pub fn may_contain_references(config: &Config) -> bool {
    let refers = |set: &NvSet| {
        set.id_ref.is_some() || set.rule.is_some() || set.pairs.iter().any(|it| it.id_ref.is_some())
    };
    let mut is_found = false;
    config.for_each_set(|_, _, set| is_found |= refers(set));
    is_found
}
