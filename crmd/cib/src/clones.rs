//! Clone options without rule evaluation, for callers that do not run the scheduler.

use crate::Config;
use crate::nvset::NvSet;
use crate::resource::{Clone_, CloneChild};
use crate::value::parse_bool;

impl Config {
    /// The meta attribute sets that apply to a clone: its own, its child's, and the resource defaults.
    pub fn clone_meta_sets<'a>(&'a self, clone: &'a Clone_) -> impl Iterator<Item = &'a NvSet> {
        let child = match &clone.child {
            CloneChild::Primitive(primitive) => &primitive.meta,
            CloneChild::Group(group) => &group.meta,
        };
        clone.meta.iter().chain(child).chain(&self.rsc_defaults)
    }

    /// Whether any of a clone's sets enables a boolean option, ignoring rules. A false positive costs only a short
    /// wait.
    pub fn is_clone_flag_set(&self, clone: &Clone_, name: &str) -> bool {
        let is_set =
            |set: &NvSet| set.get(name).and_then(|value| parse_bool(value)).unwrap_or(false);
        self.clone_meta_sets(clone).any(is_set)
    }

    /// Whether a clone is promotable, through its `promotable` option or as a legacy `<master>` element.
    pub fn is_promotable(&self, clone: &Clone_) -> bool {
        clone.written_as_master || self.is_clone_flag_set(clone, "promotable")
    }
}
