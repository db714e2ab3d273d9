//! `--apply`: runs the generated commands on an empty configuration and merges the result into the cluster's as one
//! change, so it is idempotent.

use rota_cib::change::{
    Author, Change, ConfigSection, Configure, Edit, InsertPosition, Item, apply as apply_change,
    diff,
};
use rota_cib::node::{Node, NodeKind};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{AgentClass, Group, Primitive, Resource};
use rota_cib::{Cib, Config, Text};
use rota_topology::{Cluster, DeploymentPlan, Migration, OPENSTACK_TAG, TAG};

use super::agent_cache::CachedAgents;
use super::{EXAMPLE_PASSWORD, example_password_error};
use crate::args::CommandArgs;
use crate::client::{Client, OpHistory};
use crate::document::diff;
use crate::edit::{Context, EditRequest, preview_transition};
use crate::error::Error;
use crate::host::clock::now;
use crate::transaction::CibFile;

/// The meta attributes that the generator owns. Others are kept, so applying a spec never starts a disabled resource.
const GENERATED_META: [&str; 10] = [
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
const HOST_LIST_PARAMS: [&str; 4] =
    ["node_list", "nodes", "pcmk_host_map", "wsrep_cluster_address"];

const FILES_REMINDER: &str = "The generated files must match the spec: on each host, 'rota topology check' verifies \
     them and 'rota topology install' updates them";

/// Makes the plan the configuration of the cluster, or of a file.
///
/// # Errors
/// When none of the plan's clusters has these members, or something is refused. Nothing has changed
/// then.
pub fn apply(
    plan: &DeploymentPlan,
    args: &CommandArgs<'_>,
    file: Option<&str>,
) -> Result<(), Error> {
    let Some(file) = file else {
        let mut client = Client::connect()?;
        client.catch_up()?;
        let histories =
            if args.has_option("--dry-run") { OpHistory::Include } else { OpHistory::Omit };
        let (cib, _) = client.cib_and_local_node(histories)?;
        if let Some(change) = prepare_change(plan, args, &cib)? {
            client.commit_change(&change)?;
            out!("The cluster is starting the new resources; see 'rota status'");
        }
        return Ok(());
    };
    let file = CibFile::open(file)?;
    let change = prepare_change(plan, args, &file.cib)?;
    file.commit(change.as_slice())
}

/// Prints the differences. Returns the change, unless it is empty or this is a dry run.
fn prepare_change(
    plan: &DeploymentPlan,
    args: &CommandArgs<'_>,
    cib: &Cib,
) -> Result<Option<Change>, Error> {
    let cluster = matching_cluster(plan, cib)?;
    let force = args.has_option("--force");
    let is_example = |arg: &String| arg.ends_with(&format!("={EXAMPLE_PASSWORD}"));
    if !force && cluster.commands.iter().any(|command| command.args().iter().any(is_example)) {
        return Err(example_password_error());
    }
    let wanted = merge_plan(cluster, cib, args)?;
    report_hosts(cluster, &cib.config);
    let edits = diff(&cib.config, &wanted);
    if edits.is_empty() {
        out!("nothing to change: '{}' is configured as the spec says", cluster.name);
        return Ok(None);
    }
    let known = put_item_keys(&diff(&Config::default(), &cib.config));
    let inverse = diff(&wanted, &cib.config);
    for edit in edits.chunks(1) {
        let Some(item) = put_item_keys(edit).pop() else { continue };
        match known.contains(&item) {
            true => out!("changed: {}\n{}", item.1, diff::render_edits(edit, &inverse).trim_end()),
            false => out!("new: {}", item.1),
        }
    }
    if args.has_option("--dry-run") {
        out_part!("{}", preview_transition(cib, &wanted, now()));
    }
    // This release adds the tag wherever OpenStack's services run.
    let has_service = |id: &Text| cib.config.resources.iter().any(|known| known.id() == id);
    if tag_members(&cib.config, OPENSTACK_TAG).is_none()
        && tag_members(&wanted, OPENSTACK_TAG).is_some_and(|ids| ids.iter().any(has_service))
    {
        eprintln!("migration: {}", Migration::EarlierRelease);
    }
    out!("{FILES_REMINDER}");
    let author = Author { client: "rota".into(), ..Author::default() };
    let change = Configure { base: Some(cib.header.version), edits, force, author };
    Ok((!args.has_option("--dry-run")).then_some(Change::Configure(change)))
}

/// The items that these edits add or replace.
fn put_item_keys(edits: &[Edit]) -> Vec<(ConfigSection, Text)> {
    let item = |edit: &Edit| match edit {
        Edit::Put { item, .. } => Some(item.key()),
        Edit::Remove { .. } | Edit::SetProperties { .. } | Edit::ReplaceAll(_) => None,
    };
    edits.iter().filter_map(item).collect()
}

/// The resources in a tag.
fn tag_members<'c>(config: &'c Config, id: &str) -> Option<&'c [Text]> {
    config.tags.iter().find(|tag| tag.id == id).map(|tag| tag.references.as_slice())
}

/// The hosts of the spec that have not joined yet.
fn unjoined_hosts<'c>(cluster: &'c Cluster, config: &Config) -> Vec<&'c str> {
    let has_joined = |name: &&str| config.nodes.iter().any(|node| node.uname == *name);
    cluster.members.iter().map(String::as_str).filter(|name| !has_joined(name)).collect()
}

/// Names the hosts that must still join, and the fence devices of removed hosts.
fn report_hosts(cluster: &Cluster, config: &Config) {
    let pending = unjoined_hosts(cluster, config);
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
        cluster.commands.iter().map(rota_topology::Command::args).any(creates)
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
fn matching_cluster<'p>(plan: &'p DeploymentPlan, cib: &Cib) -> Result<&'p Cluster, Error> {
    let mut members: Vec<String> = cib
        .config
        .nodes
        .iter()
        .filter(|node| node.kind != Some(NodeKind::Remote))
        .map(|node| node.uname.to_string())
        .collect();
    members.sort();
    let may_grow = tag_members(&cib.config, TAG).is_some() && !members.is_empty();
    let found = plan.clusters.iter().find(|one| {
        members.iter().all(|name| one.members.contains(name))
            && (may_grow || members.len() == one.members.len())
    });
    found.ok_or_else(|| {
        let known =
            plan.clusters.iter().map(|one| format!("{}: {}", one.name, one.members.join(" ")));
        Error::Refused(format!(
            "this cluster has the members {}, but the topology spec lists {}. Join the missing \
             hosts ('rota cluster token'), remove retired ones ('rota cluster node remove'), or \
             correct the spec",
            members.join(" "),
            known.collect::<Vec<_>>().join("; ")
        ))
    })
}

/// The current configuration with the plan merged into it.
fn merge_plan(cluster: &Cluster, cib: &Cib, args: &CommandArgs<'_>) -> Result<Config, Error> {
    let pending = unjoined_hosts(cluster, &cib.config);
    let mut empty = Config { nodes: cib.config.nodes.clone(), ..Config::default() };
    empty.nodes.extend(pending.iter().map(|name| Node {
        id: format!("pending-{name}").into(),
        uname: (*name).into(),
        ..Node::default()
    }));
    let mut planned = Cib { config: empty.clone(), ..Cib::default() };
    let (agents, force) = (CachedAgents::default(), args.has_option("--force"));
    for command in &cluster.commands {
        run_edit_command(&mut planned, &agents, command.args(), force)
            .map_err(|error| Error::Refused(format!("{command}\n{error}")))?;
    }
    if args.has_option("--disabled") {
        let services = tag_members(&planned.config, OPENSTACK_TAG).unwrap_or_default().to_vec();
        // Existing services keep their state.
        for id in services.iter().filter(|id| cib.config.top_level_resource(id).is_none()) {
            let words = ["resource", "meta", id, "target-role=Stopped"].map(str::to_owned);
            run_edit_command(&mut planned, &agents, words.into(), force)?;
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
        *place = InsertPosition::Same;
        match &mut **item {
            Item::Resource(new) => preserve_user_settings(new, &cib.config, &planned),
            Item::Tag(tag) if tag.id == TAG => {
                tag.references.extend(removed_from_spec(&tag.id, &tag.references, &cib.config));
            }
            _ => {}
        }
    }
    let mut cib = cib.clone();
    // The result is validated when it is committed.
    let request = Configure { edits, force: true, ..Configure::default() };
    apply_in_memory(&mut cib, &Change::Configure(request))?;
    Ok(cib.config)
}

/// Runs a command on a configuration in memory.
fn run_edit_command(
    cib: &mut Cib,
    agents: &CachedAgents,
    mut words: Vec<String>,
    force: bool,
) -> Result<(), Error> {
    words.extend(force.then(|| "--force".to_owned()));
    let context = Context { cib, agents, local_node: None, now: now(), restraint: None };
    let outcome = EditRequest::parse(&words).and_then(|request| request.run(&context))?;
    outcome
        .changes_to_commit(cib, Author::default())
        .into_iter()
        .try_for_each(|change| apply_in_memory(cib, &change))
}

fn apply_in_memory(cib: &mut Cib, change: &Change) -> Result<(), Error> {
    let result = apply_change(cib, change, now());
    result.map(drop).map_err(|refused| Error::Refused(refused.to_string()))
}

fn preserve_user_settings(new: &mut Resource, config: &Config, planned: &Config) {
    let Some(old) = config.resources.iter().find(|old| old.id() == new.id()) else { return };
    preserve_nvpairs(new.meta_mut(), old.meta(), &GENERATED_META);
    if let (Resource::Group(new), Resource::Group(old)) = (&mut *new, old) {
        preserve_group_members(new, old, planned);
    }
    for new in new.primitives_mut() {
        let Some(old) = old.primitives().iter().find(|old| old.id == new.id) else { continue };
        preserve_nvpairs(&mut new.meta, &old.meta, &GENERATED_META);
        preserve_host_order(&mut new.parameters, &old.parameters);
        // The spec gives all parameters of a fence device, and a different agent has different ones.
        let agent = |primitive: &Primitive| (primitive.provider.clone(), primitive.agent.clone());
        if new.class != Some(AgentClass::Stonith) && agent(new) == agent(old) {
            preserve_nvpairs(&mut new.parameters, &old.parameters, &[]);
        }
    }
}

/// Keeps a list of hosts that differs only in its order, because any change may restart the service.
fn preserve_host_order(new: &mut [NvSet], old: &[NvSet]) {
    fn sorted_hosts(pair: &NvPair) -> Vec<&str> {
        let list = pair.value.as_deref().unwrap_or_default().trim_start_matches("gcomm://");
        let mut hosts: Vec<&str> = list.split([',', ' ', ';']).collect();
        hosts.sort_unstable();
        hosts
    }
    for pair in new.iter_mut().flat_map(|set| &mut set.pairs) {
        let is_list = pair.name.as_deref().is_some_and(|name| HOST_LIST_PARAMS.contains(&name));
        let mut before = old.iter().flat_map(|set| &set.pairs);
        if let Some(same) = before
            .find(|old| is_list && old.name == pair.name && sorted_hosts(old) == sorted_hosts(pair))
        {
            pair.value.clone_from(&same.value);
        }
    }
}

/// Keeps members that the user added to a generated group, after the same predecessor.
fn preserve_group_members(new: &mut Group, old: &Group, planned: &Config) {
    for (at, member) in old.members.iter().enumerate() {
        // The plan may have it elsewhere by now.
        if planned.top_level_resource(&member.id).is_some() {
            continue;
        }
        let place =
            |primitive: &Primitive| new.members.iter().position(|known| known.id == primitive.id);
        let before = old.members[..at].iter().rev().find_map(place);
        new.members.insert(before.map_or(0, |before| before + 1), member.clone());
        let (id, group) = (&member.id, &new.id);
        out!(
            "not in the spec: {id} in {group}. The resource stays configured; to remove it: rota \
         resource delete {id}"
        );
    }
}

/// Copies the values that `new` does not set, except those named in `excluded`.
fn preserve_nvpairs(new: &mut Vec<NvSet>, old: &[NvSet], excluded: &[&str]) {
    let Some(old) = old.first() else { return };
    let is_set = |name: &str| {
        new.iter().flat_map(|set| &set.pairs).any(|pair| pair.name.as_deref() == Some(name))
    };
    let is_user_set =
        |pair: &&NvPair| pair.name.as_deref().is_some_and(|n| !excluded.contains(&n) && !is_set(n));
    let user_pairs: Vec<NvPair> = old.pairs.iter().filter(is_user_set).cloned().collect();
    match new.first_mut() {
        Some(set) => set.pairs.extend(user_pairs),
        None => new.push(NvSet { pairs: user_pairs, ..old.clone() }),
    }
}

/// Services of an earlier spec that are still there. They stay in the tag until somebody deletes
/// them, so that they are not forgotten.
fn removed_from_spec(tag: &Text, wanted: &[Text], config: &Config) -> Vec<Text> {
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
