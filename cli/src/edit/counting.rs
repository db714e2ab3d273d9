//! Resolves a resource's effective meta attribute from its own sets, its template, its parents and the defaults.

use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{AgentClass, Primitive};
use rota_cib::{Config, Score, Text};

use super::find::{need, parents};
use super::sets::{set_in_first, set_values};
use super::work::Work;
use crate::error::UserError;

/// Where a value is defined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// With the resource itself.
    Own,
    /// With its template.
    Template,
    /// With the group, clone or bundle around it.
    Around,
    /// In the defaults of all resources.
    Defaults,
}

/// The effective value and its origin.
pub(super) fn meta(work: &Work<'_>, id: &str, name: &str) -> Option<(Text, Place)> {
    let config = &work.config;
    let primitive = config.all_primitives().find(|primitive| primitive.id == id);
    let template = primitive.and_then(|one| template_of(config, one));
    let mut layers = vec![(Place::Own, own(config, id))];
    layers.extend(template.map(|template| (Place::Template, template.meta.as_slice())));
    layers.extend(parents(config, id).iter().map(|parent| (Place::Around, own(config, parent))));
    layers.push((Place::Defaults, &config.rsc_defaults));
    // Build the index only if a rule or reference needs it.
    let refers = |set: &NvSet| {
        set.id_ref.is_some() || set.rule.is_some() || set.pairs.iter().any(|p| p.id_ref.is_some())
    };
    let is_simple = !layers.iter().any(|(_, sets)| sets.iter().any(refers));
    let index = if is_simple { Index::default() } else { Index::new(config) };
    let zone = rota_settings::system_zone();
    let context = RuleContext {
        zone: &zone,
        agent: primitive.and_then(|one| agent(one).or_else(|| agent(template?))),
        ..RuleContext::new(work.context.now, &index)
    };
    layers.iter().find_map(|(place, sets)| {
        resolve(sets, None, &context).get(name).map(|value| (value.clone(), *place))
    })
}

fn template_of<'c>(config: &'c Config, primitive: &Primitive) -> Option<&'c Primitive> {
    let id = primitive.template.as_ref()?;
    config.templates.iter().find(|template| template.id == *id)
}

fn agent(primitive: &Primitive) -> Option<AgentName<'_>> {
    Some(AgentName {
        class: primitive.class.as_ref().map(AgentClass::as_str)?,
        provider: primitive.provider.as_deref(),
        agent: primitive.agent.as_deref()?,
    })
}

/// A resource's own meta attribute sets.
fn own<'c>(config: &'c Config, id: &str) -> &'c [NvSet] {
    let Some(top) = config.resource_holding(id) else { return &[] };
    if top.id() == id {
        return top.meta();
    }
    let group = top.group().filter(|group| group.id == id).map(|group| &group.meta);
    let inside = || top.primitives().iter().find(|one| one.id == id).map(|one| &one.meta);
    group.or_else(inside).map(Vec::as_slice).unwrap_or_default()
}

/// Sets a meta attribute so that none of the resource's own rules or references overrides it.
pub(super) fn insist(
    work: &mut Work<'_>,
    id: &str,
    name: &str,
    value: &str,
) -> Result<(), UserError> {
    let base = format!("{id}-meta_attributes");
    let mut ids = work.ids();
    set_values(need(&mut work.config, id)?.meta(), &base, &[(name, value)], &mut ids);
    if meta(work, id, name).is_some_and(|(counts, _)| counts == value) {
        return Ok(());
    }
    // Of several sets of the highest score the last one wins.
    let strongest =
        NvSet { id: Some(ids.fresh(&base)), score: Some(Score::INFINITY), ..NvSet::default() };
    let mut sets = vec![strongest];
    set_in_first(&mut sets, &base, &[(name, value)], &mut ids);
    need(&mut work.config, id)?.meta().extend(sets);
    Ok(())
}
