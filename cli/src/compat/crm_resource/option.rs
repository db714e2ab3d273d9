//! Parameters, meta attributes and utilization of resources.

use rota_cib::change::{Change, Configure, diff};
use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{CloneChild, Primitive, Resource};
use rota_cib::{Cib, Score, Text};
use rota_ids::leaf;

use super::super::args::Args;
use super::super::attribute::several;
use super::super::fail::{Failure, Outcome};
use super::super::result;
use super::super::source::Source;
use super::relations::{Side, colocated};
use super::{TOOL, cloned, find, invalid};
use crate::document::limits;
use crate::host::clock::now;
use rota_tree::{Element, element};

/// The kind of attribute set.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Parameters,
    Meta,
    Utilization,
}

impl Kind {
    fn of(args: &Args) -> Self {
        if args.has("meta") {
            Self::Meta
        } else if args.has("utilization") {
            Self::Utilization
        } else {
            Self::Parameters
        }
    }

    const fn set_name(self) -> &'static str {
        match self {
            Self::Parameters => "instance_attributes",
            Self::Meta => "meta_attributes",
            Self::Utilization => "utilization",
        }
    }
}

fn of_primitive(primitive: &mut Primitive, kind: Kind) -> &mut Vec<NvSet> {
    match kind {
        Kind::Parameters => &mut primitive.parameters,
        Kind::Meta => &mut primitive.meta,
        Kind::Utilization => &mut primitive.utilization,
    }
}

fn of_cloned_group(resource: &mut Resource, kind: Kind) -> Option<&mut Vec<NvSet>> {
    let Resource::Clone(clone) = resource else { return None };
    let CloneChild::Group(group) = &mut clone.child else { return None };
    match kind {
        Kind::Parameters => Some(&mut group.parameters),
        Kind::Meta => Some(&mut group.meta),
        Kind::Utilization => None,
    }
}

/// The sets of resource `id`, at any depth in `resource`.
fn sets<'r>(resource: &'r mut Resource, id: &str, kind: Kind) -> Option<&'r mut Vec<NvSet>> {
    if resource.id() != id {
        let is_cloned_group = matches!(resource, Resource::Clone(_))
            && resource.group().is_some_and(|group| group.id == id);
        return if is_cloned_group {
            of_cloned_group(resource, kind)
        } else {
            let inside = resource.primitives_mut().into_iter().find(|one| one.id == id);
            inside.map(|primitive| of_primitive(primitive, kind))
        };
    }
    match (resource, kind) {
        (Resource::Primitive(one), _) => Some(of_primitive(one, kind)),
        (resource, Kind::Meta) => Some(resource.meta_mut()),
        (Resource::Group(group), Kind::Parameters) => Some(&mut group.parameters),
        (Resource::Clone(clone), Kind::Parameters) => Some(&mut clone.parameters),
        (Resource::Bundle(bundle), Kind::Parameters) => Some(&mut bundle.parameters),
        (_, Kind::Utilization) => None,
    }
}

/// Whether a pair matches `name`, `--set-name` and `--nvpair`.
fn is_meant(set: &NvSet, pair: &NvPair, name: &str, args: &Args) -> bool {
    let fits = |key: &str, id: &Option<Text>| {
        args.value(key).is_none_or(|wanted| id.as_deref() == Some(wanted))
    };
    pair.name.as_deref() == Some(name) && fits("set-name", &set.id) && fits("nvpair", &pair.id)
}

fn holds(set: &NvSet, name: &str, args: &Args) -> bool {
    set.pairs.iter().any(|pair| is_meant(set, pair, name, args))
}

/// The indices of the matching set and pair. Several matches are an error.
fn place(all: &[NvSet], name: &str, args: &Args) -> Result<Option<(usize, usize)>, Failure> {
    let mut found = Vec::new();
    for (at, set) in all.iter().enumerate() {
        let pairs = set.pairs.iter().enumerate();
        let meant = pairs.filter(|(_, pair)| is_meant(set, pair, name, args));
        found.extend(meant.map(|(number, _)| (at, number)));
    }
    if found.len() > 1 {
        let places = found.iter().map(|(set, pair)| (&all[*set], &all[*set].pairs[*pair]));
        return Err(several(TOOL, name, &places.collect::<Vec<_>>()));
    }
    Ok(found.first().copied())
}

/// The sets that give a resource its values, the nearest first.
fn layers(cib: &Cib, holding: &Resource, id: &str, kind: Kind) -> Vec<Vec<NvSet>> {
    let mut copy = holding.clone();
    let mut of = |id: &str| sets(&mut copy, id, kind).map(|all| all.clone()).unwrap_or_default();
    let mut layers = vec![of(id)];
    let inner = holding.primitives().iter().find(|one| one.id == id);
    let template = inner.and_then(|one| one.template.as_ref());
    let template = template.and_then(|id| cib.config.templates.iter().find(|one| one.id == *id));
    layers.extend(template.map(|one| of_primitive(&mut one.clone(), kind).clone()));
    if kind == Kind::Meta {
        layers.extend(holding.group().map(|group| of(&group.id)));
        layers.push(of(holding.id()));
        layers.push(cib.config.rsc_defaults.clone());
    }
    layers
}

/// The effective value, or the one in the set that `--set-name` selects.
fn value(cib: &Cib, holding: &Resource, id: &str, name: &str, args: &Args) -> Option<Text> {
    let layers = layers(cib, holding, id, Kind::of(args));
    if args.has("set-name") {
        let set = layers.iter().flatten().find(|set| holds(set, name, args));
        return set.and_then(|set| set.get(name)).cloned();
    }
    let inner = holding.primitives().iter().find(|one| one.id == id);
    let agent = inner.and_then(|one| {
        let (class, provider) = (one.class.as_ref()?.as_str(), one.provider.as_deref());
        Some(AgentName { class, provider, agent: one.agent.as_deref()? })
    });
    let (index, zone) = (Index::new(&cib.config), rota_settings::system_zone());
    let context = RuleContext { zone: &zone, agent, ..RuleContext::new(now(), &index) };
    layers.iter().find_map(|sets| resolve(sets, None, &context).get(name).cloned())
}

/// `--get-parameter`.
pub fn get(cib: &Cib, id: &str, name: &str, args: &Args, words: &[String]) -> Outcome {
    let holding = find(cib, id)?;
    let value = value(cib, holding, leaf(id), name, args);
    // A missing attribute is reported but is not an error.
    let is_cloned = matches!(holding, Resource::Clone(_)) && holding.id() != id;
    let shown = if is_cloned { format!("{id}:0") } else { id.to_owned() };
    let missing = format!("Attribute '{name}' not found for '{shown}'");
    if args.wants_xml() {
        let mut root = result::begin(TOOL, words);
        let Some(value) = value else { return result::end(root, 0, &missing) };
        let mut list = element("list", &[("name", "attributes"), ("count", "1")]);
        let item = element("item", &[("name", name)]);
        list.children.push(Element { text: value.to_string(), ..item });
        root.children.push(list);
        return result::end(root, 0, "");
    }
    match value {
        Some(value) => crate::output::value(&value),
        None => eprintln!("{missing}"),
    }
    Ok(())
}

/// The resources to change. A meta attribute must also change where a member's own value would override it.
fn targets(holding: &Resource, id: &str, name: &str, args: &Args) -> Vec<Text> {
    if !args.has("meta") || args.has("force") {
        return vec![id.into()];
    }
    let mut copy = holding.clone();
    let mut has_own = |id: &str| {
        sets(&mut copy, id, Kind::Meta)
            .is_some_and(|sets| sets.iter().any(|set| holds(set, name, args)))
    };
    let target: Text = match cloned(holding) {
        Some((clone, child)) if clone == id || child == id => {
            if has_own(child) { child } else { clone }.clone()
        }
        _ => id.into(),
    };
    let group = holding.group().filter(|group| group.id == target);
    let members = group.iter().flat_map(|group| &group.members).map(|member| member.id.clone());
    members.filter(|id| has_own(id)).chain([target]).collect()
}

/// The resource, and with `--recursive` all that are colocated with it, directly or not.
fn with_dependents<'c>(cib: &'c Cib, id: &'c str, args: &Args) -> Vec<&'c str> {
    let (mut ids, mut next) = (vec![id], 0);
    while args.has("recursive") && args.has("meta") && next < ids.len() {
        for (other, colocation) in colocated(&cib.config, ids[next], Side::Dependents) {
            if colocation.score > Some(Score::ZERO) && !ids.contains(&other) {
                ids.push(other);
            }
        }
        next += 1;
    }
    ids
}

/// `--set-parameter`, or without a value `--delete-parameter`. All resources change in one commit.
pub fn change(
    source: &mut Source,
    cib: &Cib,
    id: &str,
    name: &str,
    value: Option<&str>,
    args: &Args,
) -> Outcome {
    let (mut config, mut lines) = (cib.config.clone(), Vec::new());
    let ids = if value.is_some() { with_dependents(cib, leaf(id), args) } else { vec![leaf(id)] };
    for id in ids {
        let holding = find(cib, id)?;
        let resource = config
            .resources
            .iter_mut()
            .find(|resource| resource.id() == holding.id())
            .ok_or_else(invalid)?;
        for target in targets(holding, id, name, args) {
            let (verb, done) = match (sets(resource, &target, Kind::of(args)), value) {
                (Some(all), Some(value)) => ("update", set(all, &target, name, value, args)?),
                (Some(all), None) => {
                    let Some((set, pair)) = place(all, name, args)? else { continue };
                    let pair_id = all[set].pairs.remove(pair).id.unwrap_or_default();
                    ("deletion", format!("Deleted '{target}' option: id={pair_id} name={name}"))
                }
                (None, Some(_)) => return Err(invalid()),
                (None, None) => continue,
            };
            match cloned(holding).filter(|_| target != id) {
                Some((clone, _)) if *clone == target => lines.push(format!(
                    "Performing {verb} of '{name}' on '{target}', the parent of '{id}'"
                )),
                Some((_, child)) if *child == target => lines.push(format!(
                    "Performing {verb} of '{name}' on '{target}', whose own value takes precedence, and not on \
                     '{id}'"
                )),
                _ => {}
            }
            lines.push(done);
        }
    }
    limits::check(&cib.config, &config).map_err(crate::error::Error::from)?;
    match diff(&cib.config, &config) {
        edits if edits.is_empty() => source.is_so_already(cib)?,
        edits => source.change(&Change::Configure(Configure { edits, ..Configure::default() }))?,
    }
    lines.iter().filter(|_| !args.has("quiet")).for_each(|line| out!("{line}"));
    Ok(())
}

/// Sets a value, and returns the line that reports it.
fn set(
    all: &mut Vec<NvSet>,
    target: &str,
    name: &str,
    value: &str,
    args: &Args,
) -> Result<String, Failure> {
    let kind = Kind::of(args);
    let mut new_set = None;
    let pair_id = match place(all, name, args)? {
        Some((set, pair)) => {
            let pair = &mut all[set].pairs[pair];
            pair.value = Some(value.into());
            pair.id.clone().unwrap_or_default()
        }
        None => {
            let default = || format!("{target}-{}", kind.set_name());
            let set_id: Text = args.value("set-name").map_or_else(default, str::to_owned).into();
            new_set = Some(set_id.clone());
            let usual = || rota_cib::change::xml_id(&[&set_id, name]);
            let pair_id = args.value("nvpair").map_or_else(usual, Text::from);
            let pair = NvPair {
                id: Some(pair_id.clone()),
                name: Some(name.into()),
                value: Some(value.into()),
                ..NvPair::default()
            };
            match all.iter_mut().find(|set| set.id.as_ref() == Some(&set_id)) {
                Some(set) => set.pairs.push(pair),
                None => all.push(NvSet { id: Some(set_id), pairs: vec![pair], ..NvSet::default() }),
            }
            pair_id
        }
    };
    let set = new_set.map(|set| format!(" set={set}")).unwrap_or_default();
    Ok(format!("Set '{target}' option: id={pair_id}{set} name={name} value={value}"))
}
