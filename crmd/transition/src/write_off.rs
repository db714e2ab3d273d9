//! Ends actions without a result, because their node is lost or they are cancelled.

use std::collections::BTreeSet;

use rota_ids::NodeName;

use crate::action::Progress;
use crate::executor::{Executor, Loss};
use crate::graph::{Action, ActionId, Part, Task, UnitId};
use crate::may_begin::is_migration;

impl Executor {
    /// Handles the loss of a node. Its undispatched actions are written off, and its notifications and cancellations
    /// count as complete. With `is_off`, its in-flight actions are written off too. Effects follow with the next step.
    pub fn lose(&mut self, node: &NodeName, is_off: bool) -> Loss {
        let mut is_missed = false;
        for index in 0..self.graph.actions.len() {
            let action = &self.graph.actions[index];
            let is_look_ended = matches!(action.task, Task::Cancel { .. });
            if action.performer() != Some(node)
                || !(is_look_ended || matches!(action.task, Task::Resource(_)))
                || self.progress[index].is_over()
            {
                continue;
            }
            let (id, is_notification) = (action.id, action.is_notification());
            let begun = matches!(self.progress[index], Progress::InFlight);
            if is_notification || is_look_ended {
                self.write_off(id, Progress::Done);
            } else {
                is_missed = true;
                if is_off || !begun {
                    self.write_off(id, Progress::WrittenOff);
                }
            }
        }
        Loss { is_missed, is_broken: self.draining && self.drain() }
    }

    /// Writes off the matching main actions that have not begun, even if they were announced. Migrations continue. The
    /// next transition schedules what is still needed. Effects follow with the next step.
    pub fn hold_off(&mut self, is_meant: &dyn Fn(&Action) -> bool) {
        let unit_of = |action: &Action| action.unit.map(|place| place.unit);
        let migrations = self.graph.actions.iter().filter(|action| is_migration(action));
        let migrations: BTreeSet<UnitId> = migrations.filter_map(unit_of).collect();
        for index in 0..self.graph.actions.len() {
            let action = &self.graph.actions[index];
            let is_main = action.unit.is_some_and(|place| place.part == Part::Main);
            let moves = unit_of(action).is_some_and(|unit| migrations.contains(&unit));
            let has_begun =
                self.progress[index].is_over() || self.progress[index] == Progress::InFlight;
            if is_main && !moves && !has_begun && is_meant(action) {
                self.write_off(action.id, Progress::WrittenOff);
            }
        }
        self.drain();
    }

    /// Ends an action without counting its unit as begun. Otherwise the notifications of a lost replica would carry a
    /// promotion past a failed demote.
    fn write_off(&mut self, id: ActionId, end: Progress) {
        if self.progress[id.index()] != Progress::InFlight {
            self.skipped.insert(id);
        }
        self.enter_ended(id, end);
    }
}
