//! *Rest*: when the DC is idle, a fresh scheduler run finds nothing to do. That run uses the current time, so expiries
//! must take effect promptly.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, leaf};
use rota_node::report::Restraint;
use rota_policy::{Options, plan};
use rota_transition::{Action, Graph, Task};

use crate::clock::{self, SECOND, Time};
use crate::pieces::Piece;
use crate::world::World;

/// How long the DC may take to notice an expiry or a change that is being committed.
const NOTICES_WITHIN: Time = 3 * SECOND;

/// How long an expiry may take to have its effect.
const EXPIRES_WITHIN: Time = 2 * SECOND;

/// The state at the last check.
#[derive(Debug, Default)]
pub(super) struct Rest {
    /// The DC, its term, its applied index, and the nodes needed for quorum, which can change without an entry.
    seen: (usize, u64, u64, BTreeSet<Text>),
    since: Time,
    /// When this checker last ran the scheduler.
    planned: Time,
}

impl World {
    pub(super) fn expect_rest(&mut self) {
        let leaders = self.leaders();
        let &[(place, term)] = leaders.as_slice() else { return };
        let Some(daemon) = self.hosts[place].daemon.as_ref() else { return };
        let node = &daemon.node;
        let seen = (place, term, node.replica().applied().0, node.needed());
        let idle = node.is_idle() && node.fencing_jobs().is_empty();
        let ready = idle && node.is_quorate() && self.hosts[place].is_working(self.now);
        let rest = &mut self.expect.rest;
        if seen != rest.seen || !ready {
            rest.seen = seen;
            rest.since = self.now;
            return;
        }
        if self.now < rest.since.max(rest.planned) + NOTICES_WITHIN {
            return;
        }
        rest.planned = self.now;
        // As in Pacemaker, an ignored start failure is counted, and bans its node after the next successful start.
        let ignores = |piece: &Piece| piece.on_fail_of("start") == Some("ignore");
        if self.setup.pieces.as_ref().is_some_and(|known| known.pieces.iter().any(ignores)) {
            return;
        }
        let mut cib = rota_cib::Cib::clone(&node.state().cib);
        cib.header.have_quorum = Some(true);
        cib.header.dc_uuid = Some(self.hosts[place].id.to_string().into());
        // What expires at this very second has yet to be noticed.
        let before = self.now.saturating_sub(EXPIRES_WITHIN);
        let wall = clock::wall(before, self.hosts[place].run.services.wall_is_fast);
        let (spared, needed) = (node.state().spared(), node.needed());
        let options =
            Restraint { spared, needed, ..Restraint::default() }.into_options(Zone::default());
        let options = Options { explain: false, ..options };
        let graph = plan(&cib, wall, &options).graph;
        let elsewhere = self.put_elsewhere(&graph);
        // Resources that a node in maintenance left running wait for its return.
        let left = node.state().left_running();
        let waits = left.values().flatten();
        let waits: BTreeSet<&str> = waits.map(|left| leaf(&left.id)).collect();
        // A node whose fencing only maintenance prevents keeps its monitors. Becoming needed for quorum later triggers
        // no transition.
        let has_become_needed = |action: &Action| {
            crate::checks::is_in_maintenance(&cib)
                && action.node.iter().any(|name| options.needed.contains(&name.0))
        };
        let stays = |action: &&Action| match &action.task {
            Task::Pseudo { .. } => false,
            Task::Cancel { .. } if has_become_needed(action) => false,
            Task::Cancel { resource, .. } => !elsewhere.contains(leaf(resource)),
            Task::Resource(op) => !elsewhere.contains(op.leaf()) && !waits.contains(op.leaf()),
            _ => true,
        };
        let real = graph.actions.iter().filter(stays);
        let left: Vec<String> = real
            .take(4)
            .map(|action| match &action.task {
                Task::Resource(op) => format!("{} on {:?}", op.key, action.node),
                other => format!("{other:?} on {:?}", action.node),
            })
            .collect();
        if !left.is_empty() {
            let what = format!("the DC rests, and this is left to do: {}", left.join("; "));
            self.violated(what);
        }
    }

    /// The resources that would only move, and their dependents. As in Pacemaker, a better placement may wait for the
    /// next transition, but a start, stop or restart may not.
    fn put_elsewhere(&self, graph: &Graph) -> BTreeSet<Text> {
        let mut ends: BTreeMap<(Text, &str), BTreeSet<&NodeName>> = BTreeMap::new();
        for action in &graph.actions {
            if let (Task::Resource(op), Some(node)) = (&action.task, &action.node) {
                ends.entry((op.leaf().into(), &op.operation)).or_default().insert(node);
            }
        }
        let changes = |leaf: &Text, from: &'static str, to: &'static str| {
            let (from, to) = (ends.get(&(leaf.clone(), from)), ends.get(&(leaf.clone(), to)));
            from.zip(to).is_some_and(|(from, to)| from.is_disjoint(to))
        };
        // A monitor for the stopped role moves with the resource's placement.
        let is_watch = |action: &Action, leaf: &str, every: u32| match &action.task {
            Task::Resource(op) => op.leaf() == leaf && op.interval == every && op.expected_rc == 7,
            _ => false,
        };
        let watches = graph.actions.iter().filter_map(|action| match &action.task {
            Task::Cancel { resource, interval, .. } => {
                let moves = |other: &&Action| is_watch(other, leaf(resource), *interval);
                graph.actions.iter().find(moves).map(|_| Text::from(leaf(resource)))
            }
            _ => None,
        });
        let leaves: BTreeSet<&Text> = ends.keys().map(|(leaf, _)| leaf).collect();
        let moves = |leaf: &&Text| {
            changes(leaf, "stop", "start") || ends.contains_key(&((*leaf).clone(), "migrate_to"))
        };
        let mut elsewhere: BTreeSet<Text> =
            leaves.into_iter().filter(moves).cloned().chain(watches).collect();
        let Some(pieces) = &self.setup.pieces else { return elsewhere };
        let mut moved: BTreeSet<usize> =
            elsewhere.iter().filter_map(|leaf| pieces.place_of(leaf)).collect();
        // A primary may move towards or away from a colocated resource.
        for tie in pieces.ties.iter().rev().filter(|tie| tie.colocation.is_some()) {
            let first = &pieces.pieces[tie.first];
            if changes(&first.id.into(), "demote", "promote") {
                moved.insert(tie.first);
            }
        }
        for tie in &pieces.ties {
            // An anti-colocated resource may be placeable only after the move.
            let depends = tie.order.is_some() || tie.colocation == Some("-INFINITY");
            if depends && moved.contains(&tie.first) {
                moved.insert(tie.then);
            }
        }
        elsewhere.extend(moved.into_iter().flat_map(|piece| pieces.pieces[piece].leaves()));
        elsewhere
    }
}
