//! *Rest*: when the DC is idle, a fresh scheduler run finds nothing to do. That run uses the current time, so expiries
//! must take effect promptly.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::zone::Zone;
use rota_engine::report::SchedulerContext;
use rota_engine::table::InstanceTable;
use rota_execution::transition::{Action, Graph, Task};
use rota_scheduler::{Options, plan};
use rota_types::{NodeName, Text, strip_instance_suffix};

use crate::clock::{self, SECOND, Time};
use crate::resources::ResourceSpec;
use crate::world::World;

/// How long the DC may take to notice an expiry or a change that is being committed.
const DC_REACTION_TIMEOUT: Time = 3 * SECOND;

/// How long an expiry may take to have its effect.
const EXPIRY_DELAY_MAX: Time = 2 * SECOND;

/// The state at the last check.
#[derive(Debug, Default)]
pub(super) struct IdleChecker {
    /// The DC, its term, its applied index, and the nodes needed for quorum, which can change without an entry.
    last_dc_state: (usize, u64, u64, BTreeSet<Text>),
    idle_since: Time,
    /// When this checker last ran the scheduler.
    last_scheduled_at: Time,
}

impl World {
    pub(super) fn check_idle_has_no_work(&mut self) {
        let leaders = self.leaders();
        let &[(host_index, term)] = leaders.as_slice() else { return };
        let Some(daemon) = self.hosts[host_index].daemon.as_ref() else { return };
        let node = &daemon.node;
        let dc_state =
            (host_index, term, node.replica().applied_index().0, node.members_needed_for_quorum());
        let idle = node.is_idle() && node.fencing_jobs().is_empty();
        let ready = idle && node.is_quorate() && self.hosts[host_index].is_working(self.now);
        let checker = &mut self.expect.idle;
        if dc_state != checker.last_dc_state || !ready {
            checker.last_dc_state = dc_state;
            checker.idle_since = self.now;
            return;
        }
        if self.now < checker.idle_since.max(checker.last_scheduled_at) + DC_REACTION_TIMEOUT {
            return;
        }
        checker.last_scheduled_at = self.now;
        // As in Pacemaker, an ignored start failure is counted, and bans its node after the next successful start.
        let ignores = |spec: &ResourceSpec| spec.on_fail_of("start") == Some("ignore");
        if self.setup.pieces.as_ref().is_some_and(|known| known.pieces.iter().any(ignores)) {
            return;
        }
        if is_awaiting_handover(node.state().instance_table(), &node.state().cib) {
            return;
        }
        let mut cib = Cib::clone(&node.state().cib);
        cib.header.have_quorum = Some(true);
        cib.header.dc_uuid = Some(self.hosts[host_index].id.to_string().into());
        // What expires at this very second has yet to be noticed.
        let before = self.now.saturating_sub(EXPIRY_DELAY_MAX);
        let wall = clock::wall_clock(before, self.hosts[host_index].run.services.wall_is_fast);
        let (fencing_exemptions, needed) =
            (node.state().fencing_exemptions(), node.members_needed_for_quorum());
        let mut held_promotions = node.state().held_promotions();
        held_promotions.retain(|_, _| self.may_hold_promotions());
        let options = SchedulerContext {
            fencing_exemptions,
            needed,
            held_promotions,
            ..SchedulerContext::default()
        }
        .into_options(Zone::default());
        let options = Options { explain: false, ..options };
        let graph = plan(&cib, wall, &options).graph;
        let relocated = self.relocated_resources(&graph);
        // Resources that a node in maintenance left running wait for its return.
        let left = node.state().resources_left_running();
        let waits = left.values().flatten();
        let waits: BTreeSet<&str> = waits.map(|left| strip_instance_suffix(&left.id)).collect();
        // A node whose fencing only maintenance prevents keeps its monitors. Becoming needed for quorum later triggers
        // no transition.
        let has_become_needed = |action: &Action| {
            crate::checks::is_in_maintenance(&cib)
                && action.node.iter().any(|name| options.needed.contains(&name.0))
        };
        let stays = |action: &&Action| match &action.task {
            Task::Pseudo { .. } => false,
            Task::Cancel { .. } if has_become_needed(action) => false,
            Task::Cancel { resource, .. } => !relocated.contains(strip_instance_suffix(resource)),
            Task::Resource(op) => {
                !relocated.contains(op.primitive_id()) && !waits.contains(op.primitive_id())
            }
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
            let description = format!("the DC rests, and this is left to do: {}", left.join("; "));
            self.record_violation(description);
        }
    }

    /// The resources that would only move, and their dependents. As in Pacemaker, a better placement may wait for the
    /// next transition, but a start, stop or restart may not.
    fn relocated_resources(&self, graph: &Graph) -> BTreeSet<Text> {
        let mut ends: BTreeMap<(Text, &str), BTreeSet<&NodeName>> = BTreeMap::new();
        for action in &graph.actions {
            if let (Task::Resource(op), Some(node)) = (&action.task, &action.node) {
                ends.entry((op.primitive_id().into(), &op.operation)).or_default().insert(node);
            }
        }
        let changes = |primitive: &Text, from: &'static str, to: &'static str| {
            let (from, to) =
                (ends.get(&(primitive.clone(), from)), ends.get(&(primitive.clone(), to)));
            from.zip(to).is_some_and(|(from, to)| from.is_disjoint(to))
        };
        // A monitor for the stopped role moves with the resource's placement.
        let is_stopped_monitor = |action: &Action, primitive: &str, every: u32| match &action.task {
            Task::Resource(op) => {
                op.primitive_id() == primitive && op.interval == every && op.expected_rc == 7
            }
            _ => false,
        };
        let monitors = graph.actions.iter().filter_map(|action| match &action.task {
            Task::Cancel { resource, interval, .. } => {
                let moves = |other: &&Action| {
                    is_stopped_monitor(other, strip_instance_suffix(resource), *interval)
                };
                graph
                    .actions
                    .iter()
                    .find(moves)
                    .map(|_| Text::from(strip_instance_suffix(resource)))
            }
            _ => None,
        });
        let primitives: BTreeSet<&Text> = ends.keys().map(|(primitive, _)| primitive).collect();
        let moves = |primitive: &&Text| {
            changes(primitive, "stop", "start")
                || ends.contains_key(&((*primitive).clone(), "migrate_to"))
        };
        let mut relocated: BTreeSet<Text> =
            primitives.into_iter().filter(moves).cloned().chain(monitors).collect();
        let Some(specs) = &self.setup.pieces else { return relocated };
        let mut moved: BTreeSet<usize> =
            relocated.iter().filter_map(|primitive| specs.index_of(primitive)).collect();
        // A primary may move towards or away from a colocated resource.
        for dependency in
            specs.ties.iter().rev().filter(|dependency| dependency.colocation.is_some())
        {
            let first = &specs.pieces[dependency.first];
            if changes(&first.id.into(), "demote", "promote") {
                moved.insert(dependency.first);
            }
        }
        for dependency in &specs.ties {
            // An anti-colocated resource may be placeable only after the move.
            let depends = dependency.order.is_some() || dependency.colocation == Some("-INFINITY");
            if depends && moved.contains(&dependency.first) {
                moved.insert(dependency.then);
            }
        }
        relocated.extend(moved.into_iter().flat_map(|spec| specs.pieces[spec].primitive_ids()));
        relocated
    }
}

/// Whether an instance may still run with old parameters that another resource has now. Both then count as the same
/// service, so that resource must wait. The CIB does not show this, because it lacks the old parameters.
fn is_awaiting_handover(table: &InstanceTable, cib: &Cib) -> bool {
    let primitives = || cib.config.resources.iter().flat_map(Resource::primitives);
    let services = || primitives().filter(|it| parameter(it, "edition").is_some());
    table.rows().filter(|(_, row)| row.may_be_active()).any(|(key, row)| {
        let own = services().find(|it| it.id == strip_instance_suffix(&key.name));
        row.possible_definitions().any(|definition| {
            let has_it = |primitive: &Primitive| {
                let mut params = definition.params.iter();
                params.all(|(name, value)| parameter(primitive, name).is_none_or(|it| it == value))
            };
            own.is_some_and(|own| !has_it(own)) && services().any(has_it)
        })
    })
}

fn parameter<'a>(primitive: &'a Primitive, name: &str) -> Option<&'a Text> {
    primitive.parameters.iter().find_map(|set| set.get(name))
}
