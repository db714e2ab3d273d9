//! Passwords of fence devices are for root. Others who administer the cluster see a veil in their
//! place, and may hand the configuration back with it: what is behind stays.

use rota_cib::change::{Change, Edit, Item};
use rota_cib::nvset::NvPair;
use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_cib::secret::{VEIL, is_secret};
use rota_cib::{Config, Text};

/// A password that nobody knows any more.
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
            "{device}: '{VEIL}' stands for a {parameter} that was hidden, and {device} has none: give it"
        )
    }
}

impl std::error::Error for Unknown {}

/// Veils the passwords of a configuration.
pub fn hide(config: &mut Config) {
    of_config(config).into_iter().for_each(hide_those_of);
}

/// The same in edits.
pub fn hide_in_edits(edits: &mut [Edit]) {
    edits.iter_mut().flat_map(of_edit).for_each(hide_those_of);
}

/// Puts the passwords that the configuration has behind the veils of a change.
///
/// # Errors
/// When it has none: a veil is no password.
pub fn lift(change: &mut Change, present: &Config) -> Result<(), Unknown> {
    let devices = match change {
        Change::Configure(asked) => asked.edits.iter_mut().flat_map(of_edit).collect(),
        Change::ReplaceConfig(asked) => of_config(&mut asked.config),
        _ => return Ok(()),
    };
    for device in devices {
        let id = device.id.clone();
        let known = present.all_primitives().find(|known| known.id == id);
        let sets = known.map_or(&[][..], |known| &known.parameters);
        for (set, name, value) in secrets(device).filter(|(.., value)| *value == VEIL) {
            // Sets with rules may have different ones; a set that was renamed has that of any.
            let same = sets.iter().find(|known| known.id == set).and_then(|known| known.get(&name));
            let known = same.or_else(|| sets.iter().find_map(|known| known.get(&name)));
            *value = known.cloned().ok_or(Unknown { device: id.clone(), parameter: name })?;
        }
    }
    Ok(())
}

fn of_edit(edit: &mut Edit) -> Vec<&mut Primitive> {
    match edit {
        Edit::Put { item, .. } => match &mut **item {
            Item::Resource(resource) => devices(resource.primitives_mut()),
            Item::Template(template) => devices(vec![template]),
            _ => Vec::new(),
        },
        Edit::ReplaceAll(config) => of_config(config),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    }
}

fn of_config(config: &mut Config) -> Vec<&mut Primitive> {
    let resources = config.resources.iter_mut().flat_map(Resource::primitives_mut);
    devices(config.templates.iter_mut().chain(resources).collect())
}

/// Without a class of its own it may be one by its template.
fn devices(mut primitives: Vec<&mut Primitive>) -> Vec<&mut Primitive> {
    primitives.retain(|one| matches!(one.class, None | Some(AgentClass::Stonith)));
    primitives
}

fn hide_those_of(device: &mut Primitive) {
    secrets(device).for_each(|(.., value)| *value = VEIL.into());
}

/// What is nobody's business: the set that it is in, its name, its value.
fn secrets(device: &mut Primitive) -> impl Iterator<Item = (Option<Text>, Text, &mut Text)> {
    device.parameters.iter_mut().flat_map(|set| {
        let id = set.id.clone();
        set.pairs.iter_mut().filter_map(move |NvPair { name, value, .. }| {
            let name = name.clone().filter(|name| is_secret(name))?;
            Some((id.clone(), name, value.as_mut()?))
        })
    })
}
