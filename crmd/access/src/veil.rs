//! Redacts fence device passwords for users other than root. If they submit a configuration with the placeholder, the
//! stored password is kept.

use rota_cib::change::{Change, Edit, Item, apply};
use rota_cib::index::Index;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_cib::secret::{VEIL, is_secret};
use rota_cib::{Cib, Config, Text};
use rota_ids::WallTime;

/// A placeholder with no stored password to restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unknown {
    /// The fence device.
    pub device: Text,
    /// The parameter.
    pub parameter: Text,
}

impl std::fmt::Display for Unknown {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { device, parameter } = self;
        write!(
            f,
            "{device}: '{VEIL}' is the placeholder for a redacted {parameter} of another device: give the real value \
             for {device}"
        )
    }
}

impl std::error::Error for Unknown {}

/// A password that a fence device takes from an unredacted place: through an `id-ref`, from its group or clone, or from
/// an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exposed {
    /// The fence device.
    pub device: Text,
    /// The parameter.
    pub parameter: Text,
}

impl std::fmt::Display for Exposed {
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

/// The passwords that redaction would miss. They cannot be redacted at their source: other agents read them there, and
/// restoring placeholders there would let a user obtain any value.
pub fn exposed(config: &Config) -> Vec<Exposed> {
    if sets_of_devices(config).iter().all(|(_, sets)| sets.is_empty()) {
        return Vec::new();
    }
    let mut seen = config.clone();
    hide(&mut seen);
    let (index, mut found) = (Index::new(&seen), Vec::new());
    for (device, sets) in sets_of_devices(&seen) {
        for pair in sets.into_iter().filter_map(|set| index.set(set)).flat_map(|set| &set.pairs) {
            let Some(lent) = index.pair(pair) else { continue };
            let name = pair.name.as_ref().or(lent.name.as_ref()).filter(|name| is_secret(name));
            if let Some(name) =
                name.filter(|_| lent.value.as_ref().is_some_and(|value| value != VEIL))
            {
                found.push(Exposed { device: device.id.clone(), parameter: name.clone() });
            }
        }
    }
    found
}

/// The first password that a change would newly expose. Existing exposures do not block other changes.
pub fn exposed_by(change: &mut Change, present: &Cib) -> Option<Exposed> {
    // Fast path: the change touches no device, and no device has indirect parameters.
    let are_plain = sets_of_devices(&present.config).iter().all(|(_, sets)| sets.is_empty());
    if are_plain && devices(of_change(change)).is_empty() {
        return None;
    }
    let (before, mut after) = (exposed(&present.config), present.clone());
    apply(&mut after, change, WallTime::default()).ok()?;
    exposed(&after.config).into_iter().find(|one| !before.contains(one))
}

/// Each fence device with the parameter sets that redaction may not cover.
fn sets_of_devices(config: &Config) -> Vec<(&Primitive, Vec<&NvSet>)> {
    let is_of_service = |one: &Primitive| {
        config
            .templates
            .iter()
            .any(|known| Some(&known.id) == one.template.as_ref() && !is_device(known))
    };
    let held = config
        .resources
        .iter()
        .flat_map(|top| top.primitives().iter().map(move |one| (one, Some(top))));
    let all = config.templates.iter().map(|template| (template, None)).chain(held);
    let devices = all.filter(|(one, _)| is_device(one) && !is_of_service(one));
    devices.map(|(device, top)| (device, sets_around(device, top))).collect()
}

fn sets_around<'c>(device: &'c Primitive, top: Option<&'c Resource>) -> Vec<&'c NvSet> {
    let borrows =
        |set: &&NvSet| set.id_ref.is_some() || set.pairs.iter().any(|pair| pair.id_ref.is_some());
    let mut sets: Vec<&NvSet> = device.parameters.iter().filter(borrows).collect();
    sets.extend(device.operations.ops.iter().flat_map(|op| &op.parameters));
    sets.extend(top.and_then(Resource::group).into_iter().flat_map(|group| &group.parameters));
    if let Some(Resource::Clone(clone)) = top {
        sets.extend(&clone.parameters);
    }
    sets
}

/// Redacts the fence device passwords in a configuration.
pub fn hide(config: &mut Config) {
    devices(of_config(config)).into_iter().for_each(hide_those_of);
}

/// Redacts the fence device passwords in edits.
pub fn hide_in_edits(edits: &mut [Edit]) {
    edits.iter_mut().map(of_edit).flat_map(devices).for_each(hide_those_of);
}

/// Replaces the placeholders in a change with the stored passwords.
///
/// # Errors
/// If a placeholder has no stored password.
pub fn lift(change: &mut Change, present: &Config) -> Result<(), Unknown> {
    for device in of_change(change) {
        // Do not restore into a resource that is no longer a device, where everyone could read the password.
        let (id, is_veiled) = (device.id.clone(), is_device(device));
        let known = present.all_primitives().find(|known| known.id == id);
        let sets = known.map_or(&[][..], |known| &known.parameters);
        for (set, name, value) in secrets(device).filter(|(.., value)| *value == VEIL) {
            // Prefer the same set, since sets with rules may differ. Fall back to any set in case it was renamed.
            let same = sets.iter().find(|known| known.id == set).and_then(|known| known.get(&name));
            let known = same.or_else(|| sets.iter().find_map(|known| known.get(&name)));
            let known = known.filter(|known| is_veiled || *known == VEIL);
            *value = known.cloned().ok_or(Unknown { device: id.clone(), parameter: name })?;
        }
    }
    Ok(())
}

fn of_change(change: &mut Change) -> Vec<&mut Primitive> {
    match change {
        Change::Configure(asked) => asked.edits.iter_mut().flat_map(of_edit).collect(),
        Change::ReplaceConfig(asked) => of_config(&mut asked.config),
        _ => Vec::new(),
    }
}

fn of_edit(edit: &mut Edit) -> Vec<&mut Primitive> {
    match edit {
        Edit::Put { item, .. } => match &mut **item {
            Item::Resource(resource) => resource.primitives_mut(),
            Item::Template(template) => vec![template],
            _ => Vec::new(),
        },
        Edit::ReplaceAll(config) => of_config(config),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    }
}

fn of_config(config: &mut Config) -> Vec<&mut Primitive> {
    let resources = config.resources.iter_mut().flat_map(Resource::primitives_mut);
    config.templates.iter_mut().chain(resources).collect()
}

/// Whether a primitive may be a fence device. Without a class, it may be one through its template.
const fn is_device(primitive: &Primitive) -> bool {
    matches!(primitive.class, None | Some(AgentClass::Stonith))
}

fn devices(mut primitives: Vec<&mut Primitive>) -> Vec<&mut Primitive> {
    primitives.retain(|one| is_device(one));
    primitives
}

fn hide_those_of(device: &mut Primitive) {
    secrets(device).for_each(|(.., value)| *value = VEIL.into());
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
