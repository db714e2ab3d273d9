//! What is deleted stops first: its order, the time that its stop may take and what follows if that fails stand in
//! the configuration, and go with it.
//!
//! A group of a volume and its filesystem was deleted. Both were stopped at once, the volume was in use and did not
//! stop, and its host was fenced for that. Another one was, since its database got 20 s to stop and not its 120.

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::fresh::Ids;
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};

use super::super::{find, refs, sets};
use super::group::group_mut;

/// The configuration in which all that goes is stopped. Who stays does not wait for it, and runs on.
pub(super) fn stopped(config: &Config, gone: &BTreeSet<Text>) -> Option<Config> {
    let all = config.resources.iter().flat_map(Resource::ids).map(Text::from);
    let staying: BTreeSet<Text> = all.filter(|id| !gone.contains(id)).collect();
    let names = |constraint: &Constraint, some: &BTreeSet<Text>| {
        let mut alone = Config { constraints: vec![constraint.clone()], ..Config::default() };
        refs::remove_constraints(&mut alone, some);
        alone.constraints.first() != Some(constraint)
    };
    let mut stopped = config.clone();
    stopped
        .constraints
        .retain(|constraint| !names(constraint, gone) || !names(constraint, &staying));
    let mut ids = Ids::all(config);
    for resource in &config.resources {
        let is_whole = gone.contains(resource.id());
        let going = resource.ids().into_iter().filter(|id| gone.contains(*id));
        for id in going {
            // What is inside may have been enabled by itself, and would run on.
            let role = if is_whole && id != resource.id().as_str() { "" } else { "Stopped" };
            let found = find::need(&mut stopped, id).ok()?;
            let base = format!("{id}-meta_attributes");
            sets::set_values(found.meta(), &base, &[("target-role", role)], &mut ids);
        }
        // Behind the last members of a group nobody stops with them.
        if let Some(group) = resource.group().and_then(|group| group_mut(&mut stopped, &group.id)) {
            group.members.sort_by_key(|member| gone.contains(&member.id));
        }
    }
    Some(stopped)
}
