//! Keeps a resource disabled when it leaves a disabled group or clone.

use rota_cib::constraint::Role;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Resource;

use super::super::find::{self, Found};
use super::super::sets::set_values;
use super::super::work::Work;

const ROLE: &str = "target-role";

fn says(sets: &[NvSet]) -> Option<Role> {
    sets.iter().find_map(|set| set.get(ROLE)).and_then(|word| Role::parse(word))
}

/// Copies `target-role=Stopped` to a group from the clone that is being removed.
pub(super) fn keep_group(work: &mut Work<'_>, id: &str) {
    let Some(Resource::Clone(clone)) = work.config.resource_holding(id) else { return };
    if says(&clone.meta) != Some(Role::Stopped) {
        return;
    }
    let mut ids = work.ids();
    if let Ok(group @ Found::Group(_)) = find::need(&mut work.config, id) {
        set_values(group.meta(), &format!("{id}-meta_attributes"), &[(ROLE, "Stopped")], &mut ids);
        work.remark(format!("'{id}' stays disabled; to start it: rota resource enable {id}"));
    }
}

/// Copies an inherited `target-role=Stopped` to a primitive that is leaving its parent, so that it does not start.
pub(super) fn keep(work: &mut Work<'_>, id: &str) {
    let Some(holding) = work.config.resource_holding(id) else { return };
    let primitives = holding.primitives();
    let own = primitives.iter().find(|one| one.id == id).and_then(|one| says(&one.meta));
    let clone = match holding {
        Resource::Clone(clone) => says(&clone.meta),
        _ => None,
    };
    let around = holding.group().and_then(|group| says(&group.meta)).or(clone);
    if own.is_some() || around != Some(Role::Stopped) {
        return;
    }
    let mut ids = work.ids();
    if let Ok(Found::Primitive(primitive)) = find::need(&mut work.config, id) {
        let base = format!("{id}-meta_attributes");
        set_values(&mut primitive.meta, &base, &[(ROLE, "Stopped")], &mut ids);
        work.remark(format!("'{id}' stays disabled; to start it: rota resource enable {id}"));
    }
}
