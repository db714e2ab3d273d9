//! The ledger of scores: what changed the score of which resource on which node, in order.
//!
//! The stages of the planner say after each step what the step was about; what changed is found by
//! comparing with what was last seen. So the entries of a resource on a node always add up to its
//! score there, whichever way a stage computes.

use rustc_hash::FxHashMap;

use crate::model::{Cand, Nid, Rid, Scores, Table, World};

/// What a step of the planner was about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A resource waits for its node (shutdown-lock).
    Lock,
    /// The score of a node, for everything.
    NodeScore,
    /// Node health.
    Health,
    /// A location constraint, by index.
    Location(usize),
    /// Kept off a node by a failure.
    Ban,
    /// Failed too often.
    Threshold,
    /// Nodes that were not named (`resource-discovery=exclusive`).
    Discovery,
    /// Stays gladly where it is.
    Stickiness,
    /// Guests, remote nodes and what makes them.
    NotOnItself,
    /// A ticket is missing.
    Ticket,
    /// A colocation in which the resource depends, by index.
    Colocation(usize),
    /// A colocation in which another depends on the resource, by index.
    WantedBy(usize),
    /// It is to be stopped.
    Stopped,
    /// Not enough capacity left.
    Utilization,
    /// Where an instance would be promoted.
    Promotion,
    /// A node has as many instances as it may, or is closed to the clone.
    CloneNode,
    /// The clone has as many instances as it may.
    CloneEnough,
    /// A trial was taken back.
    Undone,
}

/// A change of one score.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    /// The node.
    pub nid: Nid,
    /// What changed the score.
    pub source: Source,
    /// The score before.
    pub before: Cand,
    /// The score after.
    pub after: Cand,
}

/// All changes, by resource.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    /// Scores as they were when somebody last looked.
    seen: Table<Rid, Scores>,
    /// What changed those of each resource.
    entries: Table<Rid, Vec<Entry>>,

    /// Location constraints that speak of each resource.
    locations: FxHashMap<Rid, Vec<usize>>,
    /// How gladly each instance would be promoted.
    promotion: FxHashMap<Rid, i32>,
}

impl Ledger {
    /// Begins to keep the ledger.
    pub fn open(world: &World<'_>) -> Self {
        let mut locations: FxHashMap<Rid, Vec<usize>> = FxHashMap::default();
        for (i, location) in world.constraints.locations.iter().enumerate() {
            locations.entry(location.rid).or_default().push(i);
        }
        Self {
            seen: world.rscs.iter().map(|r| r.candidates.clone()).collect(),
            entries: world.rscs.map(|_| Vec::new()),
            locations,
            promotion: FxHashMap::default(),
        }
    }

    /// The changes of a resource on a node, in order.
    pub fn of(&self, rid: Rid, nid: Nid) -> impl Iterator<Item = &Entry> {
        self.entries[rid].iter().filter(move |e| e.nid == nid)
    }

    /// The location constraints about a resource itself, by index.
    pub fn locations_of(&self, rid: Rid) -> Vec<usize> {
        self.locations.get(&rid).cloned().unwrap_or_default()
    }

    /// Writes down how gladly each instance would be promoted.
    pub(super) fn rank(&mut self, ranks: &[(i32, Rid)]) {
        self.promotion.extend(ranks.iter().map(|&(score, rid)| (rid, score)));
    }

    /// How gladly an instance would be promoted, all in all.
    pub fn promotion_of(&self, instance: Rid) -> Option<i32> {
        self.promotion.get(&instance).copied()
    }

    /// Writes down what has changed since the last look.
    pub(super) fn compare(&mut self, rid: Rid, now: &Scores, source: Source) {
        let (seen, entries) = (&mut self.seen[rid], &mut self.entries[rid]);
        for ((nid, before), &after) in seen.each_mut().zip(now.iter()) {
            if same(*before, after) {
                continue;
            }
            if source == Source::Undone {
                let kept = |e: &Entry| e.nid == nid && same(e.after, after);
                let from = entries.iter().rposition(kept).map_or(0, |at| at + 1);
                let mut at = 0;
                entries.retain(|e| {
                    at += 1;
                    e.nid != nid || at <= from
                });
            } else {
                entries.push(Entry { nid, source, before: *before, after });
            }
            *before = after;
        }
    }
}

fn same(a: Cand, b: Cand) -> bool {
    a.present == b.present && (!a.present || a.score == b.score)
}
