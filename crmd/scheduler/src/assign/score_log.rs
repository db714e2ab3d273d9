//! A log of the changes to each resource's score on each node, used to explain placement.
//!
//! Each scheduler step passes only its name, and the score log finds the changes by comparing with the previous scores.
//! The entries therefore always add up to the score, however a step computes it.

use std::rc::Rc;

use rustc_hash::FxHashMap;

use crate::model::{NodeIdx, NodeScore, ResourceIdx, Scores, Table, WorkingSet};

/// The cause of a score change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ScoreSource {
    /// The resource is locked to a node (`shutdown-lock`).
    ShutdownLock,
    /// The node's base score, which applies to all resources.
    NodeScore,
    /// Node health.
    Health,
    /// A location constraint, by index.
    Location(usize),
    /// A failure has banned the resource from the node.
    Ban,
    /// The migration threshold was reached.
    MigrationThreshold,
    /// The resource has `resource-discovery=exclusive` constraints, and none of them names the node.
    Discovery,
    /// The resource has a secret, and no location constraint allows it on the remote node.
    Secret,
    /// Resource stickiness.
    Stickiness,
    /// Connections, guest containers and fence devices are banned from remote and guest nodes.
    RemoteNodeBan,
    /// This other node has lost all its peers on the network of the address.
    LostLink(NodeIdx),
    /// A ticket is missing.
    Ticket,
    /// A colocation in which the resource is the dependent, by index.
    Colocation(usize),
    /// A colocation in which the resource is the primary, by index.
    DependentPreference(usize),
    /// The resource must be stopped.
    Stopped,
    /// The node has too little free capacity for the resource.
    Utilization,
    /// The promotion score on the node.
    Promotion,
    /// The node has reached `clone-node-max` or is unavailable to the clone.
    CloneNodeMax,
    /// The clone has reached `clone-max`.
    CloneMax,
    /// A trial assignment was reverted.
    Reverted,
}

/// A change of one score.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScoreChange {
    /// The node on which the score changed.
    pub nid: NodeIdx,
    /// What changed the score.
    pub source: ScoreSource,
    /// The score before the change.
    pub before: NodeScore,
    /// The score after the change.
    pub after: NodeScore,
}

/// The score changes of one scheduler step, sorted by node.
type ChangeBatch = Rc<Vec<ScoreChange>>;

/// All score changes of a scheduler run, by resource.
#[derive(Clone, Debug, Default)]
pub(crate) struct ScoreLog {
    /// Each resource's scores when its changes were last recorded.
    previous_scores: Table<ResourceIdx, Scores>,
    /// The score changes of each resource, by step.
    entries: Table<ResourceIdx, Vec<ChangeBatch>>,
    /// The last two diffs of whole score tables. All instances of a clone need the same diff, and cloned groups
    /// alternate between one for the first member and one for the others.
    cached_diffs: [Option<(Scores, Scores, ScoreSource, ChangeBatch)>; 2],
    /// The location constraints of each resource, by index.
    locations: FxHashMap<ResourceIdx, Vec<usize>>,
    /// The final promotion score of each instance.
    promotion_scores: FxHashMap<ResourceIdx, i32>,
}

impl ScoreLog {
    /// Creates an empty score log that starts from the initial scores.
    pub fn new(world: &WorkingSet<'_>) -> Self {
        let mut locations: FxHashMap<ResourceIdx, Vec<usize>> = FxHashMap::default();
        for (i, location) in world.constraints.locations.iter().enumerate() {
            locations.entry(location.rid).or_default().push(i);
        }
        Self {
            previous_scores: world.rscs.iter().map(|r| r.candidates.clone()).collect(),
            entries: world.rscs.map(|_| Vec::new()),
            cached_diffs: [None, None],
            locations,
            promotion_scores: FxHashMap::default(),
        }
    }

    /// The changes to a resource's score on a node, in order.
    pub fn changes_on(&self, rid: ResourceIdx, nid: NodeIdx) -> impl Iterator<Item = &ScoreChange> {
        self.entries[rid].iter().filter_map(move |batch| Some(&batch[index_of_node(batch, nid)?]))
    }

    /// The location constraints about a resource itself, by index.
    pub fn locations_of(&self, rid: ResourceIdx) -> Vec<usize> {
        self.locations.get(&rid).cloned().unwrap_or_default()
    }

    /// Records the final promotion score of each instance.
    pub(super) fn record_promotion_scores(&mut self, ranks: &[(i32, ResourceIdx)]) {
        self.promotion_scores.extend(ranks.iter().map(|&(score, rid)| (rid, score)));
    }

    /// The final promotion score of an instance.
    pub fn promotion_score(&self, instance: ResourceIdx) -> Option<i32> {
        self.promotion_scores.get(&instance).copied()
    }

    /// Records how a resource's scores have changed since they were last recorded.
    pub(super) fn record_changes(
        &mut self,
        rid: ResourceIdx,
        current: &Scores,
        source: ScoreSource,
    ) {
        if self.previous_scores[rid].is_copy_of(current) {
            return;
        }
        let previous = std::mem::replace(&mut self.previous_scores[rid], current.clone());
        let batch = self.diff(previous, current, source);
        if source == ScoreSource::Reverted {
            batch.iter().rev().for_each(|entry| self.revert(rid, entry));
        } else if !batch.is_empty() {
            self.entries[rid].push(batch);
        }
    }

    fn diff(&mut self, previous: Scores, current: &Scores, source: ScoreSource) -> ChangeBatch {
        let change = |nid| {
            let (before, after) = (previous[nid], current[nid]);
            (!is_same_score(before, after)).then_some(ScoreChange { nid, source, before, after })
        };
        if let Some(nodes) = previous.differing_nodes(current) {
            let mut entries: Vec<ScoreChange> = nodes.filter_map(change).collect();
            entries.sort_by_key(|entry| entry.nid);
            entries.dedup_by_key(|entry| entry.nid);
            return Rc::new(entries);
        }
        for (before, after, cause, batch) in self.cached_diffs.iter().flatten() {
            if before.is_copy_of(&previous) && after.is_copy_of(current) && *cause == source {
                return Rc::clone(batch);
            }
        }
        let batch: ChangeBatch = Rc::new(current.ids().filter_map(change).collect());
        self.cached_diffs.swap(0, 1);
        self.cached_diffs[0] = Some((previous, current.clone(), source, Rc::clone(&batch)));
        batch
    }

    /// Removes a node's score changes back to the change that produced the restored score.
    fn revert(&mut self, rid: ResourceIdx, restored: &ScoreChange) {
        for batch in self.entries[rid].iter_mut().rev() {
            match index_of_node(batch, restored.nid) {
                Some(at) if is_same_score(batch[at].after, restored.after) => break,
                Some(at) => _ = Rc::make_mut(batch).remove(at),
                None => {}
            }
        }
    }
}

fn index_of_node(batch: &[ScoreChange], nid: NodeIdx) -> Option<usize> {
    batch.binary_search_by_key(&nid, |entry| entry.nid).ok()
}

fn is_same_score(a: NodeScore, b: NodeScore) -> bool {
    a.is_candidate == b.is_candidate && (!a.is_candidate || a.score == b.score)
}
