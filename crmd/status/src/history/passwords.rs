//! Tracks changes of fence device passwords, which non-root users cannot detect in redacted records.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Edit, Item};
use rota_cib::resource::{AgentClass, Primitive};
use rota_cib::secret::{VEIL, is_secret};
use rota_ids::Text;

use super::record::Configured;

/// A password's location: device, set and parameter.
type Spot = (Text, Option<Text>, Text);

impl Configured {
    /// The devices for which a redacted record cannot revert this change, because it or a later one changed their
    /// password.
    pub fn beyond_the_veil<'c>(&self, later: impl Iterator<Item = &'c Self>) -> BTreeSet<Text> {
        let veiled = self.veiled();
        let changed: BTreeSet<Text> =
            later.flat_map(Self::given_others).chain(self.given_others()).collect();
        veiled.intersection(&changed).cloned().collect()
    }

    /// The devices whose passwords changed. Older releases did not record them, so all redacted ones are assumed.
    fn given_others(&self) -> BTreeSet<Text> {
        self.other_passwords.clone().unwrap_or_else(|| self.veiled())
    }

    /// The devices with a redacted password in the inverse edits.
    fn veiled(&self) -> BTreeSet<Text> {
        let all = passwords(&self.back).into_iter();
        all.filter(|(_, value)| value == VEIL).map(|((device, ..), _)| device).collect()
    }
}

/// The devices whose passwords a change replaces or removes.
pub fn devices_with_changed_passwords(edits: &[Edit], back: &[Edit]) -> BTreeSet<Text> {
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

/// The possible fence devices in an edit. A primitive without a class may be one through its template.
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
