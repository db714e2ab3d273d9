//! Converts the operation history and the side tables into the instance table.
//!
//! Every row starts with a probe due, so the conversion only has to be conservative. Definitions come
//! with the executors' registrations.

use std::sync::Arc;

use rota_cib::status::{Mark, OperationRecord, ResourceHistory};
use rota_instance::OcfCode;

use super::SideTables;
use crate::legacy::book;
use crate::protocol::entry::Member;
use crate::protocol::level::INSTANCES;
use crate::state::ClusterState;
use crate::table::{Event, Key, Records, Role, Table};

impl ClusterState {
    /// Activates the table if the feature level calls for it.
    pub(crate) fn activate_table(&mut self) {
        if self.reached < INSTANCES || self.instances.is_some() {
            return;
        }
        let mut table = Table::default();
        self.roster.values().for_each(|member| self.convert_node(member, &mut table));
        (self.instances, self.legacy) = (Some(Arc::new(table)), SideTables::default());
    }

    fn convert_node(&self, Member { id: node, name, .. }: &Member, table: &mut Table) {
        let present = self.view.members.get(node).or(self.unclean.get(node));
        let present = present.filter(|life| !self.is_fenced(*node, life.boot)).copied();
        let Some(life) = present.or(self.life_left_behind(*node)) else { return };
        table.joined(*node, life.boot);
        let key = |history: &ResourceHistory| Key { node: *node, name: history.id.clone() };
        let states = self.cib.status.nodes.iter().filter(|state| state.uname == name.0);
        let histories = states.flat_map(|state| &state.history);
        let is_device = |it: &&ResourceHistory| it.class.as_deref() == Some("stonith");
        let devices =
            histories.clone().filter(is_device).filter(|it| book::seems_active(&it.operations));
        let hidden =
            [&self.unseen, &self.left_behind].into_iter().filter_map(|it| it.get(name)).flatten();
        let migrated = self.may_have_migrated(name);
        for history in self.legacy_services_on(name).chain(devices).chain(hidden).chain(&migrated) {
            let is_promoted = book::may_be_promoted(&self.cib.config, history);
            let role = if is_promoted { Role::Promoted } else { Role::Started };
            table.step(&key(history), Event::Suspected(role, Vec::new()));
            let has_run = |op: &OperationRecord| {
                !op.has_failed() && op.operation != "stop" && op.rc != OcfCode::NotRunning.number()
            };
            table.instance_mut(&key(history)).was_running |= history.operations.iter().any(has_run);
            *table.records_mut(&key(history)) = Records::imported(history, None, None);
        }
        for history in histories {
            if self.is_witness(*node) && table.get(&key(history)).is_none() {
                table.remove(&key(history));
            } else {
                *table.records_mut(&key(history)) = convert_records(history);
            }
        }
        if present.is_none() {
            table.departed(*node);
        }
    }
}

fn convert_records(history: &ResourceHistory) -> Records {
    let unmarked = |op: &OperationRecord| OperationRecord { other: Vec::new(), ..op.clone() };
    let all = || history.operations.iter();
    let last = all().filter(|op| op.interval_ms == 0).max_by_key(|op| op.call_id);
    let failure = all().filter(|op| op.has_failed()).max_by_key(|op| op.call_id).map(|failure| {
        let recovers = |op: &&OperationRecord| {
            let is_remedy =
                op.key == failure.key || op.interval_ms == 0 && op.operation != "migrate_to";
            op.call_id > failure.call_id && is_remedy
        };
        let recovery = all().find(recovers).map(|op| op.call_id);
        (
            unmarked(failure),
            recovery.or(failure.is_marked(Mark::Over).then_some(failure.call_id + 1)),
        )
    });
    Records::imported(history, last.map(unmarked), failure)
}
