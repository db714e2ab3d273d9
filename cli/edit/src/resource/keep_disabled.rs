//! Keeps a resource disabled when it leaves a disabled group or clone.

use rota_cib::constraint::Role;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Resource;

use super::super::find::{self, ResourceMut};
use super::super::nvsets::set_values;
use super::super::session::EditSession;

const TARGET_ROLE: &str = "target-role";

fn target_role(sets: &[NvSet]) -> Option<Role> {
    sets.iter().find_map(|set| set.get(TARGET_ROLE)).and_then(|word| Role::parse(word))
}

/// Copies `target-role=Stopped` to a group from the clone that is being removed.
pub(super) fn keep_group_disabled(session: &mut EditSession<'_>, id: &str) {
    let Some(Resource::Clone(clone)) = session.config.top_level_resource(id) else { return };
    if target_role(&clone.meta) != Some(Role::Stopped) {
        return;
    }
    let mut ids = session.id_allocator();
    if let Ok(group @ ResourceMut::Group(_)) = find::require_mut(&mut session.config, id) {
        set_values(
            group.meta_mut(),
            &format!("{id}-meta_attributes"),
            &[(TARGET_ROLE, "Stopped")],
            &mut ids,
        );
        session
            .add_message(format!("'{id}' stays disabled; to start it: rota resource enable {id}"));
    }
}

/// Copies an inherited `target-role=Stopped` to a primitive that is leaving its parent, so that it does not start.
pub(super) fn keep_primitive_disabled(session: &mut EditSession<'_>, id: &str) {
    let Some(top_level) = session.config.top_level_resource(id) else { return };
    let primitives = top_level.primitives();
    let own = primitives.iter().find(|one| one.id == id).and_then(|one| target_role(&one.meta));
    let clone = match top_level {
        Resource::Clone(clone) => target_role(&clone.meta),
        _ => None,
    };
    let inherited = top_level.group().and_then(|group| target_role(&group.meta)).or(clone);
    if own.is_some() || inherited != Some(Role::Stopped) {
        return;
    }
    let mut ids = session.id_allocator();
    if let Ok(ResourceMut::Primitive(primitive)) = find::require_mut(&mut session.config, id) {
        let base = format!("{id}-meta_attributes");
        set_values(&mut primitive.meta, &base, &[(TARGET_ROLE, "Stopped")], &mut ids);
        session
            .add_message(format!("'{id}' stays disabled; to start it: rota resource enable {id}"));
    }
}
