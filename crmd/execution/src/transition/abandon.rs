//! Ends actions without a result, because their node is lost or they are cancelled.

use std::collections::BTreeSet;

use rota_types::NodeName;

use crate::transition::action::ActionState;
use crate::transition::dispatch_limits::is_migration;
use crate::transition::executor::{Executor, NodeLossImpact};
use crate::transition::graph::{Action, ActionId, Task, UnitId, UnitPhase};

impl Executor {
    /// Handles the loss of a node. Its undispatched actions are abandoned, and its notifications and cancellations
    /// count as complete. With `is_fenced`, its in-flight actions are abandoned too. The next `step` returns the
    /// effects.
    pub fn on_node_lost(&mut self, node: &NodeName, is_fenced: bool) -> NodeLossImpact {
        let mut is_missed = false;
        for index in 0..self.graph.actions.len() {
            let action = &self.graph.actions[index];
            let is_cancel = matches!(action.task, Task::Cancel { .. });
            if action.executing_node() != Some(node)
                || !(is_cancel || matches!(action.task, Task::Resource(_)))
                || self.states[index].is_final()
            {
                continue;
            }
            let (id, is_notification) = (action.id, action.is_notification());
            let started = matches!(self.states[index], ActionState::InFlight);
            if is_notification || is_cancel {
                self.abandon_action(id, ActionState::Done);
            } else {
                is_missed = true;
                if is_fenced || !started {
                    self.abandon_action(id, ActionState::WrittenOff);
                }
            }
        }
        NodeLossImpact { is_missed, is_broken: self.draining && self.drain() }
    }

    /// Abandons the undispatched main actions that match `predicate`, even if their pre notifications were sent.
    /// Migrations continue. The next transition schedules what is still needed. The next `step` returns the effects.
    pub fn cancel_undispatched(&mut self, predicate: &dyn Fn(&Action) -> bool) {
        let unit_of = |action: &Action| action.unit.map(|member| member.unit);
        let migrations = self.graph.actions.iter().filter(|action| is_migration(action));
        let migrations: BTreeSet<UnitId> = migrations.filter_map(unit_of).collect();
        for index in 0..self.graph.actions.len() {
            let action = &self.graph.actions[index];
            let is_main = action.unit.is_some_and(|member| member.part == UnitPhase::Main);
            let moves = unit_of(action).is_some_and(|unit| migrations.contains(&unit));
            let has_begun =
                self.states[index].is_final() || self.states[index] == ActionState::InFlight;
            if is_main && !moves && !has_begun && predicate(action) {
                self.abandon_action(action.id, ActionState::WrittenOff);
            }
        }
        self.drain();
    }

    /// Ends an action without marking its unit of work as started. Otherwise a lost instance's notifications would let
    /// a promotion continue after a failed demote.
    fn abandon_action(&mut self, id: ActionId, final_state: ActionState) {
        if self.states[id.index()] != ActionState::InFlight {
            self.skipped.insert(id);
        }
        self.finish_action(id, final_state);
    }
}
