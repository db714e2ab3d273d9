//! As much of a configuration as is needed to change the meta attributes of a few resources. Among thousands,
//! writing and reading all the others takes longer than the change.

use crate::nvset::NvSet;
use crate::resource::Resource;
use crate::validate::ids::{all_in_use, each_read};
use crate::{Config, Text};

impl Config {
    /// The resources of these ids with what is around them, templates, defaults and properties. None where that
    /// will not do in place of the whole: an id is no resource's, something in it refers to what may be left
    /// out, or an id that is made of one of its own may be in use already.
    pub fn excerpt(&self, ids: &[Text]) -> Option<Self> {
        let mut resources: Vec<Resource> = Vec::new();
        for id in ids {
            let holder = self.resource_holding(id)?;
            if !resources.iter().any(|known| known.id() == holder.id()) {
                resources.push(holder.clone());
            }
        }
        let mut excerpt = Self { resources: resources.into(), ..Self::default() };
        if excerpt.has_namesakes_in(self) {
            return None;
        }
        excerpt.properties.clone_from(&self.properties);
        excerpt.templates.clone_from(&self.templates);
        excerpt.rsc_defaults.clone_from(&self.rsc_defaults);
        excerpt.op_defaults.clone_from(&self.op_defaults);
        let mut refers = false;
        excerpt.all_sets(|_, _, set| refers |= may_refer(set));
        (!refers).then_some(excerpt)
    }

    /// New ids are those of their owners with a dash and more ([`crate::fresh`]).
    fn has_namesakes_in(&self, whole: &Self) -> bool {
        let own = all_in_use(self);
        let is_made_of_own =
            |id: &str| id.match_indices('-').any(|(dash, _)| own.contains(&id[..dash]));
        let mut has = false;
        each_read(whole, &mut |id| has |= is_made_of_own(id) && !own.contains(id));
        has
    }
}

/// A rule may hold references, however deep.
fn may_refer(set: &NvSet) -> bool {
    set.id_ref.is_some() || set.rule.is_some() || set.pairs.iter().any(|pair| pair.id_ref.is_some())
}
