//! The placement result: a node and a role for each resource, with the scores that led to them.

use std::ops::Deref;

use rota_cib::constraint::Role;
use rustc_hash::{FxHashMap, FxHashSet};

use super::ledger::{Ledger, Source};
use crate::facts::Facts;
use crate::model::{Call, Cand, Nid, Presence, Rid, Scores, Table, World};
use crate::score::{INF, sum};
use crate::values::get;

/// The progress of a resource's assignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// Not started.
    Open,
    /// In progress. Reaching the resource again means a dependency cycle.
    Choosing,
    /// Final, with or without a node.
    Done,
}

/// The placement of one resource.
#[derive(Clone, Debug)]
pub(crate) struct Choice {
    /// The resource's score on each node.
    pub allowed: Scores,
    /// The node that was chosen.
    pub assigned: Option<Nid>,
    /// The next role; `None` while undecided.
    pub next_role: Option<Role>,
    /// Whether `assigned` is final.
    pub progress: Progress,
    /// Assignment priority; raised for an instance that is to be promoted.
    pub priority: i32,
    /// Promotion score; none when it cannot be promoted.
    pub promotion: Option<i32>,
    /// Whether the resource is probed and placed only on nodes with `resource-discovery=exclusive`.
    pub exclusive_discover: bool,
}

impl Choice {
    /// Whether the assignment is not final yet.
    pub fn is_provisional(&self) -> bool {
        self.progress != Progress::Done
    }

    /// Whether it is to be active, in whatever role.
    pub fn is_to_run(&self) -> bool {
        self.next_role.is_some_and(|role| role > Role::Stopped)
    }
}

/// The placement of all resources. Dereferences to the read-only facts that it is based on.
pub(crate) struct Assignment<'a> {
    /// The current cluster state.
    pub facts: &'a Facts<'a>,
    /// The placement of each resource.
    pub choice: Table<Rid, Choice>,
    /// The availability of each node, given the placement of its connection.
    pub presence: Table<Nid, Presence>,
    /// Remote and guest nodes that are down, and whose connections will be started.
    pub coming: FxHashSet<Nid>,
    /// How many primitives each node has been given: ties go to the emptier one.
    pub load: Table<Nid, u32>,
    /// Top-level resources in assignment order, which all output follows.
    pub turns: Vec<Rid>,
    /// The instances of each clone in promotion order: those to be promoted come first.
    pub ranked: FxHashMap<Rid, Vec<Rid>>,
    /// Instances that must not be promoted (tickets).
    pub no_promotion: FxHashSet<Rid>,
    /// The contributions to each score, if an explanation was requested.
    pub ledger: Option<Ledger>,
}

impl<'a> Deref for Assignment<'a> {
    type Target = World<'a>;

    fn deref(&self) -> &World<'a> {
        self.facts
    }
}

impl<'a> Assignment<'a> {
    /// Creates an assignment in which no resource is placed yet.
    pub fn open(facts: &'a Facts<'a>) -> Self {
        Self {
            facts,
            choice: facts.rscs.map(|rsc| Choice {
                allowed: rsc.candidates.clone(),
                assigned: None,
                next_role: rsc.role_at_most(),
                progress: Progress::Open,
                priority: rsc.meta.priority,
                promotion: None,
                exclusive_discover: false,
            }),
            presence: facts.nodes.map(|node| node.found.clone()),
            coming: FxHashSet::default(),
            load: facts.nodes.map(|_| 0),
            turns: facts.top.clone(),
            ranked: FxHashMap::default(),
            no_promotion: FxHashSet::default(),
            ledger: facts.asked.explain.then(|| Ledger::open(facts)),
        }
    }

    /// Marks these remote nodes for fencing, each with its reason.
    pub fn condemning(mut self, lost: &[(Nid, &str)]) -> Self {
        for &(nid, reason) in lost {
            self.presence[nid].remote_reset = true;
            self.presence[nid].condemn(reason);
        }
        self
    }

    /// Unassigns these instances and their descendants.
    pub fn without(mut self, instances: &FxHashSet<Rid>) -> Self {
        for &instance in instances {
            for rid in self.tree(instance) {
                self.choice[rid].assigned = None;
                self.choice[rid].next_role = Some(Role::Stopped);
            }
        }
        self
    }

    /// Whether a node will have resources placed on it at all.
    pub fn can_run(&self, nid: Nid) -> bool {
        self.nodes[nid].can_run(&self.presence[nid])
    }

    /// Whether a node can be fenced.
    pub fn is_fenceable(&self, nid: Nid) -> bool {
        self.can_fence(nid, &self.presence[nid])
    }

    /// Describes an operation as it will be called. An inactive replica uses its assigned host.
    pub fn planned<'n>(&self, rid: Rid, nid: Option<Nid>, name: &'n str, every: u32) -> Call<'n> {
        let call = self.call(rid, nid, name, every);
        let goes_to = || self.choice[self.replica_behind(rid)?].assigned;
        Call { host: call.host.or_else(goes_to), ..call }
    }

    /// The node that a bundle's replica is on; any other node is its own host.
    pub(crate) fn host_of(&self, nid: Nid) -> Nid {
        match self.nodes[nid].container {
            Some(container) if self.in_bundle(container) => self.choice[container]
                .assigned
                .or(self.rscs[container].running_on.first().copied())
                .unwrap_or(nid),
            _ => nid,
        }
    }

    /// False for a bundle node whose container or connection is unassigned; true for any other node.
    pub(crate) fn inside_runs(&self, nid: Nid) -> bool {
        let node = &self.nodes[nid];
        let (Some(container), Some(connection)) = (node.container, node.connection) else {
            return true;
        };
        !self.in_bundle(container)
            || (self.choice[container].assigned.is_some()
                && self.choice[connection].assigned.is_some())
    }

    /// The node whose attributes apply to an instance: the container's assigned host under
    /// `container-attribute-target=host`, otherwise the node itself.
    pub(crate) fn attribute_node(&self, rid: Rid, nid: Nid) -> Option<Nid> {
        let by_host = get(&self.rscs[rid].meta.pairs, "container-attribute-target")
            .is_some_and(|v| v.eq_ignore_ascii_case("host"));
        match self.nodes[nid].container.filter(|_| by_host) {
            Some(container) => self.choice[container].assigned,
            None => Some(nid),
        }
    }

    /// Adds to a node's score, making the node a candidate if it was not.
    pub(crate) fn add_score(&mut self, rid: Rid, nid: Nid, score: i32) {
        let cand = &mut self.choice[rid].allowed[nid];
        if cand.present {
            cand.score = sum(cand.score, score);
        } else {
            *cand = Cand { score, present: true, discover: cand.discover };
        }
    }

    /// Sets the score to -INFINITY on every node, including nodes that were not candidates.
    pub(crate) fn ban_all(&mut self, rid: Rid) {
        for cand in self.choice[rid].allowed.all_mut().iter_mut() {
            *cand = Cand { score: -INF, present: true, discover: cand.discover };
        }
    }
}

/// Whether a node is usable and the resource's score there is not negative.
pub(crate) fn available(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let cand = world.choice[rid].allowed[nid];
    cand.present && cand.score >= 0 && usable(world, nid)
}

/// Whether a node can run resources.
pub(crate) fn usable(world: &Assignment<'_>, nid: Nid) -> bool {
    let node = &world.nodes[nid];
    if !world.can_run(nid) {
        return false;
    }
    // A remote or guest node is unusable if its connection will be stopped.
    match node.connection {
        Some(connection) if node.is_remote() && !world.in_bundle(connection) => {
            world.choice[connection].next_role != Some(Role::Stopped)
                || world.choice[connection].is_provisional()
        }
        _ => true,
    }
}

/// Finalizes a resource's node and sets its default next role.
pub(crate) fn settle(world: &mut Assignment<'_>, rid: Rid, chosen: Option<Nid>) {
    let promotable = world.rscs[rid].promotable;
    let choice = &mut world.choice[rid];
    choice.progress = Progress::Done;
    choice.assigned = chosen;
    if chosen.is_none() {
        choice.next_role = Some(Role::Stopped);
    } else if choice.next_role.is_none() {
        choice.next_role = Some(if promotable { Role::Unpromoted } else { Role::Started });
    }
}

impl Assignment<'_> {
    /// Records a resource's score changes in the ledger, if there is one.
    pub(crate) fn mark(&mut self, rid: Rid, source: Source) {
        if let Some(ledger) = &mut self.ledger {
            ledger.compare(rid, &self.choice[rid].allowed, source);
        }
    }

    /// Records the promotion rank of each instance.
    pub(crate) fn mark_ranks(&mut self, ranks: &[(i32, Rid)]) {
        if let Some(ledger) = &mut self.ledger {
            ledger.rank(ranks);
        }
    }

    /// Records the score changes of a resource and its descendants.
    pub(crate) fn mark_tree(&mut self, rid: Rid, source: Source) {
        if self.ledger.is_none() {
            return;
        }
        let mut all = vec![rid];
        let mut at = 0;
        while at < all.len() {
            let children = match &self.rscs[all[at]].kind {
                crate::model::Kind::Bundle(b) => b.replicas.iter().map(|r| r.container).collect(),
                _ => self.rscs[all[at]].children.clone(),
            };
            all.extend(children);
            self.mark(all[at], source);
            at += 1;
        }
    }

    /// Records the score changes of all resources.
    pub(crate) fn mark_all(&mut self, source: Source) {
        if let Some(ledger) = &mut self.ledger {
            for (rid, choice) in self.choice.each() {
                ledger.compare(rid, &choice.allowed, source);
            }
        }
    }
}
