//! Converts a row of the instance table into scheduler input.

use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_execution::executor::{Instance, record};
use rota_instance::{Migration, Role, RoleSet};
use rota_scheduler::observed::{ObservedInstance, ObservedRole, ProbeNeed, UnfinishedWork};
use rota_types::{NodeId, NodeName, Text};

use super::{InstanceTable, Row};

impl InstanceTable {
    /// An instance's state as the scheduler sees it. `online_name` returns a node's name if the node is online.
    pub(crate) fn observed_state(
        &self,
        Row { key, instance, records }: Row<'_>,
        online_name: impl Fn(NodeId) -> Option<Text>,
    ) -> ObservedInstance {
        let targets = instance.pending.iter().filter_map(|intent| intent.op.target_role());
        let role = match targets.fold(instance.presumed, Role::max) {
            Role::Stopped => ObservedRole::Stopped,
            Role::Started if instance.settled.contains(Role::Promoted) => ObservedRole::Uncertain,
            Role::Started => ObservedRole::Started,
            Role::Promoted => ObservedRole::Promoted,
        };
        let peer = |node| self.get(&key.with_node(node)).filter(|peer| peer.probe_due.is_none());
        let peer_is = |node, part| peer(node).is_some_and(|peer| peer.migration == Some(part));
        let has_lost_source = matches!(instance.migration, Some(Migration::Received(source))
            if online_name(source).is_none() || !peer_is(source, Migration::Sent(key.node)));
        let probe = match records.failure_needing_probe(instance) {
            _ if instance.probe_due.is_some() || has_lost_source => ProbeNeed::Now,
            Some(_) => ProbeNeed::IfFailureExpires,
            None => ProbeNeed::Never,
        };
        let has_arrived = |target: &Instance| target.settled == RoleSet::only(Role::Started);
        let unfinished = match instance.migration {
            Some(Migration::Sent(to)) if peer(to).is_some_and(has_arrived) => {
                Some(UnfinishedWork::SourceCleanup)
            }
            Some(Migration::Sent(to)) => {
                let may_continue =
                    online_name(key.node).is_some() && peer_is(to, Migration::Received(key.node));
                let target = online_name(to).filter(|_| may_continue);
                Some(target.map_or(UnfinishedWork::Restart, UnfinishedWork::MigrationTo))
            }
            _ => (instance.definitions.len() > 1).then_some(UnfinishedWork::Restart),
        };
        let open_failures = records.open_failures(instance).map(|it| it.call_id).collect();
        ObservedInstance { role, probe, open_failures, unfinished }
    }
}

impl Row<'_> {
    /// The operation history that accompanies [`InstanceTable::observed_state`]: one record for the instance's
    /// definition, its failure records, and one record for each running monitor.
    pub(crate) fn scheduler_history(self, node: &NodeName) -> ResourceHistory {
        let Self { key, instance, records } = self;
        let definition =
            records.definition_record(&key.name, instance).filter(|_| instance.probe_due.is_none());
        let attempt = records.later_attempt.as_deref().map(|attempt| OperationRecord {
            id: attempt.key.clone().unwrap_or_default(),
            ..attempt.clone()
        });
        let calls = instance.monitors.iter().filter_map(|it| it.intent.payload.operation());
        let monitors = calls.map(|call| OperationRecord {
            rc: call.expected_rc,
            call_id: records.last_report_number + 1,
            ..record::blank_record(node, call, record::transition_key(call, None))
        });
        // A record has half a kilobyte, and most instances have one: a growing vector would reserve four.
        let failure = records.failure_record(&key.name);
        let one_shot = [definition, attempt, failure];
        let count = one_shot.iter().flatten().count() + instance.monitors.len();
        let mut operations = Vec::with_capacity(count);
        operations.extend(one_shot.into_iter().flatten());
        operations.extend(monitors);
        ResourceHistory { operations, ..records.empty_history(key, Some(instance)) }
    }
}
