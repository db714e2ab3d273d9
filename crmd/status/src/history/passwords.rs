//! Tracks changes of fence device passwords, which non-root users cannot detect in redacted records.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Edit, Item};
use rota_cib::resource::{AgentClass, Primitive};
use rota_cib::secret::{REDACTED, is_secret};
use rota_types::Text;

use super::record::ConfigChange;

/// A password's location: device, set and parameter.
type PasswordLocation = (Text, Option<Text>, Text);

impl ConfigChange {
    /// The fence devices that cannot be reverted from a redacted record, because this change or a later one replaced
    /// their password.
    pub fn unrevertible_devices<'c>(
        &self,
        later: impl Iterator<Item = &'c Self>,
    ) -> BTreeSet<Text> {
        let redacted = self.redacted_devices();
        let changed: BTreeSet<Text> = later
            .flat_map(Self::devices_with_new_passwords)
            .chain(self.devices_with_new_passwords())
            .collect();
        redacted.intersection(&changed).cloned().collect()
    }

    /// The devices whose passwords changed. For a record from an older release, assumes every redacted device.
    fn devices_with_new_passwords(&self) -> BTreeSet<Text> {
        self.other_passwords.clone().unwrap_or_else(|| self.redacted_devices())
    }

    /// The devices with a redacted password in the inverse edits.
    fn redacted_devices(&self) -> BTreeSet<Text> {
        let all = collect_passwords(&self.back).into_iter();
        all.filter(|(_, value)| value == REDACTED).map(|((device, ..), _)| device).collect()
    }
}

/// The devices whose passwords a change replaces or removes.
pub fn devices_with_changed_passwords(edits: &[Edit], inverse_edits: &[Edit]) -> BTreeSet<Text> {
    let after = collect_passwords(edits);
    let before = collect_passwords(inverse_edits).into_iter();
    let changed = before.filter(|(location, value)| after.get(location) != Some(value));
    changed.map(|((device, ..), _)| device).collect()
}

fn collect_passwords(edits: &[Edit]) -> BTreeMap<PasswordLocation, Text> {
    let mut all = BTreeMap::new();
    for device in edits.iter().flat_map(fence_devices_in) {
        for set in &device.parameters {
            for pair in &set.pairs {
                let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
                if is_secret(name) {
                    let location = (device.id.clone(), set.id.clone(), name.clone());
                    all.insert(location, value.clone());
                }
            }
        }
    }
    all
}

/// The possible fence devices in an edit. A primitive without a class may be one through its template.
fn fence_devices_in(edit: &Edit) -> Vec<&Primitive> {
    let mut all: Vec<&Primitive> = match edit {
        Edit::Put { item, .. } => match &**item {
            Item::Resource(resource) => resource.primitives().iter().collect(),
            Item::Template(template) => vec![template],
            _ => Vec::new(),
        },
        Edit::ReplaceAll(config) => config.all_primitives().collect(),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    };
    all.retain(|primitive| matches!(primitive.class, None | Some(AgentClass::Stonith)));
    all
}
