//! What happened, as alerts and people are told.
//!
//! Which event is told by which node was seen with Pacemaker 2.1.5: nodes and fencing by every member,
//! an operation by the node that ran it, an attribute by one node. Here that is the one that wrote it.

use rota_cib::change::{Change, Lifetime, OperationFilter};
use rota_fencing::{HistoryEntry, Outcome, Proof, Wish};
use rota_ids::{NodeId, NodeName, Text};
use rota_membership::ViewChange;
use rota_node::entry::Entry;
use rota_node::remotes::{RemoteEvent, Response};
use rota_node::state::{ClusterState, News, RemoteChange};

use crate::history::Passage;
use crate::operation::Operation;
use crate::watcher::{AttributeNews, Me};

/// An event.
#[derive(Clone, Debug, PartialEq)]
pub enum Happening {
    /// A node became a member, or is none any more.
    Node {
        /// Its name.
        node: NodeName,
        /// Its number.
        id: NodeId,
        /// Which of the two.
        is_member: bool,
    },
    /// Somebody was fenced, or was not.
    Fencing {
        /// The node.
        target: NodeName,
        /// off, reboot or on.
        action: &'static str,
        /// Who did it, as far as that is known.
        by: Text,
        /// For whom.
        asked_by: Text,
        /// What went wrong, if anything did.
        failed: Option<Text>,
    },
    /// An operation on a resource ended.
    Operation(Box<Operation>),
    /// A transient attribute of a node changed.
    Attribute(AttributeNews),
}

/// What an entry that this node wrote made happen.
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

/// Whether an entry is about attributes. Those that go with their node are no news.
pub(crate) fn touches_attributes(entry: &Entry) -> bool {
    match entry {
        Entry::Change(Change::SetAttribute(_))
        | Entry::Private { .. }
        | Entry::Dampened(_)
        | Entry::Released { .. } => true,
        // Failures are counted in attributes, and forgotten.
        Entry::Result(_) | Entry::Report(_) => entry.result().is_some_and(|it| it.is_failure()),
        Entry::Change(Change::ForgetOperations { filter, .. }) => {
            !matches!(filter, OperationFilter::Repeated { .. })
        }
        _ => false,
    }
}

/// What every member tells: who came and went, who was fenced.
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
        // To a newcomer all are new.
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
        // The second half of a reboot, and what was never done.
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
