//! Converts the operation history and the side tables into the instance table.
//!
//! Every row starts with a probe due, so the conversion only has to be conservative. Definitions come
//! with the executors' registrations.

use std::sync::Arc;

use rota_cib::status::{OperationRecord, RecordFlag, ResourceHistory};
use rota_instance::OcfCode;

use super::SideTables;
use crate::legacy::book;
use crate::protocol::entry::Member;
use crate::protocol::level::INSTANCE_TABLE;
use crate::state::ClusterState;
use crate::table::{Event, InstanceRecords, InstanceTable, Key, Role};

impl ClusterState {
    /// Activates the table if the feature level calls for it.
    pub(crate) fn activate_table(&mut self) {
        if self.reached < INSTANCE_TABLE || self.instances.is_some() {
            return;
        }
        let mut table = InstanceTable::default();
        self.roster.values().for_each(|member| self.convert_node(member, &mut table));
        (self.instances, self.legacy) = (Some(Arc::new(table)), SideTables::default());
    }

    fn convert_node(&self, Member { id: node, name, .. }: &Member, table: &mut InstanceTable) {
        let present = self.view.members.get(node).or(self.unclean.get(node));
        let present = present.filter(|life| !self.is_fenced(*node, life.boot)).copied();
        let Some(life) = present.or(self.departed_with_resources(*node)) else { return };
        table.on_node_joined(*node, life.boot);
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
            table.apply_event(&key(history), Event::Suspected(role, Vec::new()));
            let has_run = |op: &OperationRecord| {
                !op.has_failed() && op.operation != "stop" && op.rc != OcfCode::NotRunning.number()
            };
            table.instance_mut(&key(history)).was_running |= history.operations.iter().any(has_run);
            *table.records_mut(&key(history)) = InstanceRecords::from_history(history, None, None);
        }
        for history in histories {
            if self.is_witness(*node) && table.get(&key(history)).is_none() {
                table.remove(&key(history));
            } else {
                *table.records_mut(&key(history)) = convert_records(history);
            }
        }
        if present.is_none() {
            table.on_node_departed(*node);
        }
    }
}

fn convert_records(history: &ResourceHistory) -> InstanceRecords {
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
            recovery.or(failure.is_marked(RecordFlag::Over).then_some(failure.call_id + 1)),
        )
    });
    InstanceRecords::from_history(history, last.map(unmarked), failure)
}
