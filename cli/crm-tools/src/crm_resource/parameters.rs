//! Parameters, meta attributes and utilization of resources.

use rota_cib::change::{Change, Configure, diff};
use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{CloneChild, Primitive, Resource};
use rota_cib::{Cib, Score, Text};
use rota_client::host::clock::now;
use rota_client::out;
use rota_edit::document::limits;
use rota_types::strip_instance_suffix;

use super::super::args::Args;
use super::super::attribute::ambiguous_attribute_error;
use super::super::cib_source::CibSource;
use super::super::failure::{Failure, ToolResult};
use super::super::xml_output;
use super::constraint_tree::{ColocationSide, colocated_resources};
use super::{
    TOOL_NAME, clone_and_child_ids, element_attribute, find_top_level, invalid_config_failure,
};
use rota_cib::dom::{Element, element};

/// The kind of attribute set.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SetKind {
    Parameters,
    Meta,
    Utilization,
}

impl SetKind {
    fn from_args(args: &Args) -> Self {
        if args.has("meta") {
            Self::Meta
        } else if args.has("utilization") {
            Self::Utilization
        } else {
            Self::Parameters
        }
    }

    const fn element_name(self) -> &'static str {
        match self {
            Self::Parameters => "instance_attributes",
            Self::Meta => "meta_attributes",
            Self::Utilization => "utilization",
        }
    }
}

fn primitive_sets_mut(primitive: &mut Primitive, kind: SetKind) -> &mut Vec<NvSet> {
    match kind {
        SetKind::Parameters => &mut primitive.parameters,
        SetKind::Meta => &mut primitive.meta,
        SetKind::Utilization => &mut primitive.utilization,
    }
}

fn cloned_group_sets_mut(resource: &mut Resource, kind: SetKind) -> Option<&mut Vec<NvSet>> {
    let Resource::Clone(clone) = resource else { return None };
    let CloneChild::Group(group) = &mut clone.child else { return None };
    match kind {
        SetKind::Parameters => Some(&mut group.parameters),
        SetKind::Meta => Some(&mut group.meta),
        SetKind::Utilization => None,
    }
}

/// The attribute sets of resource `id`, which may be nested at any depth in `resource`.
fn resource_sets_mut<'r>(
    resource: &'r mut Resource,
    id: &str,
    kind: SetKind,
) -> Option<&'r mut Vec<NvSet>> {
    if resource.id() != id {
        let is_cloned_group = matches!(resource, Resource::Clone(_))
            && resource.group().is_some_and(|group| group.id == id);
        return if is_cloned_group {
            cloned_group_sets_mut(resource, kind)
        } else {
            let inside = resource.primitives_mut().into_iter().find(|one| one.id == id);
            inside.map(|primitive| primitive_sets_mut(primitive, kind))
        };
    }
    match (resource, kind) {
        (Resource::Primitive(one), _) => Some(primitive_sets_mut(one, kind)),
        (resource, SetKind::Meta) => Some(resource.meta_mut()),
        (Resource::Group(group), SetKind::Parameters) => Some(&mut group.parameters),
        (Resource::Clone(clone), SetKind::Parameters) => Some(&mut clone.parameters),
        (Resource::Bundle(bundle), SetKind::Parameters) => Some(&mut bundle.parameters),
        (_, SetKind::Utilization) => None,
    }
}

/// Whether a pair matches `name`, `--set-name` and `--nvpair`.
fn pair_matches(set: &NvSet, pair: &NvPair, name: &str, args: &Args) -> bool {
    let matches_id = |key: &str, id: &Option<Text>| {
        args.value(key).is_none_or(|wanted| id.as_deref() == Some(wanted))
    };
    pair.name.as_deref() == Some(name)
        && matches_id("set-name", &set.id)
        && matches_id("nvpair", &pair.id)
}

fn has_matching_pair(set: &NvSet, name: &str, args: &Args) -> bool {
    set.pairs.iter().any(|pair| pair_matches(set, pair, name, args))
}

/// The indices of the matching set and pair. Several matches are an error.
fn find_pair_index(
    nv_sets: &[NvSet],
    name: &str,
    args: &Args,
) -> Result<Option<(usize, usize)>, Failure> {
    let mut found = Vec::new();
    for (at, set) in nv_sets.iter().enumerate() {
        let pairs = set.pairs.iter().enumerate();
        let matching = pairs.filter(|(_, pair)| pair_matches(set, pair, name, args));
        found.extend(matching.map(|(number, _)| (at, number)));
    }
    if found.len() > 1 {
        let places = found.iter().map(|(set, pair)| (&nv_sets[*set], &nv_sets[*set].pairs[*pair]));
        return Err(ambiguous_attribute_error(TOOL_NAME, name, &places.collect::<Vec<_>>()));
    }
    Ok(found.first().copied())
}

/// A resource's own and inherited attribute sets, highest precedence first.
fn inherited_sets(cib: &Cib, top_level: &Resource, id: &str, kind: SetKind) -> Vec<Vec<NvSet>> {
    let mut copy = top_level.clone();
    let mut sets_for = |id: &str| {
        resource_sets_mut(&mut copy, id, kind).map(|nv_sets| nv_sets.clone()).unwrap_or_default()
    };
    let mut layers = vec![sets_for(id)];
    let inner = top_level.primitives().iter().find(|one| one.id == id);
    let template = inner.and_then(|one| one.template.as_ref());
    let template = template.and_then(|id| cib.config.templates.iter().find(|one| one.id == *id));
    layers.extend(template.map(|one| primitive_sets_mut(&mut one.clone(), kind).clone()));
    if kind == SetKind::Meta {
        layers.extend(top_level.group().map(|group| sets_for(&group.id)));
        layers.push(sets_for(top_level.id()));
        layers.push(cib.config.rsc_defaults.clone());
    }
    layers
}

/// The attribute's effective value, or its value in the set that `--set-name` selects.
fn effective_value(
    cib: &Cib,
    top_level: &Resource,
    id: &str,
    name: &str,
    args: &Args,
) -> Option<Text> {
    let layers = inherited_sets(cib, top_level, id, SetKind::from_args(args));
    if args.has("set-name") {
        let set = layers.iter().flatten().find(|set| has_matching_pair(set, name, args));
        return set.and_then(|set| set.get(name)).cloned();
    }
    let inner = top_level.primitives().iter().find(|one| one.id == id);
    let agent = inner.and_then(|one| {
        let (class, provider) = (one.class.as_ref()?.as_str(), one.provider.as_deref());
        Some(AgentName { class, provider, agent: one.agent.as_deref()? })
    });
    let (index, zone) = (Index::new(&cib.config), rota_settings::system_zone());
    let context = RuleContext { zone: &zone, agent, ..RuleContext::new(now(), &index) };
    layers.iter().find_map(|sets| resolve(sets, None, &context).get(name).cloned())
}

/// Prints a resource's parameter, meta attribute or utilization value, for `--get-parameter`.
pub fn get_parameter(cib: &Cib, id: &str, name: &str, args: &Args, argv: &[String]) -> ToolResult {
    let top_level = find_top_level(cib, id)?;
    let value = if args.has("element") {
        element_attribute::get(&cib.config, strip_instance_suffix(id), name)
    } else {
        effective_value(cib, top_level, strip_instance_suffix(id), name, args)
    };
    // A missing attribute is reported but is not an error.
    let is_cloned = matches!(top_level, Resource::Clone(_)) && top_level.id() != id;
    let shown = if is_cloned { format!("{id}:0") } else { id.to_owned() };
    let missing = format!("Attribute '{name}' not found for '{shown}'");
    if args.wants_xml() {
        let mut root = xml_output::new_envelope(TOOL_NAME, argv);
        let Some(value) = value else { return xml_output::print_envelope(root, 0, &missing) };
        let mut list = element("list", &[("name", "attributes"), ("count", "1")]);
        let item = element("item", &[("name", name)]);
        list.children.push(Element { text: value.to_string(), ..item });
        root.children.push(list);
        return xml_output::print_envelope(root, 0, "");
    }
    match value {
        Some(value) => rota_client::output::print_value(&value),
        None => eprintln!("{missing}"),
    }
    Ok(())
}

/// The ids of the resources to update. For a meta attribute, these include members whose own value would override the
/// new one.
fn update_targets(top_level: &Resource, id: &str, name: &str, args: &Args) -> Vec<Text> {
    if !args.has("meta") || args.has("force") {
        return vec![id.into()];
    }
    let mut copy = top_level.clone();
    let mut has_own = |id: &str| {
        resource_sets_mut(&mut copy, id, SetKind::Meta)
            .is_some_and(|sets| sets.iter().any(|set| has_matching_pair(set, name, args)))
    };
    let target: Text = match clone_and_child_ids(top_level) {
        Some((clone, child)) if clone == id || child == id => {
            if has_own(child) { child } else { clone }.clone()
        }
        _ => id.into(),
    };
    let group = top_level.group().filter(|group| group.id == target);
    let members = group.iter().flat_map(|group| &group.members).map(|member| member.id.clone());
    members.filter(|id| has_own(id)).chain([target]).collect()
}

/// The resource `id`, plus, with `--recursive --meta`, all resources directly or indirectly colocated with it.
fn with_dependents<'c>(cib: &'c Cib, id: &'c str, args: &Args) -> Vec<&'c str> {
    let (mut ids, mut next) = (vec![id], 0);
    while args.has("recursive") && args.has("meta") && next < ids.len() {
        for (other, colocation) in
            colocated_resources(&cib.config, ids[next], ColocationSide::Dependents)
        {
            if colocation.score > Some(Score::ZERO) && !ids.contains(&other) {
                ids.push(other);
            }
        }
        next += 1;
    }
    ids
}

/// `--set-parameter`, or without a value `--delete-parameter`. All resources change in one commit.
pub fn change_parameter(
    source: &mut CibSource,
    cib: &Cib,
    id: &str,
    name: &str,
    value: Option<&str>,
    args: &Args,
) -> ToolResult {
    if args.has("element") {
        return element_attribute::set(source, strip_instance_suffix(id), name, value, args);
    }
    let (mut config, mut lines) = (cib.config.clone(), Vec::new());
    let ids = if value.is_some() {
        with_dependents(cib, strip_instance_suffix(id), args)
    } else {
        vec![strip_instance_suffix(id)]
    };
    for id in ids {
        let top_level = find_top_level(cib, id)?;
        let resource = config
            .resources
            .iter_mut()
            .find(|resource| resource.id() == top_level.id())
            .ok_or_else(invalid_config_failure)?;
        for target in update_targets(top_level, id, name, args) {
            let (verb, message) =
                match (resource_sets_mut(resource, &target, SetKind::from_args(args)), value) {
                    (Some(nv_sets), Some(value)) => {
                        ("update", set_value(nv_sets, &target, name, value, args)?)
                    }
                    (Some(nv_sets), None) => {
                        let Some((set, pair)) = find_pair_index(nv_sets, name, args)? else {
                            continue;
                        };
                        let pair_id = nv_sets[set].pairs.remove(pair).id.unwrap_or_default();
                        ("deletion", format!("Deleted '{target}' option: id={pair_id} name={name}"))
                    }
                    (None, Some(_)) => return Err(invalid_config_failure()),
                    (None, None) => continue,
                };
            match clone_and_child_ids(top_level).filter(|_| target != id) {
                Some((clone, _)) if *clone == target => lines.push(format!(
                    "Performing {verb} of '{name}' on '{target}', the parent of '{id}'"
                )),
                Some((_, child)) if *child == target => lines.push(format!(
                    "Performing {verb} of '{name}' on '{target}', whose own value takes precedence, and not on \
                     '{id}'"
                )),
                _ => {}
            }
            lines.push(message);
        }
    }
    limits::check_size_limits(&cib.config, &config).map_err(rota_edit::error::Error::from)?;
    match diff(&cib.config, &config) {
        edits if edits.is_empty() => source.confirm_unchanged(cib)?,
        edits => {
            source.commit_change(&Change::Configure(Configure { edits, ..Configure::default() }))?
        }
    }
    lines.iter().filter(|_| !args.has("quiet")).for_each(|line| out!("{line}"));
    Ok(())
}

/// Sets a value, and returns the line that reports it.
fn set_value(
    nv_sets: &mut Vec<NvSet>,
    target: &str,
    name: &str,
    value: &str,
    args: &Args,
) -> Result<String, Failure> {
    let kind = SetKind::from_args(args);
    let mut new_set = None;
    let pair_id = match find_pair_index(nv_sets, name, args)? {
        Some((set, pair)) => {
            let pair = &mut nv_sets[set].pairs[pair];
            pair.value = Some(value.into());
            pair.id.clone().unwrap_or_default()
        }
        None => {
            let default = || format!("{target}-{}", kind.element_name());
            let set_id: Text = args.value("set-name").map_or_else(default, str::to_owned).into();
            new_set = Some(set_id.clone());
            let default_id = || rota_cib::change::xml_id(&[&set_id, name]);
            let pair_id = args.value("nvpair").map_or_else(default_id, Text::from);
            let pair = NvPair {
                id: Some(pair_id.clone()),
                name: Some(name.into()),
                value: Some(value.into()),
                ..NvPair::default()
            };
            match nv_sets.iter_mut().find(|set| set.id.as_ref() == Some(&set_id)) {
                Some(set) => set.pairs.push(pair),
                None => {
                    nv_sets.push(NvSet { id: Some(set_id), pairs: vec![pair], ..NvSet::default() })
                }
            }
            pair_id
        }
    };
    let set = new_set.map(|set| format!(" set={set}")).unwrap_or_default();
    Ok(format!("Set '{target}' option: id={pair_id}{set} name={name} value={value}"))
}
