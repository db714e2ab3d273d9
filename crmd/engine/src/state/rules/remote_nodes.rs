//! Applies the log entries about remote and guest nodes.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use rota_cib::change::Change;
use rota_cib::remote::{Kind, MANAGEMENT_NETWORK, history_ids};
use rota_cib::resource::AgentClass;
use rota_execution::executor::remote::Hello;
use rota_fencing::lifecycle::{NodeEvent, NodeState};
use rota_instance::RoleSet;
use rota_types::{Incarnation, NodeId, NodeName, Text, WallTime};

use super::changes::{change_cib, change_cib_all};
use super::{membership, operations, sole_member};
use crate::cib;
use crate::protocol::remote::{LossResponse, RemoteEvent, RemoteLoss};
use crate::state::attributes::Attributes;
use crate::state::instances::{HostEvent, Instances};
use crate::state::lifecycle::Lifecycle;
use crate::state::notifications::Notifications;
use crate::state::remotes::unseen_incarnation;
use crate::state::{ApplyError, ClusterState, RemoteChange, RemoteError, StateChange};
use crate::table::{Key, Role};

type RemoteChanges = Vec<(NodeId, RemoteChange)>;

/// Applies each event whose precondition holds. Returns the first refusal.
pub(super) fn apply_events(
    state: &mut ClusterState,
    events: &[RemoteEvent],
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let (mut changes, mut result) = (RemoteChanges::new(), Ok(()));
    for event in events {
        result = result.and(apply_event(state, event, at, (&mut changes, state_changes)));
    }
    state_changes.extend((!changes.is_empty()).then_some(StateChange::Remotes(changes)));
    result
}

fn apply_event(
    state: &mut ClusterState,
    event: &RemoteEvent,
    at: WallTime,
    (changes, state_changes): (&mut RemoteChanges, &mut Vec<StateChange>),
) -> Result<(), ApplyError> {
    let (node, change) = match event {
        RemoteEvent::Added(nodes) => return add_remotes(state, nodes, at, changes),
        RemoteEvent::Removed(nodes) => return remove_remotes(state, nodes, at, changes),
        RemoteEvent::TokenCreated { node, digest, seconds } => {
            let expires = WallTime(at.0.saturating_add_unsigned(*seconds));
            Arc::make_mut(&mut state.remotes).set_token(*node, *digest, expires)?;
            return Ok(());
        }
        RemoteEvent::Admitted { node, digest, key } => {
            Arc::make_mut(&mut state.remotes).redeem_token(*node, digest, *key, at)?;
            (node, RemoteChange::Admitted)
        }
        RemoteEvent::Connected { node, gateway, address, hello } => {
            sole_member::on_session_request(state, (*node, hello), at, state_changes)?;
            (node, connect(state, (*node, *gateway), *address, hello, (at, state_changes))?)
        }
        RemoteEvent::Lost { node, epoch, response } => {
            apply_loss(state, *node, *epoch, RemoteLoss { since: at, response: *response })?;
            (node, RemoteChange::Lost(*response))
        }
        RemoteEvent::Left { node, incarnation } => {
            apply_shutdown(state, *node, *incarnation, at)?;
            (node, RemoteChange::Left)
        }
        RemoteEvent::Network { node, name, is_up } => {
            state.node_state(*node).live().ok_or(RemoteError::Outdated)?;
            set_network(state, *node, name, *is_up, at)?;
            (node, RemoteChange::Network)
        }
    };
    changes.push((*node, change));
    Ok(())
}

fn add_remotes(
    state: &mut ClusterState,
    nodes: &[(NodeName, Kind)],
    at: WallTime,
    changes: &mut RemoteChanges,
) -> Result<(), ApplyError> {
    let mut added = Vec::new();
    for (name, kind) in nodes {
        if state.node_named(name).is_some() || name.validate().is_err() {
            continue;
        }
        added.push((Arc::make_mut(&mut state.remotes).add(name, kind), name.clone()));
    }
    changes.extend(added.iter().map(|(id, _)| (*id, RemoteChange::Added)));
    // An import or a restore has written a status for the nodes that were in use before.
    let states = state.cib.status.nodes.iter().filter(|it| it.is_expected_up());
    let in_use: Vec<_> = states
        .filter_map(|it| Some((added.iter().find(|(_, name)| name.0 == it.id)?.0, it.clone())))
        .collect();
    change_cib_all(state, cib::add_remotes(&state.cib, &added), at)?;
    for (node, status) in in_use {
        change_cib(state, &Change::NodeGone { node: status.id.clone() }, at)?;
        mark_unknown(state, node, at)?;
        change_cib_all(state, cib::copy_attributes(&status, node), at)?;
    }
    Ok(())
}

/// Discards what is recorded about a node, which may be running any resource until it is probed or fenced.
pub(in crate::state) fn mark_unknown(
    state: &mut ClusterState,
    node: NodeId,
    at: WallTime,
) -> Result<(), ApplyError> {
    let remote = state.remote(node).ok_or(RemoteError::UnknownNode)?;
    let (name, is_host) = (remote.node.name.clone(), remote.kind == Kind::Host);
    Lifecycle::new(state).remove_node(node);
    Notifications::new(state).remove_node(&name);
    Instances::new(state).on_host_event(node, HostEvent::PoweredOff);
    membership::mark_down(state, node, &name, at)?;
    if !is_host {
        // The probes of its parent show whether a guest runs, so the scheduler decides what it blocks.
        Instances::new(state).remove_connection(&name);
        return change_cib_all(state, cib::mark_node_lost(node, &name, false), at);
    }
    let unseen = unseen_incarnation(at);
    Lifecycle::new(state).apply(node, NodeEvent::Lost(unseen), at);
    Instances::new(state).on_host_event(node, HostEvent::Joined(unseen.boot));
    change_cib(state, &cib::mark_remote_suspended(node, &name), at).map(drop)
}

/// Removes remote nodes that the DC found to run no resources, unless they have reconnected.
fn remove_remotes(
    state: &mut ClusterState,
    nodes: &[NodeId],
    at: WallTime,
    changes: &mut RemoteChanges,
) -> Result<(), ApplyError> {
    let mut removed = Vec::new();
    for &id in nodes {
        let Some(name) = state.remote(id).map(|it| it.node.name.clone()) else { continue };
        if state.is_online(id) {
            continue;
        }
        Lifecycle::new(state).remove_node(id);
        Notifications::new(state).remove_node(&name);
        Attributes::new(state).remove_node(id, &name);
        Instances::new(state).on_host_event(id, HostEvent::PoweredOff);
        Arc::make_mut(&mut state.remotes).remove(id);
        removed.push(id);
    }
    changes.extend(removed.iter().map(|id| (*id, RemoteChange::Removed)));
    change_cib_all(state, cib::remove_remotes(&removed), at)
}

fn connect(
    state: &mut ClusterState,
    (node, gateway): (NodeId, NodeId),
    address: Option<IpAddr>,
    hello: &Hello,
    (at, state_changes): (WallTime, &mut Vec<StateChange>),
) -> Result<RemoteChange, ApplyError> {
    let remote =
        state.remote(node).filter(|it| it.epoch == hello.epoch).ok_or(RemoteError::Outdated)?;
    if let Some(refusal) = state.session_refusal(remote, hello.incarnation) {
        return Err(refusal.into());
    }
    let (daemon, before) = (hello.incarnation, state.node_state(node));
    let was_unknown = state.is_unknown(node);
    let change = match before {
        NodeState::Member(_) => RemoteChange::Reconnected,
        NodeState::Lost(_) if remote.is_being_recovered() => RemoteChange::Returned,
        _ => RemoteChange::Joined,
    };
    Arc::make_mut(&mut state.remotes).open_session(node, gateway, address, hello)?;
    if change == RemoteChange::Reconnected {
        Lifecycle::new(state).apply(node, NodeEvent::Restarted(daemon), at);
    } else {
        if before.live().is_none_or(|old| old.boot != daemon.boot) {
            Arc::make_mut(&mut state.remotes).clear_networks(node)?;
        }
        membership::join(state, node, daemon, at, state_changes)?;
        set_network(state, node, &MANAGEMENT_NETWORK.into(), true, at)?;
        if let Some(key) = unstarted_connection(state, node, gateway) {
            Instances::new(state).adopt_connection(&key);
        }
    }
    change_cib(state, &cib::set_remote_gateway(node, state.name_of(gateway)), at)?;
    let table = state.instance_table();
    if !table.is_registered(node, daemon) {
        let mut running = hello.running.clone();
        running.retain(|name, _| match table.get(&Key { node, name: name.clone() }) {
            Some(row) => row.possible_definitions().next().is_none(),
            // The lost configuration may have allowed a resource that this one neither allows nor probes here.
            None if was_unknown => !may_be_fence_device(state, name),
            // Accept only orphans; probes find configured resources. Stopping one would give the node the parameters of
            // a resource that it may not run.
            None => !is_configured(state, name),
        });
        operations::register_executor(state, (node, daemon), hello.reprobe, &running, at)?;
        state_changes.extend(hello.reprobe.map(|_| StateChange::Status));
    }
    Ok(change)
}

/// Where a guest's connection resource is, if the guest has connected to a running parent without a start of that
/// resource. In maintenance no start would follow, so the guest would never be probed.
fn unstarted_connection(state: &ClusterState, node: NodeId, gateway: NodeId) -> Option<Key> {
    let guest = state.remote(node)?;
    let (table, name) = (state.instance_table(), &guest.node.name.0);
    let mut parents = table.rows_of(guest.kind.parent()?);
    let (parent, _) =
        parents.find(|(_, row)| row.possible_roles() == RoleSet::only(Role::Started))?;
    let member = if state.remote(parent.node).is_some() { gateway } else { parent.node };
    let is_stopped = table.rows_of(name).all(|(_, row)| !row.may_be_active());
    (is_stopped && state.is_online(member)).then(|| Key { node: member, name: name.clone() })
}

/// A primitive without a class has that of its template.
fn may_be_fence_device(state: &ClusterState, instance: &str) -> bool {
    let mut primitives = state.cib.config.all_primitives();
    primitives.any(|it| {
        it.id == rota_types::strip_instance_suffix(instance)
            && matches!(it.class, None | Some(AgentClass::Stonith))
    })
}

/// Adopts the connections of the guests whose parent is about to be probed. A member that leaves during maintenance
/// loses its connection resources, while its guests keep their sessions.
pub(super) fn adopt_guest_connections(state: &mut ClusterState) {
    if !state.remotes.has_guests() {
        return;
    }
    let table = state.instance_table();
    let is_due = |key: &&Key| table.get(key).is_some_and(|row| row.probe_due.is_some());
    let connections = table.changed_rows().filter(is_due).filter_map(|parent| {
        let guest = state.guest_of_resource(&parent.name).filter(|it| state.is_online(*it))?;
        unstarted_connection(state, guest, state.remote(guest)?.gateway?)
    });
    for key in connections.collect::<Vec<_>>() {
        Instances::new(state).adopt_connection(&key);
    }
}

fn is_configured(state: &ClusterState, instance: &str) -> bool {
    let id = instance.split_once(':').map_or(instance, |(id, _)| id);
    state.cib.config.resources.iter().flat_map(history_ids).any(|known| known == id)
}

fn apply_loss(
    state: &mut ClusterState,
    node: NodeId,
    epoch: u64,
    loss: RemoteLoss,
) -> Result<(), ApplyError> {
    let (daemon, at) = (state.node_state(node).live().ok_or(RemoteError::Outdated)?, loss.since);
    let name = Arc::make_mut(&mut state.remotes).record_loss(node, epoch, loss)?;
    Lifecycle::new(state).apply(node, NodeEvent::Lost(daemon), at);
    Instances::new(state).on_host_event(node, HostEvent::Lost);
    let mut changes = match loss.response {
        LossResponse::Recover => cib::mark_node_lost(node, &name, false),
        _ => vec![cib::mark_remote_suspended(node, &name)],
    };
    changes.push(cib::set_remote_gateway(node, None));
    change_cib_all(state, changes, at)
}

fn apply_shutdown(
    state: &mut ClusterState,
    node: NodeId,
    daemon: Incarnation,
    at: WallTime,
) -> Result<(), ApplyError> {
    let remote = state.remote(node).filter(|_| state.incarnation_of(node) == Some(daemon));
    let name = remote.ok_or(RemoteError::Outdated)?.node.name.clone();
    Lifecycle::new(state).apply(node, NodeEvent::Left(daemon), at);
    Notifications::new(state).remove_node(&name);
    Instances::new(state).on_host_event(node, HostEvent::Departed);
    membership::mark_down(state, node, &name, at)
}

fn set_network(
    state: &mut ClusterState,
    node: NodeId,
    name: &Text,
    is_up: bool,
    at: WallTime,
) -> Result<(), ApplyError> {
    Arc::make_mut(&mut state.remotes).set_network(node, name, is_up)?;
    change_cib(state, &cib::set_remote_network(node, name, is_up), at).map(drop)
}

/// Marks a guest node as fenced once no instance of the resource that it runs in may be active. Stopping that resource,
/// or fencing its host, is the guest's fencing.
pub(super) fn mark_stopped_guests_fenced(
    state: &mut ClusterState,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) {
    if !state.remotes.has_guests() {
        return;
    }
    let table = state.instance_table();
    let guests =
        table.changed_rows().filter_map(|key| state.remote(state.guest_of_resource(&key.name)?));
    let stopped: BTreeMap<NodeId, NodeName> = guests
        .filter(|guest| table.has_host(guest.node.id) && !state.may_be_powered_on(guest))
        .map(|guest| (guest.node.id, guest.node.name.clone()))
        .collect();
    for (&node, name) in &stopped {
        let guest = state.node_state(node);
        if let Some(daemon) = guest.live().or(guest.ended()) {
            Lifecycle::new(state).apply(node, NodeEvent::Fenced(daemon), at);
        }
        Notifications::new(state).remove_node(name);
        Instances::new(state).on_host_event(node, HostEvent::PoweredOff);
        // Ignore the result: marking a node as down has no precondition that could fail.
        let _ = membership::mark_down(state, node, name, at);
    }
    let changes: RemoteChanges =
        stopped.into_keys().map(|it| (it, RemoteChange::Stopped)).collect();
    state_changes.extend((!changes.is_empty()).then_some(StateChange::Remotes(changes)));
}
