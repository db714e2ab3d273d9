//! `--apply`: the commands are carried out on an empty configuration, and what comes of them is put
//! into the cluster's, as one change. So it can be done again and again.

use rota_cib::change::{
    Author, Change, Configure, Edit, Item, List, Place, apply as apply_change, diff,
};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{AgentClass, Group, Primitive, Resource};
use rota_cib::{Cib, Config, Text};
use rota_topology::{Cluster, Plan};

use super::agents::AskedOnce;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::document::difference;
use crate::edit::{Context, Request};
use crate::error::Error;
use crate::host::clock::now;
use crate::transaction::CibFile;

/// The options that plans set. All others are people's: nothing that somebody disabled is started because a
/// spec is applied.
const OF_PLANS: [&str; 10] = [
    "clone-max",
    "clone-node-max",
    "failure-timeout",
    "interleave",
    "notify",
    "ordered",
    "promotable",
    "promoted-max",
    "promoted-node-max",
    "resource-stickiness",
];

/// The password of the examples.
const NO_PASSWORD: &str = "CHANGE-ME";

const FILES: &str = "The services read their own files, which may have to change with it: write them with \
                     --output DIR, install them, and have the services read them again";

/// Makes the plan the configuration of the cluster, or of a file.
///
/// # Errors
/// When none of the plan's clusters has these members, or something is refused. Nothing has changed
/// then.
pub fn apply(plan: &Plan, options: &Words<'_>, file: Option<&str>) -> Result<(), Error> {
    let Some(file) = file else {
        let mut client = Client::connect()?;
        client.catch_up()?;
        let (cib, _) = client.cib_and_name(Histories::LeftOut)?;
        if let Some(change) = changes(plan, options, &cib)? {
            client.change(&change)?;
            out!("The cluster starts what is new: 'rota status'");
        }
        return Ok(());
    };
    let file = CibFile::open(file)?;
    let change = changes(plan, options, &file.cib)?;
    file.commit(change.as_slice())
}

/// Says what changes, and gives the change if there is any and it is wanted.
fn changes(plan: &Plan, options: &Words<'_>, cib: &Cib) -> Result<Option<Change>, Error> {
    let cluster = own(plan, cib)?;
    let force = options.has("--force");
    let is_example = |word: &String| word.ends_with(&format!("={NO_PASSWORD}"));
    if !force && cluster.commands.iter().any(|command| command.words().iter().any(is_example)) {
        return Err(Error::Doubted(format!(
            "the spec still has the password {NO_PASSWORD}; write the real one, or use --force"
        )));
    }
    let wanted = with_plan(cluster, cib, force)?;
    let edits = diff(&cib.config, &wanted);
    if edits.is_empty() {
        out!("nothing to change: '{}' is configured as the spec says", cluster.name);
        return Ok(None);
    }
    let known = items(&diff(&Config::default(), &cib.config));
    let back = diff(&wanted, &cib.config);
    for edit in edits.chunks(1) {
        let Some(item) = items(edit).pop() else { continue };
        match known.contains(&item) {
            true => out!("changed: {}\n{}", item.1, difference::of_edits(edit, &back).trim_end()),
            false => out!("new: {}", item.1),
        }
    }
    out!("{FILES}");
    let author = Author { client: "rota".into(), ..Author::default() };
    let change = Configure { base: Some(cib.header.version), edits, force, author };
    Ok((!options.has("--dry-run")).then_some(Change::Configure(change)))
}

/// What edits put.
fn items(edits: &[Edit]) -> Vec<(List, Text)> {
    let item = |edit: &Edit| match edit {
        Edit::Put { item, .. } => Some(item.key()),
        Edit::Remove { .. } | Edit::SetProperties { .. } | Edit::ReplaceAll(_) => None,
    };
    edits.iter().filter_map(item).collect()
}

/// The plan's cluster that this one is, by its members.
fn own<'p>(plan: &'p Plan, cib: &Cib) -> Result<&'p Cluster, Error> {
    let sorted = |mut names: Vec<String>| {
        names.sort();
        names
    };
    let here = sorted(cib.config.nodes.iter().map(|node| node.uname.to_string()).collect());
    let found = plan.clusters.iter().find(|one| sorted(one.members.clone()) == here);
    found.ok_or_else(|| {
        let known =
            plan.clusters.iter().map(|one| format!("{}: {}", one.name, one.members.join(" ")));
        Error::Refused(format!(
            "this cluster has the members {}, but the spec lists {}. Let the missing hosts join \
             ('rota cluster token'), or correct the spec",
            here.join(" "),
            known.collect::<Vec<_>>().join("; ")
        ))
    })
}

/// The configuration with all in it that the plan wants; the rest stays as it is.
fn with_plan(cluster: &Cluster, cib: &Cib, force: bool) -> Result<Config, Error> {
    let empty = Config { nodes: cib.config.nodes.clone(), ..Config::default() };
    let planned = from_nothing(cluster, &empty, force)?;
    let mut edits = diff(&empty, &planned);
    for edit in &mut edits {
        let Edit::Put { item, place } = edit else { continue };
        *place = Place::Same;
        match &mut **item {
            Item::Resource(new) => keep_of_people(new, &cib.config, &planned),
            Item::Tag(tag) => tag.references.extend(dropped(&tag.id, &tag.references, &cib.config)),
            _ => {}
        }
    }
    let mut cib = cib.clone();
    // Whether the result is valid is said when it is handed in.
    let asked = Configure { edits, force: true, ..Configure::default() };
    change_to(&mut cib, &Change::Configure(asked))?;
    Ok(cib.config)
}

fn from_nothing(cluster: &Cluster, empty: &Config, force: bool) -> Result<Config, Error> {
    let agents = AskedOnce::default();
    let mut cib = Cib { config: empty.clone(), ..Cib::default() };
    for command in &cluster.commands {
        let mut words = command.words();
        words.extend(force.then(|| "--force".to_owned()));
        let context =
            Context { cib: &cib, agents: &agents, local_node: None, now: now(), restraint: None };
        let outcome = Request::parse(&words)
            .and_then(|request| request.run(&context))
            .map_err(|error| Error::Refused(format!("{command}\n{error}")))?;
        for change in outcome.changes_for(&cib, Author::default()) {
            change_to(&mut cib, &change)?;
        }
    }
    Ok(cib.config)
}

fn change_to(cib: &mut Cib, change: &Change) -> Result<(), Error> {
    let done = apply_change(cib, change, now());
    done.map(drop).map_err(|refused| Error::Refused(refused.to_string()))
}

fn keep_of_people(new: &mut Resource, config: &Config, planned: &Config) {
    let Some(old) = config.resources.iter().find(|old| old.id() == new.id()) else { return };
    keep(new.meta_mut(), old.meta(), &OF_PLANS);
    if let (Resource::Group(new), Resource::Group(old)) = (&mut *new, old) {
        keep_members(new, old, planned);
    }
    for new in new.primitives_mut() {
        let Some(old) = old.primitives().iter().find(|old| old.id == new.id) else { continue };
        keep(&mut new.meta, &old.meta, &OF_PLANS);
        // Of a fence device the spec names all parameters; another agent takes other ones.
        let agent = |one: &Primitive| (one.provider.clone(), one.agent.clone());
        if new.class != Some(AgentClass::Stonith) && agent(new) == agent(old) {
            keep(&mut new.parameters, &old.parameters, &[]);
        }
    }
}

/// What somebody put into a group of the plan stays there, behind the same member as before.
fn keep_members(new: &mut Group, old: &Group, planned: &Config) {
    for (at, member) in old.members.iter().enumerate() {
        // The plan may have it elsewhere by now.
        if planned.resource_holding(&member.id).is_some() {
            continue;
        }
        let place = |one: &Primitive| new.members.iter().position(|known| known.id == one.id);
        let before = old.members[..at].iter().rev().find_map(place);
        new.members.insert(before.map_or(0, |before| before + 1), member.clone());
        let (id, group) = (&member.id, &new.id);
        out!("not in the spec: {id} in {group}. It stays; to remove it: rota resource delete {id}");
    }
}

/// Takes over what `new` does not set, save what has one of these names.
fn keep(new: &mut Vec<NvSet>, old: &[NvSet], not: &[&str]) {
    let Some(old) = old.first() else { return };
    let is_set = |name: &str| {
        new.iter().flat_map(|set| &set.pairs).any(|pair| pair.name.as_deref() == Some(name))
    };
    let is_theirs =
        |pair: &&NvPair| pair.name.as_deref().is_some_and(|n| !not.contains(&n) && !is_set(n));
    let theirs: Vec<NvPair> = old.pairs.iter().filter(is_theirs).cloned().collect();
    match new.first_mut() {
        Some(set) => set.pairs.extend(theirs),
        None => new.push(NvSet { pairs: theirs, ..old.clone() }),
    }
}

/// Services of an earlier spec that are still there. They stay in the tag until somebody deletes
/// them, so that they are not forgotten.
fn dropped(tag: &Text, wanted: &[Text], config: &Config) -> Vec<Text> {
    let old = config.tags.iter().find(|old| old.id == *tag);
    let old = old.into_iter().flat_map(|old| &old.references);
    let dropped: Vec<Text> = old.filter(|id| !wanted.contains(id)).cloned().collect();
    for id in &dropped {
        out!("no longer in the spec: {id}. It stays; to remove it: rota resource delete {id}");
    }
    dropped
}
