//! The reachability matrix as seen from one node.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_types::{Incarnation, Moment, NodeId};

use crate::limits::SETTLE_PERIODS_MAX;
use crate::options::Options;

/// The reachability matrix: this node's row and those of its reachable peers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reachability {
    /// One row per node. A node does not list itself.
    pub rows: BTreeMap<NodeId, ReachabilityRow>,
}

/// The peers from which one node receives heartbeats.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReachabilityRow {
    /// The reporting node's incarnation.
    pub incarnation: Incarnation,
    /// The peers that the reporting node counts as reachable.
    pub reachable_peers: BTreeMap<NodeId, Incarnation>,
    /// The peers that the reporting node reaches, but has on probation after repeated losses. Listing them does not
    /// count against the reporting node.
    pub on_probation: BTreeMap<NodeId, Incarnation>,
}

impl ReachabilityRow {
    /// The row of a node that reaches no peer.
    #[must_use]
    pub const fn isolated(incarnation: Incarnation) -> Self {
        Self { incarnation, reachable_peers: BTreeMap::new(), on_probation: BTreeMap::new() }
    }
}

impl Reachability {
    /// Whether `a` and `b` reach each other's current incarnations. A node reaches itself.
    pub fn is_mutual(&self, a: NodeId, b: NodeId) -> bool {
        self.receives_from(a, b) && self.receives_from(b, a)
    }

    /// Whether every node reaches every other.
    fn is_complete(&self) -> bool {
        self.pairs().all(|(a, b)| self.receives_from(a, b))
    }

    /// Whether reachability is the same in both directions for every pair.
    fn is_symmetric(&self) -> bool {
        let reaches = |a, b| self.receives_from(a, b) || self.has_on_probation(a, b);
        self.pairs().all(|(a, b)| reaches(a, b) == reaches(b, a))
    }

    fn has_on_probation(&self, receiver: NodeId, sender: NodeId) -> bool {
        let (Some(row), Some(sender_row)) = (self.rows.get(&receiver), self.rows.get(&sender))
        else {
            return false;
        };
        row.on_probation.get(&sender) == Some(&sender_row.incarnation)
    }

    fn pairs(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        self.rows.keys().flat_map(|a| self.rows.keys().map(move |b| (*a, *b)))
    }

    /// A copy in which peers on probation count as reachable.
    #[must_use]
    pub fn ignoring_probation(&self) -> Self {
        let mut rows = self.rows.clone();
        for row in rows.values_mut() {
            row.reachable_peers.extend(std::mem::take(&mut row.on_probation));
        }
        Self { rows }
    }

    /// The nodes whose current incarnation some peer has on probation.
    pub(crate) fn nodes_on_probation(&self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        let all = self
            .rows
            .values()
            .flat_map(|row| row.on_probation.iter().map(|(n, incarnation)| (*n, *incarnation)));
        all.filter(|(node, incarnation)| {
            self.rows.get(node).is_some_and(|row| row.incarnation == *incarnation)
        })
    }

    fn receives_from(&self, receiver: NodeId, sender: NodeId) -> bool {
        let (Some(row), Some(sender_row)) = (self.rows.get(&receiver), self.rows.get(&sender))
        else {
            return false;
        };
        receiver == sender || row.reachable_peers.get(&sender) == Some(&sender_row.incarnation)
    }
}

/// The current matrix and the last reported one.
///
/// Nodes detect a failure at slightly different times. In between, it looks like a partial partition, and a membership
/// chosen then could exclude a healthy node. Likewise, a joining node is seen by its peers at different times and would
/// be excluded at once.
///
/// An incomplete matrix is therefore reported only when no node in it is late or new, which takes at most half a
/// detection time, and it is symmetric, which takes at most a full one. A state that lasts longer is reported as it is.
pub(crate) struct ReachabilityTracker {
    current: Reachability,
    last_reported: Reachability,
    unsettled_since: Option<Moment>,
}

impl ReachabilityTracker {
    /// The matrix of a node that reaches no peer yet.
    pub(crate) fn new(local_id: NodeId, incarnation: Incarnation) -> Self {
        let alone = ReachabilityRow::isolated(incarnation);
        let reachability = Reachability { rows: BTreeMap::from([(local_id, alone)]) };
        Self { current: reachability.clone(), last_reported: reachability, unsettled_since: None }
    }

    pub(crate) const fn last_reported(&self) -> &Reachability {
        &self.last_reported
    }

    /// Replaces the current matrix.
    pub(crate) fn set(&mut self, now: Moment, reachability: Reachability) {
        self.current = reachability;
        self.unsettled_since = if self.current == self.last_reported {
            None
        } else {
            self.unsettled_since.or(Some(now))
        };
    }

    /// Restarts the wait for a changed reachability matrix to stabilise.
    pub(crate) fn restart_settle_timer(&mut self, now: Moment) {
        self.unsettled_since = self.unsettled_since.map(|_| now);
    }

    /// Returns the matrix if it should be reported now. `any_late` is whether a node in it may soon be lost, and `any_late_or_new`
    /// whether one is late or new.
    pub(crate) fn report_if_settled(
        &mut self,
        now: Moment,
        (any_late, any_late_or_new): (impl FnOnce() -> bool, impl FnOnce() -> bool),
        options: &Options,
    ) -> Option<Reachability> {
        let waited = now.since(self.unsettled_since?);
        let silence = options.timing().silence;
        let settle_time = if self.current.is_complete() {
            // An isolated node loses its peers one by one, and each intermediate matrix is complete too.
            if any_late() { silence } else { Duration::ZERO }
        } else if any_late_or_new() {
            silence * SETTLE_PERIODS_MAX
        } else if !self.current.is_symmetric() {
            silence
        } else {
            Duration::ZERO
        };
        if waited < settle_time {
            return None;
        }
        self.unsettled_since = None;
        self.last_reported = self.current.clone();
        Some(self.last_reported.clone())
    }
}
