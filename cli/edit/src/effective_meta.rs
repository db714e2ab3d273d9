//! Resolves a resource's effective meta attribute from its own sets, its template, its parents and the defaults.

use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{AgentClass, Primitive};
use rota_cib::{Config, Score, Text};

use super::find::{parent_ids, require_mut};
use super::nvsets::{set_in_first, set_values};
use super::session::EditSession;
use crate::error::UserError;

/// Where a resource's effective meta attribute is defined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MetaOrigin {
    /// The value is set on the resource itself.
    Resource,
    /// The value is set on the resource's template.
    Template,
    /// The value is inherited from the enclosing group, clone or bundle.
    Parent,
    /// The value comes from the resource defaults (`rsc_defaults`).
    Defaults,
}

/// Resolves a resource's effective meta attribute. Returns the value and where it is defined.
pub(super) fn resolve_meta(
    session: &EditSession<'_>,
    id: &str,
    name: &str,
) -> Option<(Text, MetaOrigin)> {
    let config = &session.config;
    let primitive = config.all_primitives().find(|primitive| primitive.id == id);
    let template = primitive.and_then(|one| template_of(config, one));
    let mut layers = vec![(MetaOrigin::Resource, own_meta_sets(config, id))];
    layers.extend(template.map(|template| (MetaOrigin::Template, template.meta.as_slice())));
    layers.extend(
        parent_ids(config, id)
            .iter()
            .map(|parent| (MetaOrigin::Parent, own_meta_sets(config, parent))),
    );
    layers.push((MetaOrigin::Defaults, &config.rsc_defaults));
    // Build the index only if a rule or reference needs it.
    let needs_index = |set: &NvSet| {
        set.id_ref.is_some() || set.rule.is_some() || set.pairs.iter().any(|p| p.id_ref.is_some())
    };
    let is_simple = !layers.iter().any(|(_, sets)| sets.iter().any(needs_index));
    let index = if is_simple { Index::default() } else { Index::new(config) };
    let zone = session.context.zone;
    let context = RuleContext {
        zone,
        agent: primitive.and_then(|one| agent_name(one).or_else(|| agent_name(template?))),
        ..RuleContext::new(session.context.now, &index)
    };
    layers.iter().find_map(|(origin, sets)| {
        resolve(sets, None, &context).get(name).map(|value| (value.clone(), *origin))
    })
}

fn template_of<'c>(config: &'c Config, primitive: &Primitive) -> Option<&'c Primitive> {
    let id = primitive.template.as_ref()?;
    config.templates.iter().find(|template| template.id == *id)
}

fn agent_name(primitive: &Primitive) -> Option<AgentName<'_>> {
    Some(AgentName {
        class: primitive.class.as_ref().map(AgentClass::as_str)?,
        provider: primitive.provider.as_deref(),
        agent: primitive.agent.as_deref()?,
    })
}

/// A resource's own meta attribute sets.
fn own_meta_sets<'c>(config: &'c Config, id: &str) -> &'c [NvSet] {
    let Some(top) = config.top_level_resource(id) else { return &[] };
    if top.id() == id {
        return top.meta();
    }
    let group = top.group().filter(|group| group.id == id).map(|group| &group.meta);
    let inside = || top.primitives().iter().find(|one| one.id == id).map(|one| &one.meta);
    group.or_else(inside).map(Vec::as_slice).unwrap_or_default()
}

/// Sets a meta attribute so that none of the resource's own rules or references overrides it.
pub(super) fn force_meta(
    session: &mut EditSession<'_>,
    id: &str,
    name: &str,
    value: &str,
) -> Result<(), UserError> {
    let base = format!("{id}-meta_attributes");
    let mut ids = session.id_allocator();
    set_values(require_mut(&mut session.config, id)?.meta_mut(), &base, &[(name, value)], &mut ids);
    if resolve_meta(session, id, name).is_some_and(|(effective, _)| effective == value) {
        return Ok(());
    }
    // Append a set with score INFINITY, because the last of the highest-scoring sets wins.
    let strongest =
        NvSet { id: Some(ids.generate(&base)), score: Some(Score::INFINITY), ..NvSet::default() };
    let mut sets = vec![strongest];
    set_in_first(&mut sets, &base, &[(name, value)], &mut ids);
    require_mut(&mut session.config, id)?.meta_mut().extend(sets);
    Ok(())
}
