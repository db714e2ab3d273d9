//! The current state of resources for status displays, without running placement.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_types::{NodeName, WallTime};

use crate::input::{SchedulerInput, unpack_state};
use crate::model::{NativeRemoteConnection, ResourceIdx, WorkingSet};
use crate::options::Options;
use crate::schedule::probe::{is_discovery_enabled, is_state_known};
use crate::status_tree::text::pending_label;

/// The current state of a primitive or clone instance, according to the operation history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstanceStatus {
    /// The resource ID, including the instance number of a clone instance.
    pub id: Text,
    /// The resource agent, such as `ocf:heartbeat:IPaddr2`.
    pub agent: Text,
    /// The groups, clones and bundles that contain the resource, outermost first.
    pub parents: Vec<Text>,
    /// The resource's current role.
    pub role: Role,
    /// The nodes on which the resource is active.
    pub nodes: Vec<NodeName>,
    /// The pending state, such as "Starting" or "Stopping".
    pub pending_state: Option<Text>,
    /// Whether the resource has failed.
    pub failed: bool,
    /// Whether the instance's role is unknown, so that it might be running promoted although `role` is unpromoted.
    pub role_is_open: bool,
    /// Whether the cluster manages the resource.
    pub managed: bool,
    /// Whether the resource is blocked, so that the cluster takes no action on it.
    pub blocked: bool,
    /// Whether the resource has `target-role=Stopped`.
    pub disabled: bool,
    /// Whether the resource is no longer configured.
    pub orphan: bool,
    /// Whether this entry is a placeholder for a clone that has no active instance.
    pub spare: bool,
}

/// The nodes that must be fenced because of their state or a failure. A failed stop that only blocks its resource does
/// not count.
pub fn unclean_nodes(cib: &Cib, now: WallTime, zone: &Zone) -> BTreeSet<NodeName> {
    let options = Options { zone: zone.clone(), ..Options::default() };
    let world = unpack_state(cib, now, &options);
    world
        .nodes
        .iter()
        .filter(|node| node.status.unclean)
        .map(|node| NodeName(node.name.clone()))
        .collect()
}

/// The names of the nodes that are in standby because an operation failed there (`on-fail=standby`).
pub fn in_standby_by_failure(cib: &Cib, now: WallTime, zone: &Zone) -> BTreeSet<NodeName> {
    let options = Options { zone: zone.clone(), ..Options::default() };
    let world = unpack_state(cib, now, &options);
    let failed = world.nodes.iter().filter(|node| node.standby_by_failure);
    failed.map(|node| NodeName(node.name.clone())).collect()
}

/// The status of every primitive and clone instance, in configured order. `zone` applies to dates in rules.
pub fn instance_statuses(cib: &Cib, now: WallTime, zone: &Zone) -> Vec<InstanceStatus> {
    instance_statuses_with(cib, now, &Options { zone: zone.clone(), ..Options::default() })
}

/// Like [`instance_statuses`], with the given options. Failures on a node that is exempt from fencing are reported.
pub fn instance_statuses_with(cib: &Cib, now: WallTime, options: &Options) -> Vec<InstanceStatus> {
    statuses_of(&unpack_state(cib, now, options))
}

pub(crate) fn statuses_of(world: &WorkingSet<'_>) -> Vec<InstanceStatus> {
    let mut found = Vec::new();
    for &top in &world.top_level {
        collect_statuses(world, top, InactiveInstances::Omit, &mut Vec::new(), &mut found);
    }
    found.extend(world.connections.iter().map(|connection| InstanceStatus {
        id: world.nodes[connection.node].name.clone(),
        agent: NativeRemoteConnection::AGENT.into(),
        parents: Vec::new(),
        role: connection.role(),
        nodes: connection.gateway.iter().cloned().map(NodeName).collect(),
        pending_state: None,
        failed: false,
        role_is_open: false,
        managed: connection.is_managed && !world.props.maintenance,
        blocked: false,
        disabled: connection.is_disabled,
        orphan: false,
        spare: false,
    }));
    found
}

/// The IDs of the instances that are not known to be active, but still have to be probed on one of `nodes`.
pub fn unprobed_instances(
    cib: &Cib,
    now: WallTime,
    options: &Options,
    nodes: &BTreeSet<NodeName>,
) -> BTreeSet<Text> {
    if nodes.is_empty() {
        return BTreeSet::new();
    }
    let input = SchedulerInput::with_constraints(unpack_state(cib, now, options), options);
    let world = crate::assign::initial_assignment(&input);
    let mut nodes: Vec<_> =
        nodes.iter().filter_map(|name| input.node_by_name.get(&name.0).copied()).collect();
    nodes.retain(|&nid| input.nodes[nid].discovery_enabled);
    let unprobed = input.rscs.enumerate().filter(|&(rid, rsc)| {
        rsc.is_primitive()
            && rsc.running_on.is_empty()
            && nodes.iter().any(|&nid| {
                !is_state_known(&world, rid, nid) && is_discovery_enabled(&world, rid, nid)
            })
    });
    unprobed.map(|(_, rsc)| rsc.id.clone()).collect()
}

/// Whether to list inactive anonymous instances. They are omitted if another instance runs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum InactiveInstances {
    Omit,
    Include,
}

fn collect_statuses(
    world: &WorkingSet<'_>,
    rid: ResourceIdx,
    inactive: InactiveInstances,
    parents: &mut Vec<Text>,
    found: &mut Vec<InstanceStatus>,
) {
    let rsc = &world.rscs[rid];
    if !rsc.is_primitive() {
        parents.push(rsc.id.clone());
        let before = found.len();
        for &child in &rsc.children {
            collect_statuses(world, child, inactive, parents, found);
        }
        // Represent a fully stopped clone by its first instance.
        if found.len() == before
            && (rsc.parent.is_none() || rsc.is_clone())
            && let Some(&first) = rsc.children.first()
        {
            collect_statuses(world, first, InactiveInstances::Include, parents, found);
        }
        parents.pop();
        return;
    }
    if inactive == InactiveInstances::Omit
        && rsc.running_on.is_empty()
        && rsc.parent.is_some()
        && rsc.anonymous
    {
        return;
    }
    let agent = rsc.primitive_index.map(|prim| {
        let conf = &world.primitives[prim];
        let provider = conf.provider.as_ref().map(|p| format!("{p}:")).unwrap_or_default();
        format!("{}:{provider}{}", conf.class, conf.agent)
    });
    found.push(InstanceStatus {
        id: rsc.id.clone(),
        agent: agent.unwrap_or_default().into(),
        parents: parents.clone(),
        role: if rsc.running_on.is_empty() { Role::Stopped } else { rsc.role },
        nodes: rsc
            .running_on
            .iter()
            .map(|&node| NodeName(world.nodes[node].name.clone()))
            .collect(),
        pending_state: rsc
            .pending_task
            .as_ref()
            .and_then(|(task, _)| pending_label(task))
            .map(Text::from),
        failed: rsc.has_failed(),
        role_is_open: rsc.role_is_unknown && rsc.role == Role::Unpromoted,
        managed: rsc.is_managed(),
        blocked: rsc.is_blocked(),
        disabled: rsc.meta.target_role == Some(Role::Stopped),
        orphan: rsc.orphan,
        spare: inactive == InactiveInstances::Include,
    });
}

/// Whether fencing is enabled without a device or watchdog. Resources start, but recovery from a lost node needs manual
/// confirmation.
pub fn lacks_fencer(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    crate::unpack::build_working_set(cib, now.0, zone).lacks_fencer()
}
