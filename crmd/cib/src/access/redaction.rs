//! Redacts fence device passwords for users other than root. If they submit a configuration with the placeholder, the
//! stored password is kept.

use crate::change::{Change, Edit, Item, apply};
use crate::index::Index;
use crate::nvset::{NvPair, NvSet};
use crate::resource::{AgentClass, Primitive, Resource};
use crate::secret::{REDACTED, is_secret};
use crate::{Cib, Config, Text};
use rota_types::WallTime;

/// A placeholder with no stored password to restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnresolvedPlaceholder {
    /// The fence device.
    pub device: Text,
    /// The parameter.
    pub parameter: Text,
}

impl std::fmt::Display for UnresolvedPlaceholder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { device, parameter } = self;
        write!(
            f,
            "{device}: '{REDACTED}' is the placeholder for a redacted {parameter} of another device: give the real value \
             for {device}"
        )
    }
}

impl std::error::Error for UnresolvedPlaceholder {}

/// A password that a fence device takes from an unredacted place: through an `id-ref`, from its group or clone, or from
/// an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExposedSecret {
    /// The fence device.
    pub device: Text,
    /// The parameter.
    pub parameter: Text,
}

impl std::fmt::Display for ExposedSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { device, parameter } = self;
        write!(
            f,
            "{device} takes its {parameter} from a place that users other than root can read: \
             set the value on the device itself, or refer to the {parameter} of another fence \
             device"
        )
    }
}

/// Finds fence device passwords that redaction would miss. They cannot be redacted where they are defined: other agents
/// read them there, and restoring placeholders there would let a user obtain any value.
pub fn exposed_secrets(config: &Config) -> Vec<ExposedSecret> {
    if device_indirect_sets(config).iter().all(|(_, sets)| sets.is_empty()) {
        return Vec::new();
    }
    let mut redacted = config.clone();
    redact(&mut redacted);
    let (index, mut found) = (Index::new(&redacted), Vec::new());
    for (device, sets) in device_indirect_sets(&redacted) {
        for pair in
            sets.into_iter().filter_map(|set| index.resolve_set(set)).flat_map(|set| &set.pairs)
        {
            let Some(referenced) = index.resolve_pair(pair) else { continue };
            let name =
                pair.name.as_ref().or(referenced.name.as_ref()).filter(|name| is_secret(name));
            if let Some(name) =
                name.filter(|_| referenced.value.as_ref().is_some_and(|value| value != REDACTED))
            {
                found.push(ExposedSecret { device: device.id.clone(), parameter: name.clone() });
            }
        }
    }
    found
}

/// The first password that a change would newly expose. Existing exposures do not block other changes.
pub fn secret_exposed_by(change: &mut Change, current: &Cib) -> Option<ExposedSecret> {
    // Fast path: the change touches no device, and no device has indirect parameters.
    let are_plain = device_indirect_sets(&current.config).iter().all(|(_, sets)| sets.is_empty());
    if are_plain && filter_devices(primitives_in_change(change)).is_empty() {
        return None;
    }
    let (before, mut after) = (exposed_secrets(&current.config), current.clone());
    apply(&mut after, change, WallTime::default()).ok()?;
    exposed_secrets(&after.config).into_iter().find(|one| !before.contains(one))
}

/// Each fence device with the parameter sets that redaction may not cover.
fn device_indirect_sets(config: &Config) -> Vec<(&Primitive, Vec<&NvSet>)> {
    let has_service_template = |one: &Primitive| {
        config
            .templates
            .iter()
            .any(|known| Some(&known.id) == one.template.as_ref() && !is_device(known))
    };
    let primitives = config
        .resources
        .iter()
        .flat_map(|top_level| top_level.primitives().iter().map(move |one| (one, Some(top_level))));
    let all = config.templates.iter().map(|template| (template, None)).chain(primitives);
    let devices = all.filter(|(one, _)| is_device(one) && !has_service_template(one));
    devices.map(|(device, top_level)| (device, indirect_sets(device, top_level))).collect()
}

fn indirect_sets<'c>(device: &'c Primitive, top_level: Option<&'c Resource>) -> Vec<&'c NvSet> {
    let has_reference =
        |set: &&NvSet| set.id_ref.is_some() || set.pairs.iter().any(|pair| pair.id_ref.is_some());
    let mut sets: Vec<&NvSet> = device.parameters.iter().filter(has_reference).collect();
    sets.extend(device.operations.ops.iter().flat_map(|op| &op.parameters));
    sets.extend(
        top_level.and_then(Resource::group).into_iter().flat_map(|group| &group.parameters),
    );
    if let Some(Resource::Clone(clone)) = top_level {
        sets.extend(&clone.parameters);
    }
    sets
}

/// Redacts the fence device passwords in a configuration.
pub fn redact(config: &mut Config) {
    filter_devices(primitives_in_config(config)).into_iter().for_each(redact_device);
}

/// Redacts the fence device passwords in edits.
pub fn redact_edits(edits: &mut [Edit]) {
    edits.iter_mut().map(primitives_in_edit).flat_map(filter_devices).for_each(redact_device);
}

/// Replaces the placeholders in a change with the stored passwords.
///
/// # Errors
/// If a placeholder has no stored password.
pub fn restore_secrets(change: &mut Change, current: &Config) -> Result<(), UnresolvedPlaceholder> {
    for device in primitives_in_change(change) {
        // Do not restore into a resource that is no longer a device, where everyone could read the password.
        let (id, is_redacted) = (device.id.clone(), is_device(device));
        let known = current.all_primitives().find(|known| known.id == id);
        let sets = known.map_or(&[][..], |known| &known.parameters);
        for (set, name, value) in secrets(device).filter(|(.., value)| *value == REDACTED) {
            // Prefer the same set, since sets with rules may differ. Fall back to any set in case it was renamed.
            let same = sets.iter().find(|known| known.id == set).and_then(|known| known.get(&name));
            let known = same.or_else(|| sets.iter().find_map(|known| known.get(&name)));
            let known = known.filter(|known| is_redacted || *known == REDACTED);
            *value = known
                .cloned()
                .ok_or(UnresolvedPlaceholder { device: id.clone(), parameter: name })?;
        }
    }
    Ok(())
}

fn primitives_in_change(change: &mut Change) -> Vec<&mut Primitive> {
    match change {
        Change::Configure(request) => {
            request.edits.iter_mut().flat_map(primitives_in_edit).collect()
        }
        Change::ReplaceConfig(request) => primitives_in_config(&mut request.config),
        _ => Vec::new(),
    }
}

fn primitives_in_edit(edit: &mut Edit) -> Vec<&mut Primitive> {
    match edit {
        Edit::Put { item, .. } => match &mut **item {
            Item::Resource(resource) => resource.primitives_mut(),
            Item::Template(template) => vec![template],
            _ => Vec::new(),
        },
        Edit::ReplaceAll(config) => primitives_in_config(config),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    }
}

fn primitives_in_config(config: &mut Config) -> Vec<&mut Primitive> {
    let resources = config.resources.iter_mut().flat_map(Resource::primitives_mut);
    config.templates.iter_mut().chain(resources).collect()
}

/// Whether a primitive may be a fence device. Without a class, it may be one through its template.
const fn is_device(primitive: &Primitive) -> bool {
    matches!(primitive.class, None | Some(AgentClass::Stonith))
}

fn filter_devices(mut primitives: Vec<&mut Primitive>) -> Vec<&mut Primitive> {
    primitives.retain(|one| is_device(one));
    primitives
}

fn redact_device(device: &mut Primitive) {
    secrets(device).for_each(|(.., value)| *value = REDACTED.into());
}

/// The set id, name and value of each secret parameter.
fn secrets(device: &mut Primitive) -> impl Iterator<Item = (Option<Text>, Text, &mut Text)> {
    device.parameters.iter_mut().flat_map(|set| {
        let id = set.id.clone();
        set.pairs.iter_mut().filter_map(move |NvPair { name, value, .. }| {
            let name = name.clone().filter(|name| is_secret(name))?;
            Some((id.clone(), name, value.as_mut()?))
        })
    })
}
