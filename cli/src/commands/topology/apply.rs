//! `--apply`: runs the generated commands on an empty configuration and merges the result into the cluster's as one
//! change, so it is idempotent.

use rota_cib::change::{
    Author, Change, Configure, Edit, Item, List, Place, apply as apply_change, diff,
};
use rota_cib::node::{Node, NodeKind};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{AgentClass, Group, Primitive, Resource};
use rota_cib::{Cib, Config, Text};
use rota_topology::{Cluster, Migration, OPENSTACK_TAG, Plan, TAG};

use super::agents::AskedOnce;
use super::{EXAMPLE_PASSWORD, example_password};
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::document::difference;
use crate::edit::{Context, Request, consequences};
use crate::error::Error;
use crate::host::clock::now;
use crate::transaction::CibFile;

/// The meta attributes that the generator owns. Others are kept, so applying a spec never starts a disabled resource.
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

/// Parameters that list hosts, in an order that has no meaning.
const HOST_LISTS: [&str; 4] = ["node_list", "nodes", "pcmk_host_map", "wsrep_cluster_address"];

const FILES: &str = "The generated files must match the spec: on each host, 'rota topology check' verifies \
     them and 'rota topology install' updates them";

/// Makes the plan the configuration of the cluster, or of a file.
///
/// # Errors
/// When none of the plan's clusters has these members, or something is refused. Nothing has changed
/// then.
pub fn apply(plan: &Plan, options: &Words<'_>, file: Option<&str>) -> Result<(), Error> {
    let Some(file) = file else {
        let mut client = Client::connect()?;
        client.catch_up()?;
        let histories =
            if options.has("--dry-run") { Histories::Wanted } else { Histories::LeftOut };
        let (cib, _) = client.cib_and_name(histories)?;
        if let Some(change) = changes(plan, options, &cib)? {
            client.change(&change)?;
            out!("The cluster is starting the new resources; see 'rota status'");
        }
        return Ok(());
    };
    let file = CibFile::open(file)?;
    let change = changes(plan, options, &file.cib)?;
    file.commit(change.as_slice())
}

/// Prints the differences. Returns the change, unless it is empty or this is a dry run.
fn changes(plan: &Plan, options: &Words<'_>, cib: &Cib) -> Result<Option<Change>, Error> {
    let cluster = own(plan, cib)?;
    let force = options.has("--force");
    let is_example = |word: &String| word.ends_with(&format!("={EXAMPLE_PASSWORD}"));
    if !force && cluster.commands.iter().any(|command| command.words().iter().any(is_example)) {
        return Err(example_password());
    }
    let wanted = with_plan(cluster, cib, options)?;
    report_hosts(cluster, &cib.config);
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
    if options.has("--dry-run") {
        out_part!("{}", consequences(cib, &wanted, now()));
    }
    // This release adds the tag wherever OpenStack's services run.
    let has_service = |id: &Text| cib.config.resources.iter().any(|known| known.id() == id);
    if tag(&cib.config, OPENSTACK_TAG).is_none()
        && tag(&wanted, OPENSTACK_TAG).is_some_and(|ids| ids.iter().any(has_service))
    {
        eprintln!("migration: {}", Migration::EarlierRelease);
    }
    out!("{FILES}");
    let author = Author { client: "rota".into(), ..Author::default() };
    let change = Configure { base: Some(cib.header.version), edits, force, author };
    Ok((!options.has("--dry-run")).then_some(Change::Configure(change)))
}

/// The items that these edits add or replace.
fn items(edits: &[Edit]) -> Vec<(List, Text)> {
    let item = |edit: &Edit| match edit {
        Edit::Put { item, .. } => Some(item.key()),
        Edit::Remove { .. } | Edit::SetProperties { .. } | Edit::ReplaceAll(_) => None,
    };
    edits.iter().filter_map(item).collect()
}

/// The resources in a tag.
fn tag<'c>(config: &'c Config, id: &str) -> Option<&'c [Text]> {
    config.tags.iter().find(|tag| tag.id == id).map(|tag| tag.references.as_slice())
}

/// The hosts of the spec that have not joined yet.
fn pending<'c>(cluster: &'c Cluster, config: &Config) -> Vec<&'c str> {
    let has_joined = |name: &&str| config.nodes.iter().any(|node| node.uname == *name);
    cluster.members.iter().map(String::as_str).filter(|name| !has_joined(name)).collect()
}

/// Names the hosts that must still join, and the fence devices of removed hosts.
fn report_hosts(cluster: &Cluster, config: &Config) {
    let pending = pending(cluster, config);
    if !pending.is_empty() {
        out!(
            "these hosts have not joined yet: {}. Join them now ('rota cluster token'), then \
             apply the spec again. Until then, Galera cannot bootstrap after a full outage",
            pending.join(" ")
        );
    }
    let is_in_spec = |host: &str| {
        let creates = |words: Vec<String>| {
            words.starts_with(&["stonith", "create", &format!("bmc-{host}")].map(str::to_owned))
        };
        cluster.commands.iter().map(rota_topology::Command::words).any(creates)
    };
    let devices = config.resources.iter().flat_map(Resource::primitives);
    for device in devices.filter(|one| one.class == Some(AgentClass::Stonith)) {
        let id = &device.id;
        if id.strip_prefix("bmc-").is_some_and(|host| !is_in_spec(host)) {
            out!(
                "no longer in the spec: {id}. The fence device stays configured; to remove it: rota \
             stonith delete {id}"
            );
        }
    }
}

/// The plan's cluster whose members match this one. Once a spec has been applied, it may list hosts that have not
/// joined, so that they have a fence device when they do.
fn own<'p>(plan: &'p Plan, cib: &Cib) -> Result<&'p Cluster, Error> {
    let mut here: Vec<String> = cib
        .config
        .nodes
        .iter()
        .filter(|node| node.kind != Some(NodeKind::Remote))
        .map(|node| node.uname.to_string())
        .collect();
    here.sort();
    let may_grow = tag(&cib.config, TAG).is_some() && !here.is_empty();
    let found = plan.clusters.iter().find(|one| {
        here.iter().all(|name| one.members.contains(name))
            && (may_grow || here.len() == one.members.len())
    });
    found.ok_or_else(|| {
        let known =
            plan.clusters.iter().map(|one| format!("{}: {}", one.name, one.members.join(" ")));
        Error::Refused(format!(
            "this cluster has the members {}, but the topology spec lists {}. Join the missing \
             hosts ('rota cluster token'), remove retired ones ('rota cluster node remove'), or \
             correct the spec",
            here.join(" "),
            known.collect::<Vec<_>>().join("; ")
        ))
    })
}

/// The current configuration with the plan merged into it.
fn with_plan(cluster: &Cluster, cib: &Cib, options: &Words<'_>) -> Result<Config, Error> {
    let pending = pending(cluster, &cib.config);
    let mut empty = Config { nodes: cib.config.nodes.clone(), ..Config::default() };
    empty.nodes.extend(pending.iter().map(|name| Node {
        id: format!("pending-{name}").into(),
        uname: (*name).into(),
        ..Node::default()
    }));
    let mut planned = Cib { config: empty.clone(), ..Cib::default() };
    let (agents, force) = (AskedOnce::default(), options.has("--force"));
    for command in &cluster.commands {
        run(&mut planned, &agents, command.words(), force)
            .map_err(|error| Error::Refused(format!("{command}\n{error}")))?;
    }
    if options.has("--disabled") {
        let services = tag(&planned.config, OPENSTACK_TAG).unwrap_or_default().to_vec();
        // Existing services keep their state.
        for id in services.iter().filter(|id| cib.config.resource_holding(id).is_none()) {
            let words = ["resource", "meta", id, "target-role=Stopped"].map(str::to_owned);
            run(&mut planned, &agents, words.into(), force)?;
        }
    }
    let planned = planned.config;
    let mut edits = diff(&empty, &planned);
    // Only joining creates a node.
    edits.retain(|edit| {
        !matches!(edit, Edit::Put { item, .. }
            if matches!(&**item, Item::Node(node) if pending.contains(&node.uname.as_str())))
    });
    for edit in &mut edits {
        let Edit::Put { item, place } = edit else { continue };
        *place = Place::Same;
        match &mut **item {
            Item::Resource(new) => keep_of_people(new, &cib.config, &planned),
            Item::Tag(tag) if tag.id == TAG => {
                tag.references.extend(dropped(&tag.id, &tag.references, &cib.config));
            }
            _ => {}
        }
    }
    let mut cib = cib.clone();
    // The result is validated when it is committed.
    let asked = Configure { edits, force: true, ..Configure::default() };
    change_to(&mut cib, &Change::Configure(asked))?;
    Ok(cib.config)
}

/// Runs a command on a configuration in memory.
fn run(
    cib: &mut Cib,
    agents: &AskedOnce,
    mut words: Vec<String>,
    force: bool,
) -> Result<(), Error> {
    words.extend(force.then(|| "--force".to_owned()));
    let context = Context { cib, agents, local_node: None, now: now(), restraint: None };
    let outcome = Request::parse(&words).and_then(|request| request.run(&context))?;
    outcome
        .changes_for(cib, Author::default())
        .into_iter()
        .try_for_each(|change| change_to(cib, &change))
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
        keep_host_order(&mut new.parameters, &old.parameters);
        // The spec gives all parameters of a fence device, and a different agent has different ones.
        let agent = |one: &Primitive| (one.provider.clone(), one.agent.clone());
        if new.class != Some(AgentClass::Stonith) && agent(new) == agent(old) {
            keep(&mut new.parameters, &old.parameters, &[]);
        }
    }
}

/// Keeps a list of hosts that differs only in its order, because any change may restart the service.
fn keep_host_order(new: &mut [NvSet], old: &[NvSet]) {
    fn hosts(pair: &NvPair) -> Vec<&str> {
        let list = pair.value.as_deref().unwrap_or_default().trim_start_matches("gcomm://");
        let mut hosts: Vec<&str> = list.split([',', ' ', ';']).collect();
        hosts.sort_unstable();
        hosts
    }
    for pair in new.iter_mut().flat_map(|set| &mut set.pairs) {
        let is_list = pair.name.as_deref().is_some_and(|name| HOST_LISTS.contains(&name));
        let mut before = old.iter().flat_map(|set| &set.pairs);
        if let Some(same) =
            before.find(|old| is_list && old.name == pair.name && hosts(old) == hosts(pair))
        {
            pair.value.clone_from(&same.value);
        }
    }
}

/// Keeps members that the user added to a generated group, after the same predecessor.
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
        out!(
            "not in the spec: {id} in {group}. The resource stays configured; to remove it: rota \
         resource delete {id}"
        );
    }
}

/// Copies the values that `new` does not set, except those named in `not`.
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
        out!(
            "no longer in the spec: {id}. The resource stays configured; to remove it: rota resource \
         delete {id}"
        );
    }
    dropped
}
