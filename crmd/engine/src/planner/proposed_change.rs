//! Finds the running instances whose parameters a change would replace.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Change, Edit, Item, Rules, apply_with};
use rota_cib::nvset::NvSet;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config};
use rota_scheduler::ValidationCalls;
use rota_status::SchedulerContext;
use rota_types::{Text, WallTime};

use crate::state::ClusterState;

/// Whether [`required_validations`] can find any for a change. This is cheap.
pub fn may_change_parameters(change: &Change) -> bool {
    let proposed = Proposed::in_change(change);
    !proposed.resources.is_empty() || !proposed.templates.is_empty()
}

/// The definitions in a change that is not forced.
#[derive(Default)]
struct Proposed<'a> {
    resources: Vec<&'a Resource>,
    templates: Vec<&'a Primitive>,
}

impl<'a> Proposed<'a> {
    fn in_change(change: &'a Change) -> Self {
        let mut proposed = Self::default();
        match change {
            Change::ReplaceConfig(new) if !new.force => proposed.add_all(&new.config),
            Change::Configure(configure) if !configure.force => {
                configure.edits.iter().for_each(|edit| proposed.add(edit));
            }
            _ => {}
        }
        proposed
    }

    fn add(&mut self, edit: &'a Edit) {
        match edit {
            Edit::Put { item, .. } => match &**item {
                Item::Resource(resource) => self.resources.push(resource),
                Item::Template(template) => self.templates.push(template),
                _ => {}
            },
            Edit::ReplaceAll(config) => self.add_all(config),
            Edit::Remove { .. } | Edit::SetProperties { .. } => {}
        }
    }

    fn add_all(&mut self, config: &'a Config) {
        self.resources.extend(&config.resources);
        self.templates.extend(&config.templates);
    }
}

/// The agent calls that must not reject a change before it is committed. A forced change needs none, and neither does
/// one that the commit will refuse. This can be slow, so do not call it on the event loop.
///
/// # Errors
/// When the change would stop an instance because of a secret.
pub fn required_validations(
    state: &ClusterState,
    change: &Change,
    now: WallTime,
    zone: &Zone,
) -> ValidationCalls {
    let changed = redefined_primitives(&state.cib.config, Proposed::in_change(change));
    if changed.is_empty() {
        return Ok(Vec::new());
    }
    let mut cib = Cib::clone(&state.cib);
    if apply_with(&mut cib, change, now, Rules::Live).is_err() {
        return Ok(Vec::new());
    }
    let options = SchedulerContext::default().into_options(zone.clone());
    rota_scheduler::validation_calls(&cib, now, &options, &changed)
}

/// What determines the agent and the parameters of a primitive.
#[derive(PartialEq)]
struct Sources<'a> {
    agent: [&'a Option<Text>; 3],
    parameters: Vec<&'a NvSet>,
}

fn sources<'a>(top: &'a Resource, primitive: &'a Primitive) -> Sources<'a> {
    let of_top = match top {
        Resource::Clone(clone) => clone.parameters.as_slice(),
        Resource::Bundle(bundle) => &bundle.parameters,
        Resource::Primitive(_) | Resource::Group(_) => &[],
    };
    let of_group = top.group().into_iter().flat_map(|group| &group.parameters);
    Sources {
        agent: [&primitive.provider, &primitive.agent, &primitive.template],
        parameters: primitive.parameters.iter().chain(of_group).chain(of_top).collect(),
    }
}

/// The existing primitives whose definition a change edits.
fn redefined_primitives(config: &Config, proposed: Proposed<'_>) -> BTreeSet<Text> {
    let Proposed { resources, mut templates } = proposed;
    templates.retain(|template| !config.templates.contains(template));
    let new = resources
        .into_iter()
        .flat_map(|top| top.primitives().iter().map(move |it| (&it.id, (top, it))));
    let new: BTreeMap<&Text, (&Resource, &Primitive)> = new.collect();
    let old =
        config.resources.iter().flat_map(|top| top.primitives().iter().map(move |it| (top, it)));
    let redefined = old.filter(|&(top, old)| {
        new.get(&old.id).is_some_and(|&(new_top, new)| sources(new_top, new) != sources(top, old))
            || templates.iter().any(|template| old.template.as_ref() == Some(&template.id))
    });
    redefined.map(|(_, primitive)| primitive.id.clone()).collect()
}
