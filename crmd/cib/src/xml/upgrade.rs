//! Upgrades documents with schemas before 3.0.
//!
//! The reader accepts plain renames (Master, Slave, `read` permissions, `master` elements) under any schema. This
//! module relocates the settings that moved ("Changes in Pacemaker 2.0" in Pacemaker's release notes).

use rota_types::OpKind;

use crate::change::xml_id;
use crate::nvset::{NvPair, NvSet};
use crate::resource::{Operation, Primitive, Resource};
use crate::{Cib, Config, Text};

/// Upgrades a CIB with a schema before 3.0, and leaves others unchanged.
pub(super) fn upgrade(cib: &mut Cib) {
    if !is_old_schema(&cib.header.validate_with) {
        return;
    }
    cib.header.validate_with = "pacemaker-3.0".into();
    let config = &mut cib.config;
    upgrade_properties(config);
    config.templates.iter_mut().for_each(upgrade_primitive);
    for resource in &mut config.resources {
        upgrade_meta_names(resource.meta_mut());
        if let Resource::Clone(clone) = resource
            && let crate::resource::CloneChild::Group(group) = &mut clone.child
        {
            upgrade_meta_names(&mut group.meta);
        }
        resource.primitives_mut().into_iter().for_each(upgrade_primitive);
    }
    upgrade_meta_names(&mut config.rsc_defaults);
}

/// Whether `schema` is older than 3.0; false for `none` and for unknown schemas.
fn is_old_schema(schema: &str) -> bool {
    let version = schema.strip_prefix("pacemaker-").and_then(|version| version.split('.').next());
    matches!(version, Some("0" | "1" | "2")) || schema == "transitional-0.6"
}

/// Properties that became defaults: old name, section, new name.
const PROPERTIES_MOVED_TO_DEFAULTS: [(&str, DefaultsSection, &str); 4] = [
    ("default-action-timeout", DefaultsSection::Operations, "timeout"),
    ("default-resource-stickiness", DefaultsSection::Resources, "resource-stickiness"),
    ("is-managed-default", DefaultsSection::Resources, "is-managed"),
    ("default-migration-threshold", DefaultsSection::Resources, "migration-threshold"),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum DefaultsSection {
    Resources,
    Operations,
}

/// Renamed properties: old name, new name.
const RENAMED_PROPERTIES: [(&str, &str); 4] = [
    ("crmd-finalization-timeout", "join-finalization-timeout"),
    ("crmd-integration-timeout", "join-integration-timeout"),
    ("crmd-transition-delay", "transition-delay"),
    ("transition-idle-timeout", "cluster-delay"),
];

fn upgrade_properties(config: &mut Config) {
    for (list, section) in
        [(DefaultsSection::Resources, "rsc_defaults"), (DefaultsSection::Operations, "op_defaults")]
    {
        let mut moved = NvSet::default();
        for set in &mut config.properties {
            set.pairs.retain(|pair| match replacement_default(pair) {
                Some((wanted, name)) if wanted == list => {
                    moved.pairs.push(NvPair { name: Some(name.into()), ..pair.clone() });
                    false
                }
                _ => true,
            });
        }
        if moved.pairs.is_empty() {
            continue;
        }
        moved.id = Some(xml_id(&["upgraded", section]));
        let sets = match list {
            DefaultsSection::Resources => &mut config.rsc_defaults,
            DefaultsSection::Operations => &mut config.op_defaults,
        };
        // Insert the moved values first, so that existing defaults, in later sets, take precedence.
        sets.insert(0, moved);
    }
    for pair in config.properties.iter_mut().flat_map(|set| &mut set.pairs) {
        let Some(name) = pair.name.as_mut() else { continue };
        if name.contains('_')
            && crate::options::find(crate::options::CLUSTER, &underscores_to_dashes(name)).is_some()
        {
            *name = underscores_to_dashes(name);
        }
        if let Some((_, new)) =
            RENAMED_PROPERTIES.iter().find(|(old, _)| *old == underscores_to_dashes(name))
        {
            *name = Text::new_static(new);
        }
        if *name == "stonith-action" && pair.value.as_deref() == Some("poweroff") {
            pair.value = Some("off".into());
        }
    }
}

fn replacement_default(pair: &NvPair) -> Option<(DefaultsSection, &'static str)> {
    let name = underscores_to_dashes(pair.name.as_ref()?);
    let found = PROPERTIES_MOVED_TO_DEFAULTS.iter().find(|(old, ..)| *old == name);
    found.map(|(_, list, new)| (*list, *new))
}

fn underscores_to_dashes(name: &str) -> Text {
    name.chars().map(|c| if c == '_' { '-' } else { c }).collect()
}

/// Replaces underscores with dashes in the names of known meta attributes.
fn upgrade_meta_names(sets: &mut [NvSet]) {
    for name in sets.iter_mut().flat_map(|set| &mut set.pairs).filter_map(|p| p.name.as_mut()) {
        let is_meta = |name: &str| crate::options::find(crate::options::META, name).is_some();
        if name.contains('_') && is_meta(&underscores_to_dashes(name)) {
            *name = underscores_to_dashes(name);
        }
    }
}

fn upgrade_primitive(primitive: &mut Primitive) {
    upgrade_meta_names(&mut primitive.meta);
    let requires = primitive.operations.ops.iter_mut().filter_map(take_requires).last();
    let has_requires = primitive.meta.iter().any(|set| set.get("requires").is_some());
    if let Some(value) = requires.filter(|_| !has_requires) {
        let id = xml_id(&[&primitive.id, "upgraded-meta"]);
        let pair = NvPair {
            id: Some(xml_id(&[&id, "requires"])),
            name: Some("requires".into()),
            value: Some(value),
            ..NvPair::default()
        };
        primitive.meta.push(NvSet { id: Some(id), pairs: vec![pair], ..NvSet::default() });
    }
}

/// Removes `requires` from a start operation. It is now a resource meta attribute.
fn take_requires(op: &mut Operation) -> Option<Text> {
    if op.kind() != OpKind::Start {
        return None;
    }
    let at = op.attributes.iter().position(|(name, _)| name == "requires")?;
    Some(op.attributes.remove(at).1)
}
