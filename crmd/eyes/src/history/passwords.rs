//! Passwords of fence devices in changes. All but root see a veil in their place, and cannot tell by it
//! whether it hides the same as before: the record says so.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Edit, Item};
use rota_cib::resource::{AgentClass, Primitive};
use rota_cib::secret::{VEIL, is_secret};
use rota_ids::Text;

use super::record::Configured;

/// Where a password stands: the device, the set, the parameter.
type Spot = (Text, Option<Text>, Text);

impl Configured {
    /// Fence devices that whoever sees their passwords as veils cannot make what they were before this
    /// change: it gave them other passwords, or one of the later ones did.
    pub fn beyond_the_veil<'c>(&self, later: impl Iterator<Item = &'c Self>) -> BTreeSet<Text> {
        let veiled = self.veiled();
        let changed: BTreeSet<Text> =
            later.flat_map(Self::given_others).chain(self.given_others()).collect();
        veiled.intersection(&changed).cloned().collect()
    }

    /// Fence devices with other passwords since. Older versions did not write them down: then it is all that
    /// have any.
    fn given_others(&self) -> BTreeSet<Text> {
        self.other_passwords.clone().unwrap_or_else(|| self.veiled())
    }

    /// Fence devices that the way back knows with a veil.
    fn veiled(&self) -> BTreeSet<Text> {
        let all = passwords(&self.back).into_iter();
        all.filter(|(_, value)| value == VEIL).map(|((device, ..), _)| device).collect()
    }
}

/// Fence devices that had other passwords before a change than they have after it.
pub(super) fn changed(edits: &[Edit], back: &[Edit]) -> BTreeSet<Text> {
    let after = passwords(edits);
    let before = passwords(back).into_iter();
    let changed = before.filter(|(spot, value)| after.get(spot) != Some(value));
    changed.map(|((device, ..), _)| device).collect()
}

fn passwords(edits: &[Edit]) -> BTreeMap<Spot, Text> {
    let mut all = BTreeMap::new();
    for device in edits.iter().flat_map(devices) {
        for set in &device.parameters {
            for pair in &set.pairs {
                let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
                if is_secret(name) {
                    let spot = (device.id.clone(), set.id.clone(), name.clone());
                    all.insert(spot, value.clone());
                }
            }
        }
    }
    all
}

/// Without a class of its own it may be one by its template.
fn devices(edit: &Edit) -> Vec<&Primitive> {
    let mut all: Vec<&Primitive> = match edit {
        Edit::Put { item, .. } => match &**item {
            Item::Resource(resource) => resource.primitives().iter().collect(),
            Item::Template(template) => vec![template],
            _ => Vec::new(),
        },
        Edit::ReplaceAll(config) => config.all_primitives().collect(),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    };
    all.retain(|one| matches!(one.class, None | Some(AgentClass::Stonith)));
    all
}
