//! The events that trigger alerts.
//!
//! As in Pacemaker 2.1.5, every member reports node and fencing events, the executing node reports an operation, and
//! one node reports an attribute change. Here that is the node that wrote it.

use rota_cib::change::{Change, Lifetime, OperationFilter};
use rota_fencing::{HistoryEntry, Outcome, Proof, Wish};
use rota_ids::{NodeId, NodeName, Text};
use rota_membership::ViewChange;
use rota_node::entry::Entry;
use rota_node::remotes::{RemoteEvent, Response};
use rota_node::state::{ClusterState, News, RemoteChange};
use rota_status::history::Operation;

use crate::history::Passage;
use crate::watcher::{AttributeNews, Me};

/// An event.
#[derive(Clone, Debug, PartialEq)]
pub enum Happening {
    /// A node joined or left the membership.
    Node {
        /// Its name.
        node: NodeName,
        /// Its number.
        id: NodeId,
        /// Whether it is a member now.
        is_member: bool,
    },
    /// Fencing succeeded or failed.
    Fencing {
        /// The node.
        target: NodeName,
        /// off, reboot or on.
        action: &'static str,
        /// The executor, if known.
        by: Text,
        /// The requester.
        asked_by: Text,
        /// What went wrong, if anything did.
        failed: Option<Text>,
    },
    /// An operation on a resource ended.
    Operation(Box<Operation>),
    /// A transient attribute of a node changed.
    Attribute(AttributeNews),
}

/// The events of an entry that this node wrote.
pub(crate) fn own(entry: &Entry, attributes: &[AttributeNews]) -> Vec<Happening> {
    let operation = Operation::of(entry).filter(Operation::is_worth_telling);
    let operation = operation.map(|operation| Happening::Operation(Box::new(operation)));
    let attributes = attributes.iter().cloned().map(Happening::Attribute);
    operation.into_iter().chain(attributes).collect()
}

/// Whether an entry may change the configuration.
pub(crate) fn may_configure(entry: &Entry) -> bool {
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

/// Whether an entry writes attributes. Their removal with a departing node is not reported.
pub(crate) fn touches_attributes(entry: &Entry) -> bool {
    match entry {
        Entry::Change(Change::SetAttribute(_))
        | Entry::Private { .. }
        | Entry::Dampened(_)
        | Entry::Released { .. } => true,
        // Fail counts are attributes.
        Entry::Result(_) | Entry::Report(_) => entry.result().is_some_and(|it| it.is_failure()),
        Entry::Change(Change::ForgetOperations { filter, .. }) => {
            !matches!(filter, OperationFilter::Repeated { .. })
        }
        _ => false,
    }
}

/// The events that every member reports: membership changes and fencing.
pub(crate) fn common(
    entry: &Entry,
    state: &ClusterState,
    news: &[News],
    me: &Me,
) -> Vec<Happening> {
    let mut all = Vec::new();
    for one in news {
        match one {
            News::View(change) => all.extend(of_view(change, state, me)),
            News::Remotes(changes) => all.extend(changes.iter().filter_map(|&(id, change)| {
                let is_member = passage(change)? == Passage::Came;
                Some(Happening::Node { node: state.name_of(id)?.clone(), id, is_member })
            })),
            _ => {}
        }
    }
    if let Entry::FencingNote(note) = entry {
        all.extend(fencing(note, state));
    }
    all
}

/// How a change of a remote node appears in the history. A loss counts once the DC acts on it, so that an alert
/// agent does not recover a node whose fencing is withheld.
pub(crate) const fn passage(change: RemoteChange) -> Option<Passage> {
    match change {
        RemoteChange::Joined | RemoteChange::Returned => Some(Passage::Came),
        RemoteChange::Lost(Response::Recover) => Some(Passage::Lost),
        RemoteChange::Left | RemoteChange::Stopped => Some(Passage::Left),
        _ => None,
    }
}

fn of_view(change: &ViewChange, state: &ClusterState, me: &Me) -> Vec<Happening> {
    let tell = |node: NodeId, is_member| {
        let name = state.name_of(node).filter(|_| node != me.node)?.clone();
        Some(Happening::Node { node: name, id: node, is_member })
    };
    if change.joined.contains(&(me.node, me.life)) {
        // A joining node reports all other members.
        return state.view.members.keys().filter_map(|node| tell(*node, true)).collect();
    }
    let gone = change.lost.iter().chain(&change.left).map(|(node, _)| tell(*node, false));
    let come = change.joined.iter().map(|(node, _)| tell(*node, true));
    gone.chain(come).flatten().collect()
}

fn fencing(note: &HistoryEntry, state: &ClusterState) -> Option<Happening> {
    let nobody = || Text::from("nobody");
    let (by, failed) = match &note.outcome {
        Outcome::Proven(Proof::PoweredOff { devices }) => {
            let node = devices.first().and_then(|device| state.name_of(device.executor));
            (node.map_or_else(nobody, |name| name.0.clone()), None)
        }
        Outcome::Proven(Proof::Administrator { .. }) => (Text::from("a human"), None),
        Outcome::Proven(Proof::Watchdog { .. }) => (note.target.0.clone(), None),
        Outcome::TurnedOn if note.wish == Wish::On => (nobody(), None),
        Outcome::OnFailed { why } if note.wish == Wish::On => (nobody(), Some(why.clone())),
        Outcome::Exhausted { why } => (nobody(), Some(why.clone())),
        // These are not reported: the power-on half of a reboot, and fencing that was never executed.
        Outcome::Proven(Proof::NewBoot { .. })
        | Outcome::TurnedOn
        | Outcome::OnFailed { .. }
        | Outcome::Withdrawn => return None,
    };
    let action = match note.wish {
        Wish::Off => "off",
        Wish::Reboot => "reboot",
        Wish::On => "on",
    };
    let (target, asked_by) = (note.target.clone(), note.requested_by.clone());
    Some(Happening::Fencing { target, action, by, asked_by, failed })
}
