//! *Rest*: when the DC has nothing left to do, a plan made anew has nothing to do either. What
//! expires has its effect at once: the new plan is made for the present time.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, leaf};
use rota_node::report::Restraint;
use rota_policy::{Options, plan};
use rota_transition::{Action, Graph, Task};

use crate::clock::{self, SECOND, Time};
use crate::pieces::Piece;
use crate::world::World;

/// How long a DC may have yet to notice: a failure that expires between two whole seconds, a
/// change on its way through the log.
const NOTICES_WITHIN: Time = 3 * SECOND;

/// How long what has expired may take until it has its effect.
const EXPIRES_WITHIN: Time = 2 * SECOND;

/// What was seen at the last look.
#[derive(Debug, Default)]
pub(super) struct Rest {
    /// The DC, its term, the entry that it had applied, and whom it could not do without: that changes with
    /// whom it hears, before any entry says so.
    seen: (usize, u64, u64, BTreeSet<Text>),
    since: Time,
    /// When a plan was made last to see whether it is empty.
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
        // A start that failed and was ignored is counted, and bars its node when it goes well the next time
        // (as Pacemaker's planner has it).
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
        // What a node in maintenance went away with waits for its return.
        let left = node.state().left_running();
        let waits = left.values().flatten();
        let waits: BTreeSet<&str> = waits.map(|left| leaf(&left.id)).collect();
        // A node that would be fenced but for maintenance keeps its monitors. That it is needed a moment later, and would
        // not be, makes no plan.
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

    /// What would only change its place, and what stands on it. A place that is better now that everything
    /// runs is taken at the next occasion, as Pacemaker does it; what must run or stop, or be restarted
    /// where it is, must not wait for one.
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
        // What watches that a service is not there moves with the place that it would have.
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
        // Who is promoted may follow whom it is to be with, or make room for who is there already.
        for tie in pieces.ties.iter().rev().filter(|tie| tie.colocation.is_some()) {
            let first = &pieces.pieces[tie.first];
            if changes(&first.id.into(), "demote", "promote") {
                moved.insert(tie.first);
            }
        }
        for tie in &pieces.ties {
            // What must be apart from it may only have a place once it has gone.
            let depends = tie.order.is_some() || tie.colocation == Some("-INFINITY");
            if depends && moved.contains(&tie.first) {
                moved.insert(tie.then);
            }
        }
        elsewhere.extend(moved.into_iter().flat_map(|piece| pieces.pieces[piece].leaves()));
        elsewhere
    }
}
