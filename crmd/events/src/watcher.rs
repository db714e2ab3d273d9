//! A second copy of the cluster state for observers, so that the node's event loop never waits for them.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::{Cib, Config};
use rota_engine::entry::{Entry, Proposal};
use rota_engine::state::{ClusterState, ProposalOutcome, StateChange};
use rota_engine::{ObserverEvent, TransitionSummary};
use rota_raft::LogIndex;
use rota_types::{Incarnation, NodeId, NodeName, Text};

use crate::cluster_event::{self, ClusterEvent};

/// The identity of the local node, on which the log watcher runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LocalNode {
    /// The local node's id.
    pub node: NodeId,
    /// The local node's incarnation. Events from before this incarnation joined are not reported again.
    pub incarnation: Incarnation,
}

/// Transient attributes, by node and name.
type Attributes = BTreeMap<(NodeId, Text), Text>;

/// Applies Raft log entries to a private copy of the cluster state, and derives events from them.
pub struct LogWatcher {
    me: LocalNode,
    state: ClusterState,
    applied_index: LogIndex,
    attributes: Attributes,
    /// The nodes that were unreachable when quorum was lost. No Raft log entry can record that without quorum.
    unreachable_nodes: BTreeSet<NodeId>,
}

/// An update that the log watcher reports to observers.
#[derive(Clone, Debug, PartialEq)]
pub enum LogUpdate {
    /// A single Raft log entry was applied.
    Step(Box<AppliedEntry>),
    /// The state was restored, skipping individual entries.
    CaughtUp {
        /// The index of the last Raft log entry that the restored state includes.
        at: LogIndex,
        /// The configuration before the restore; `None` if the watcher had no earlier state.
        before: Option<Box<PreviousConfig>>,
    },
    /// The DC has computed a transition.
    Planned {
        /// The DC.
        dc: NodeName,
        /// The transition.
        plan: Box<TransitionSummary>,
    },
    /// Nodes became unreachable or reachable as quorum was lost or regained.
    Missing(Vec<ClusterEvent>),
}

/// An applied Raft log entry and its effects.
#[derive(Clone, Debug, PartialEq)]
pub struct AppliedEntry {
    /// The entry's index in the Raft log.
    pub at: LogIndex,
    /// The proposal that the entry contains.
    pub proposal: Box<Proposal>,
    /// Whether the entry is live rather than replayed, that is, the local incarnation is a cluster member.
    pub is_live: bool,
    /// Whether the entry took effect and was not a duplicate.
    pub is_done: bool,
    /// Whether the entry only repeats the previous fencing failure.
    pub is_repeated: bool,
    /// The changes that the entry made to the cluster state.
    pub state_changes: Vec<StateChange>,
    /// The transient node attributes that the entry changed.
    pub attributes: Vec<AttributeUpdate>,
    /// The cluster events for which this node must send alerts.
    pub happenings: Vec<ClusterEvent>,
    /// The previous configuration, if the entry may change it.
    pub before: Option<Box<PreviousConfig>>,
}

/// A copy of the configuration taken before a possible change, for computing the difference.
#[derive(Clone, Debug, PartialEq)]
pub struct PreviousConfig {
    /// `admin_epoch` and `epoch`.
    pub epoch: (u64, u64),
    /// The configuration.
    pub config: Config,
}

/// A transient attribute of a node changed.
#[derive(Clone, Debug, PartialEq)]
pub struct AttributeUpdate {
    /// The node's name.
    pub node: NodeName,
    /// The node's id.
    pub id: NodeId,
    /// The attribute's name.
    pub name: Text,
    /// The attribute's new value; `None` if it was deleted.
    pub value: Option<Text>,
}

impl LogWatcher {
    /// Creates a watcher with an empty cluster state.
    pub fn new(me: LocalNode) -> Self {
        let state = ClusterState::default();
        Self {
            me,
            state,
            applied_index: LogIndex(0),
            attributes: Attributes::new(),
            unreachable_nodes: BTreeSet::new(),
        }
    }

    /// The cluster state after the last applied Raft log entry.
    pub fn state(&self) -> &ClusterState {
        &self.state
    }

    /// The index of the last applied Raft log entry.
    pub fn applied_index(&self) -> LogIndex {
        self.applied_index
    }

    /// Applies the next update. Returns `None` for an entry that was already applied.
    pub fn process(&mut self, update: ObserverEvent) -> Option<LogUpdate> {
        match update {
            ObserverEvent::Restored { at: index, state } => {
                let before = (self.applied_index.0 > 0).then(|| self.capture_config());
                self.state = *state;
                self.applied_index = index;
                self.attributes = transient_attributes(&self.state.cib);
                Some(LogUpdate::CaughtUp { at: index, before })
            }
            ObserverEvent::Applied { at: index, proposal } if index > self.applied_index => {
                Some(LogUpdate::Step(Box::new(self.apply(index, proposal))))
            }
            ObserverEvent::Applied { .. } => None,
            ObserverEvent::Planned { dc, plan } => Some(LogUpdate::Planned { dc, plan }),
            ObserverEvent::Missing(nodes) => {
                Some(LogUpdate::Missing(self.update_unreachable(nodes)))
            }
        }
    }

    /// Reports reachability changes, which no membership entry can record without quorum.
    fn update_unreachable(&mut self, nodes: BTreeSet<NodeId>) -> Vec<ClusterEvent> {
        let before = std::mem::replace(&mut self.unreachable_nodes, nodes);
        if !self.state.is_member(self.me.node, self.me.incarnation) {
            return Vec::new();
        }
        let node_event = |id: &NodeId, is_member| {
            Some(ClusterEvent::Node { node: self.state.name_of(*id)?.clone(), id: *id, is_member })
        };
        let lost =
            self.unreachable_nodes.difference(&before).filter_map(|node| node_event(node, false));
        let returned =
            before.difference(&self.unreachable_nodes).filter_map(|node| node_event(node, true));
        lost.chain(returned).collect()
    }

    /// Whether this is a node loss that was already reported.
    fn was_reported(&self, event: &ClusterEvent) -> bool {
        matches!(event, ClusterEvent::Node { id, is_member: false, .. } if self.unreachable_nodes.contains(id))
    }

    fn capture_config(&self) -> Box<PreviousConfig> {
        let config = self.state.cib.config.clone();
        Box::new(PreviousConfig { epoch: config_epoch(&self.state.cib), config })
    }

    fn apply(&mut self, index: LogIndex, proposal: Box<Proposal>) -> AppliedEntry {
        let entry = &proposal.entry;
        let before = cluster_event::may_change_config(entry).then(|| self.capture_config());
        let is_repeated =
            entry.fencing_job().is_some_and(|job| self.state.fencing.repeats_last(job));
        let applied = self.state.apply(&proposal);
        self.applied_index = index;
        let is_live = self.state.is_member(self.me.node, self.me.incarnation);
        let is_done =
            matches!(applied.answer, Some(ProposalOutcome::Done(_) | ProposalOutcome::Admitted(_)));
        let attributes = self.attribute_updates(entry, &applied.state_changes);
        let mut events = Vec::new();
        if is_live && is_done && !is_repeated {
            events = cluster_event::cluster_wide_events(
                entry,
                &self.state,
                &applied.state_changes,
                &self.me,
            );
            events.retain(|event| !self.was_reported(event));
        }
        if let Some(StateChange::View(change)) =
            applied.state_changes.iter().find(|n| matches!(n, StateChange::View(_)))
        {
            let known = [&change.joined, &change.restarted, &change.lost, &change.left];
            let known: BTreeSet<NodeId> =
                known.into_iter().flatten().map(|(node, _)| *node).collect();
            self.unreachable_nodes.retain(|node| !known.contains(node));
        }
        // Operation and attribute events are reported only by the incarnation that proposed the entry.
        if is_done
            && proposal.id.node == self.me.node
            && proposal.id.incarnation == self.me.incarnation
        {
            events.extend(cluster_event::local_events(entry, &attributes));
        }
        let changes = applied.state_changes;
        AppliedEntry {
            at: index,
            proposal,
            is_live,
            is_done,
            is_repeated,
            state_changes: changes,
            attributes,
            happenings: events,
            before,
        }
    }

    /// The attribute changes of an entry, except for removals with a departing node.
    fn attribute_updates(
        &mut self,
        entry: &Entry,
        changes: &[StateChange],
    ) -> Vec<AttributeUpdate> {
        let is_node_change = |changes: &StateChange| {
            matches!(
                changes,
                StateChange::View(_)
                    | StateChange::Ended { .. }
                    | StateChange::Roster
                    | StateChange::Remotes(_)
            )
        };
        let is_written = cluster_event::touches_attributes(entry);
        if !is_written && !changes.iter().any(is_node_change) {
            return Vec::new();
        }
        let now = transient_attributes(&self.state.cib);
        let before = std::mem::replace(&mut self.attributes, now);
        if !is_written {
            return Vec::new();
        }
        let now = &self.attributes;
        let names = before.keys().chain(now.keys().filter(|key| !before.contains_key(key)));
        let changed = names.filter(|key| before.get(key) != now.get(key));
        let changes = changed.filter_map(|key| {
            let (id, name) = key;
            let node = self.state.name_of(*id)?.clone();
            Some(AttributeUpdate {
                node,
                id: *id,
                name: name.clone(),
                value: now.get(key).cloned(),
            })
        });
        changes.collect()
    }
}

/// The CIB's `admin_epoch` and `epoch`, which identify the version of the configuration.
pub(crate) fn config_epoch(cib: &Cib) -> (u64, u64) {
    let version = cib.header.version;
    (version.admin_epoch, version.epoch)
}

fn transient_attributes(cib: &Cib) -> Attributes {
    let mut all = Attributes::new();
    for node in &cib.status.nodes {
        let Ok(id) = node.id.parse().map(NodeId) else { continue };
        for pair in node.attributes.iter().flat_map(|set| &set.pairs) {
            if let (Some(name), Some(value)) = (&pair.name, &pair.value) {
                all.insert((id, name.clone()), value.clone());
            }
        }
    }
    all
}
