//! The events that trigger alerts.
//!
//! As in Pacemaker 2.1.5, every member reports node and fencing events, the executing node reports an operation, and
//! one node reports an attribute change. Here that is the node that wrote it.

use rota_cib::change::{Change, Lifetime, OperationFilter};
use rota_engine::entry::Entry;
use rota_engine::remotes::{LossResponse, RemoteEvent};
use rota_engine::state::{ClusterState, RemoteChange, StateChange};
use rota_fencing::{FenceGoal, HistoryEntry, Outcome, Proof};
use rota_membership::ViewChange;
use rota_status::history::Operation;
use rota_types::{NodeId, NodeName, Text};

use crate::history::NodeChange;
use crate::watcher::{AttributeUpdate, LocalNode};

/// A cluster event that can trigger alerts.
#[derive(Clone, Debug, PartialEq)]
pub enum ClusterEvent {
    /// A node joined or left the membership.
    Node {
        /// The node's name.
        node: NodeName,
        /// The node's id.
        id: NodeId,
        /// Whether the node is now a cluster member.
        is_member: bool,
    },
    /// Fencing succeeded or failed.
    Fencing {
        /// The node that the fence action targeted.
        target: NodeName,
        /// The fence action: `off`, `reboot` or `on`.
        action: &'static str,
        /// The node that executed the fence action, if known.
        by: Text,
        /// The requester of the fence action.
        asked_by: Text,
        /// The reason why fencing failed; `None` on success.
        failed: Option<Text>,
    },
    /// An operation on a resource ended.
    Operation(Box<Operation>),
    /// A transient attribute of a node changed.
    Attribute(AttributeUpdate),
}

/// The operation and attribute events of a Raft log entry that this node proposed.
pub(crate) fn local_events(entry: &Entry, attributes: &[AttributeUpdate]) -> Vec<ClusterEvent> {
    let operation = Operation::from_entry(entry).filter(Operation::should_alert);
    let operation = operation.map(|operation| ClusterEvent::Operation(Box::new(operation)));
    let attributes = attributes.iter().cloned().map(ClusterEvent::Attribute);
    operation.into_iter().chain(attributes).collect()
}

/// Whether a Raft log entry may change the configuration.
pub(crate) fn may_change_config(entry: &Entry) -> bool {
    match entry {
        Entry::Change(Change::SetAttribute(change)) => change.lifetime == Lifetime::Forever,
        Entry::Change(
            Change::Configure(_) | Change::ReplaceConfig(_) | Change::RaiseAdminEpoch(_),
        )
        | Entry::Admitted { .. }
        | Entry::Removed { .. } => true,
        Entry::Remote(events) => {
            events.iter().any(|it| matches!(it, RemoteEvent::Added(_) | RemoteEvent::Removed(_)))
        }
        _ => false,
    }
}

/// Whether a Raft log entry writes node attributes. Clearing those of a departing node does not count.
pub(crate) fn touches_attributes(entry: &Entry) -> bool {
    match entry {
        Entry::Change(Change::SetAttribute(_))
        | Entry::Private { .. }
        | Entry::Dampened(_)
        | Entry::Released { .. } => true,
        // A failed operation updates the fail count, which is a node attribute.
        Entry::Result(_) | Entry::Report(_) => entry.result().is_some_and(|it| it.is_failure()),
        Entry::Change(Change::ForgetOperations { filter, .. }) => {
            !matches!(filter, OperationFilter::Repeated { .. })
        }
        _ => false,
    }
}

/// The events that every member reports: membership changes and fencing.
pub(crate) fn cluster_wide_events(
    entry: &Entry,
    state: &ClusterState,
    state_changes: &[StateChange],
    me: &LocalNode,
) -> Vec<ClusterEvent> {
    let mut events = Vec::new();
    for state_change in state_changes {
        match state_change {
            StateChange::View(change) => events.extend(membership_events(change, state, me)),
            StateChange::Remotes(changes) => {
                events.extend(changes.iter().filter_map(|&(id, change)| {
                    let is_member = remote_node_change(change)? == NodeChange::Joined;
                    Some(ClusterEvent::Node { node: state.name_of(id)?.clone(), id, is_member })
                }))
            }
            _ => {}
        }
    }
    if let Some(fencing_entry) = entry.fencing_job() {
        events.extend(fencing_event(fencing_entry, state));
    }
    events
}

/// Maps a remote node's state change to a history event. A loss is reported only once the DC starts recovery, so that
/// an alert agent does not recover a node whose fencing is withheld.
pub(crate) const fn remote_node_change(change: RemoteChange) -> Option<NodeChange> {
    match change {
        RemoteChange::Joined | RemoteChange::Returned => Some(NodeChange::Joined),
        RemoteChange::Lost(LossResponse::Recover) => Some(NodeChange::Lost),
        RemoteChange::Left | RemoteChange::Stopped => Some(NodeChange::Left),
        _ => None,
    }
}

fn membership_events(
    change: &ViewChange,
    state: &ClusterState,
    me: &LocalNode,
) -> Vec<ClusterEvent> {
    let node_event = |node: NodeId, is_member| {
        let name = state.name_of(node).filter(|_| node != me.node)?.clone();
        Some(ClusterEvent::Node { node: name, id: node, is_member })
    };
    if change.joined.contains(&(me.node, me.incarnation)) {
        // A joining node reports all other members.
        return state.view.members.keys().filter_map(|node| node_event(*node, true)).collect();
    }
    let departed = change.lost.iter().chain(&change.left).map(|(node, _)| node_event(*node, false));
    let joined = change.joined.iter().map(|(node, _)| node_event(*node, true));
    departed.chain(joined).flatten().collect()
}

fn fencing_event(fencing_entry: &HistoryEntry, state: &ClusterState) -> Option<ClusterEvent> {
    let no_executor = || Text::from("nobody");
    let (executor, failed) = match &fencing_entry.outcome {
        Outcome::Proven(Proof::PoweredOff { devices }) => {
            let node = devices.first().and_then(|device| state.name_of(device.executor));
            (node.map_or_else(no_executor, |name| name.0.clone()), None)
        }
        Outcome::Proven(Proof::Administrator { .. }) => (Text::from("a human"), None),
        Outcome::Proven(Proof::Watchdog { .. }) => (fencing_entry.target.0.clone(), None),
        Outcome::TurnedOn if fencing_entry.goal == FenceGoal::On => (no_executor(), None),
        Outcome::OnFailed { why } if fencing_entry.goal == FenceGoal::On => {
            (no_executor(), Some(why.clone()))
        }
        Outcome::Exhausted { why } => (no_executor(), Some(why.clone())),
        // No alert is sent for the power-on half of a reboot, or for fencing that was never executed.
        Outcome::Proven(Proof::NewBoot { .. })
        | Outcome::TurnedOn
        | Outcome::OnFailed { .. }
        | Outcome::Withdrawn => return None,
    };
    let action = match fencing_entry.goal {
        FenceGoal::Off => "off",
        FenceGoal::Reboot => "reboot",
        FenceGoal::On => "on",
    };
    let (target, requester) = (fencing_entry.target.clone(), fencing_entry.requested_by.clone());
    Some(ClusterEvent::Fencing { target, action, by: executor, asked_by: requester, failed })
}
