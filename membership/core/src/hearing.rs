//! The reachability matrix as seen from one node.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId};

use crate::limits::DOUBTS_IN_A_ROW;
use crate::options::Options;

/// The reachability matrix: this node's row and those of its reachable peers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hearing {
    /// One row per node. A node does not list itself.
    pub rows: BTreeMap<NodeId, Row>,
}

/// The peers from which one node receives heartbeats.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The reporting node's incarnation.
    pub incarnation: Incarnation,
    /// The peers that it counts as reachable.
    pub hears: BTreeMap<NodeId, Incarnation>,
    /// The peers that it reaches but has on probation after repeated losses. This does not count against the reporting
    /// node.
    pub wary: BTreeMap<NodeId, Incarnation>,
}

impl Row {
    /// The row of a node that reaches no peer.
    #[must_use]
    pub const fn deaf(incarnation: Incarnation) -> Self {
        Self { incarnation, hears: BTreeMap::new(), wary: BTreeMap::new() }
    }
}

impl Hearing {
    /// Whether `a` and `b` reach each other's current incarnations. A node reaches itself.
    pub fn mutual(&self, a: NodeId, b: NodeId) -> bool {
        self.hears(a, b) && self.hears(b, a)
    }

    /// Whether every node reaches every other.
    fn is_complete(&self) -> bool {
        self.pairs().all(|(a, b)| self.hears(a, b))
    }

    /// Whether reachability is the same in both directions for every pair.
    fn is_symmetric(&self) -> bool {
        let hears = |a, b| self.hears(a, b) || self.is_wary(a, b);
        self.pairs().all(|(a, b)| hears(a, b) == hears(b, a))
    }

    fn is_wary(&self, listener: NodeId, speaker: NodeId) -> bool {
        let (Some(row), Some(spoken)) = (self.rows.get(&listener), self.rows.get(&speaker)) else {
            return false;
        };
        row.wary.get(&speaker) == Some(&spoken.incarnation)
    }

    fn pairs(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        self.rows.keys().flat_map(|a| self.rows.keys().map(move |b| (*a, *b)))
    }

    /// A copy in which peers on probation count as reachable.
    #[must_use]
    pub fn trusting(&self) -> Self {
        let mut rows = self.rows.clone();
        for row in rows.values_mut() {
            row.hears.extend(std::mem::take(&mut row.wary));
        }
        Self { rows }
    }

    /// The nodes whose current incarnation some peer has on probation.
    pub(crate) fn suspects(&self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        let all = self.rows.values().flat_map(|row| row.wary.iter().map(|(n, life)| (*n, *life)));
        all.filter(|(node, life)| self.rows.get(node).is_some_and(|row| row.incarnation == *life))
    }

    fn hears(&self, listener: NodeId, speaker: NodeId) -> bool {
        let (Some(row), Some(spoken)) = (self.rows.get(&listener), self.rows.get(&speaker)) else {
            return false;
        };
        listener == speaker || row.hears.get(&speaker) == Some(&spoken.incarnation)
    }
}

/// The current matrix and the last reported one.
///
/// Nodes detect a failure at slightly different times. In between, it looks like a partial partition, and a membership
/// chosen then could exclude a healthy node. Likewise, a joining node is seen by its peers at different times and would
/// be excluded at once.
///
/// An incomplete matrix is therefore reported only when no node in it is late or new, and it is symmetric. The first
/// takes at most half a detection time, and the second a full one. A state that lasts longer is reported as it is.
pub(crate) struct Matrix {
    current: Hearing,
    told: Hearing,
    unsettled_since: Option<Moment>,
}

impl Matrix {
    /// The matrix of a node that reaches no peer yet.
    pub(crate) fn of_one(me: NodeId, incarnation: Incarnation) -> Self {
        let alone = Row::deaf(incarnation);
        let hearing = Hearing { rows: BTreeMap::from([(me, alone)]) };
        Self { current: hearing.clone(), told: hearing, unsettled_since: None }
    }

    pub(crate) const fn told(&self) -> &Hearing {
        &self.told
    }

    /// Replaces the current matrix.
    pub(crate) fn set(&mut self, now: Moment, hearing: Hearing) {
        self.current = hearing;
        self.unsettled_since =
            if self.current == self.told { None } else { self.unsettled_since.or(Some(now)) };
    }

    /// Restarts the settling timer.
    pub(crate) fn wait_anew(&mut self, now: Moment) {
        self.unsettled_since = self.unsettled_since.map(|_| now);
    }

    /// Whether this node was in a minority of `nodes`, and has regained some of the others but not all.
    fn is_healing(&self, nodes: usize) -> bool {
        let (before, now) = (self.told.rows.len(), self.current.rows.len());
        before * 2 <= nodes && before < now && now < nodes
    }

    /// Returns the matrix if it should be reported now. `late` is whether a node in it may soon be lost, and `doubtful`
    /// whether one is late or new.
    pub(crate) fn review(
        &mut self,
        now: Moment,
        nodes: usize,
        (late, doubtful): (impl FnOnce() -> bool, impl FnOnce() -> bool),
        options: &Options,
    ) -> Option<Hearing> {
        let waited = now.since(self.unsettled_since?);
        let silence = options.timing().silence;
        let patience = if self.current.is_complete() {
            // An isolated node loses its peers one by one, and each intermediate matrix is complete too.
            // After a partition, wait for the remaining heartbeats, or the last peer would be fenced.
            if late() || (self.is_healing(nodes) && doubtful()) { silence } else { Duration::ZERO }
        } else if doubtful() {
            silence * DOUBTS_IN_A_ROW
        } else if !self.current.is_symmetric() {
            silence
        } else {
            Duration::ZERO
        };
        if waited < patience {
            return None;
        }
        self.unsettled_since = None;
        self.told = self.current.clone();
        Some(self.told.clone())
    }
}
