//! A ledger of the changes to each resource's score on each node.
//!
//! Each scheduler step only names itself, and the ledger finds the changes by comparing with the previous scores. The
//! entries therefore always add up to the score, however a step computes it.

use std::rc::Rc;

use rustc_hash::FxHashMap;

use crate::model::{Cand, Nid, Rid, Scores, Table, World};

/// The cause of a score change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// The resource is locked to a node (`shutdown-lock`).
    Lock,
    /// The node's base score, which applies to all resources.
    NodeScore,
    /// Node health.
    Health,
    /// A location constraint, by index.
    Location(usize),
    /// Kept off a node by a failure.
    Ban,
    /// The migration threshold was reached.
    Threshold,
    /// Nodes that were not named (`resource-discovery=exclusive`).
    Discovery,
    /// Resource stickiness.
    Stickiness,
    /// Connections, guest containers and fence devices are banned from remote and guest nodes.
    NotOnItself,
    /// A ticket is missing.
    Ticket,
    /// A colocation in which the resource is the dependent, by index.
    Colocation(usize),
    /// A colocation in which the resource is the primary, by index.
    WantedBy(usize),
    /// The resource is to be stopped.
    Stopped,
    /// Not enough capacity left.
    Utilization,
    /// The promotion score on the node.
    Promotion,
    /// The node has reached `clone-node-max` or is unavailable to the clone.
    CloneNode,
    /// The clone has reached `clone-max`.
    CloneEnough,
    /// A trial assignment was reverted.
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

/// The changes of one step, in the order of their nodes.
type Step = Rc<Vec<Entry>>;

/// All changes, by resource.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    /// The scores at the last comparison.
    seen: Table<Rid, Scores>,
    /// The score changes of each resource, by step.
    entries: Table<Rid, Vec<Step>>,
    /// The last comparison of whole tables. The instances of a clone repeat it.
    last: Option<(Scores, Scores, Source, Step)>,
    /// The location constraints of each resource, by index.
    locations: FxHashMap<Rid, Vec<usize>>,
    /// The final promotion score of each instance.
    promotion: FxHashMap<Rid, i32>,
}

impl Ledger {
    /// Creates an empty ledger from the initial scores.
    pub fn open(world: &World<'_>) -> Self {
        let mut locations: FxHashMap<Rid, Vec<usize>> = FxHashMap::default();
        for (i, location) in world.constraints.locations.iter().enumerate() {
            locations.entry(location.rid).or_default().push(i);
        }
        Self {
            seen: world.rscs.iter().map(|r| r.candidates.clone()).collect(),
            entries: world.rscs.map(|_| Vec::new()),
            last: None,
            locations,
            promotion: FxHashMap::default(),
        }
    }

    /// The changes of a resource on a node, in order.
    pub fn of(&self, rid: Rid, nid: Nid) -> impl Iterator<Item = &Entry> {
        self.entries[rid].iter().filter_map(move |step| Some(&step[position(step, nid)?]))
    }

    /// The location constraints about a resource itself, by index.
    pub fn locations_of(&self, rid: Rid) -> Vec<usize> {
        self.locations.get(&rid).cloned().unwrap_or_default()
    }

    /// Records the final promotion score of each instance.
    pub(super) fn rank(&mut self, ranks: &[(i32, Rid)]) {
        self.promotion.extend(ranks.iter().map(|&(score, rid)| (rid, score)));
    }

    /// The final promotion score of an instance.
    pub fn promotion_of(&self, instance: Rid) -> Option<i32> {
        self.promotion.get(&instance).copied()
    }

    /// Records what has changed since the last comparison.
    pub(super) fn compare(&mut self, rid: Rid, now: &Scores, source: Source) {
        if self.seen[rid].is_copy_of(now) {
            return;
        }
        let seen = std::mem::replace(&mut self.seen[rid], now.clone());
        let step = self.changes(seen, now, source);
        if source == Source::Undone {
            step.iter().rev().for_each(|entry| self.revert(rid, entry));
        } else if !step.is_empty() {
            self.entries[rid].push(step);
        }
    }

    fn changes(&mut self, seen: Scores, now: &Scores, source: Source) -> Step {
        let change = |nid| {
            let (before, after) = (seen[nid], now[nid]);
            (!same(before, after)).then_some(Entry { nid, source, before, after })
        };
        if let Some(nodes) = seen.differences(now) {
            let mut entries: Vec<Entry> = nodes.filter_map(change).collect();
            entries.sort_by_key(|entry| entry.nid);
            entries.dedup_by_key(|entry| entry.nid);
            return Rc::new(entries);
        }
        if let Some((before, after, cause, step)) = &self.last
            && before.is_copy_of(&seen)
            && after.is_copy_of(now)
            && *cause == source
        {
            return Rc::clone(step);
        }
        let step: Step = Rc::new(now.ids().filter_map(change).collect());
        self.last = Some((seen, now.clone(), source, Rc::clone(&step)));
        step
    }

    /// Removes the entries of a node that follow the one which produced the restored score.
    fn revert(&mut self, rid: Rid, restored: &Entry) {
        for step in self.entries[rid].iter_mut().rev() {
            match position(step, restored.nid) {
                Some(at) if same(step[at].after, restored.after) => break,
                Some(at) => _ = Rc::make_mut(step).remove(at),
                None => {}
            }
        }
    }
}

fn position(step: &[Entry], nid: Nid) -> Option<usize> {
    step.binary_search_by_key(&nid, |entry| entry.nid).ok()
}

fn same(a: Cand, b: Cand) -> bool {
    a.present == b.present && (!a.present || a.score == b.score)
}
