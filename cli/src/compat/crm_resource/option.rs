//! Parameters, meta attributes and utilization of resources.

use rota_cib::change::{Change, Configure, Edit, Item, Place};
use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{CloneChild, Primitive, Resource};
use rota_cib::{Cib, Text};
use rota_ids::leaf;

use super::super::args::Args;
use super::super::attribute::several;
use super::super::fail::{Failure, Outcome};
use super::super::result;
use super::super::source::Source;
use super::{TOOL, cloned, find, invalid};
use crate::host::clock::now;
use rota_tree::{Element, element};

/// Which sets of a resource are meant.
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

/// The sets of the resource of this id, wherever in `resource` it stands.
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

/// Whether a pair in a set is one that is meant.
fn is_meant(set: &NvSet, pair: &NvPair, name: &str, args: &Args) -> bool {
    let fits = |key: &str, id: &Option<Text>| {
        args.value(key).is_none_or(|wanted| id.as_deref() == Some(wanted))
    };
    pair.name.as_deref() == Some(name) && fits("set-name", &set.id) && fits("nvpair", &pair.id)
}

fn holds(set: &NvSet, name: &str, args: &Args) -> bool {
    set.pairs.iter().any(|pair| is_meant(set, pair, name, args))
}

/// The numbers of the set and of the pair in it that are meant.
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

/// The value that counts now; of a set that is named, its own.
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
    // An agent that asks for what is not there is told so, and goes on.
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
        Some(value) => out!("{value}"),
        None => eprintln!("{missing}"),
    }
    Ok(())
}

/// Whose option is changed.
#[derive(Clone, Copy)]
enum Whose {
    /// That of the resource that was named.
    Its,
    /// That of the clone around it.
    Around,
    /// That of what the clone is of, whose own value counts.
    Inside,
}

impl Whose {
    /// Says so, where it is another one's than was named.
    fn tell(self, doing: &str, name: &str, target: &str, id: &str) {
        match self {
            Self::Its => {}
            Self::Around => {
                out!("Performing {doing} of '{name}' on '{target}', the parent of '{id}'")
            }
            Self::Inside => out!(
                "Performing {doing} of '{name}' on '{target}', whose own value counts, and not on '{id}'"
            ),
        }
    }
}

/// Which resource's meta attribute is changed: a clone's, rather than that of what it clones, unless that
/// has a value of its own.
fn target(cib: &Cib, id: &str, name: &str, kind: Kind, args: &Args) -> (Text, Whose) {
    let id = leaf(id);
    let asks_for_meta = kind == Kind::Meta && !args.has("force");
    let holding = cib.config.resource_holding(id).filter(|_| asks_for_meta);
    let Some((clone, child)) = holding.and_then(cloned) else { return (id.into(), Whose::Its) };
    let mut copy = holding.cloned();
    let own = copy.as_mut().and_then(|copy| sets(copy, child, kind));
    let has_own = own.is_some_and(|sets| sets.iter().any(|set| holds(set, name, args)));
    match has_own {
        true if clone == id => (child.clone(), Whose::Inside),
        false if child == id => (clone.clone(), Whose::Around),
        _ => (id.into(), Whose::Its),
    }
}

/// `--set-parameter`.
pub fn set(
    source: &mut Source,
    cib: &Cib,
    id: &str,
    name: &str,
    value: &str,
    args: &Args,
) -> Outcome {
    let kind = Kind::of(args);
    let (target, whose) = target(cib, id, name, kind, args);
    let mut resource = find(cib, &target)?.clone();
    let all = sets(&mut resource, &target, kind).ok_or_else(invalid)?;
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
    put(source, resource)?;
    if args.has("quiet") {
        return Ok(());
    }
    whose.tell("update", name, &target, id);
    let set = new_set.map(|set| format!(" set={set}")).unwrap_or_default();
    out!("Set '{target}' option: id={pair_id}{set} name={name} value={value}");
    Ok(())
}

/// `--delete-parameter`.
pub fn delete(source: &mut Source, cib: &Cib, id: &str, name: &str, args: &Args) -> Outcome {
    let kind = Kind::of(args);
    let (target, whose) = target(cib, id, name, kind, args);
    let mut resource = find(cib, &target)?.clone();
    let Some(all) = sets(&mut resource, &target, kind) else { return source.is_so_already(cib) };
    let Some((set, pair)) = place(all, name, args)? else { return source.is_so_already(cib) };
    let pair_id = all[set].pairs.remove(pair).id;
    put(source, resource)?;
    whose.tell("deletion", name, &target, id);
    out!("Deleted '{target}' option: id={} name={name}", pair_id.unwrap_or_default());
    Ok(())
}

fn put(source: &mut Source, resource: Resource) -> Result<(), Failure> {
    let item = Box::new(Item::Resource(resource));
    let edits = vec![Edit::Put { item, place: Place::Same }];
    source.change(&Change::Configure(Configure { edits, ..Configure::default() }))
}
