//! A row of the table as the scheduler reads it.

use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_executor::{Instance, record};
use rota_ids::{NodeId, NodeName, Text};
use rota_instance::{Key, Migration, Role, RoleSet};
use rota_policy::observed::{Observed, ObservedRole, ProbeNeed, Unfinished};

use super::Table;

impl Table {
    /// The facts about an instance. `online` gives the names of the reachable nodes.
    pub(crate) fn observe(
        &self,
        key: &Key,
        instance: &Instance,
        online: impl Fn(NodeId) -> Option<Text>,
    ) -> Observed {
        let records = self.records(key);
        let targets = instance.pending.iter().filter_map(|intent| intent.op.target());
        let role = match targets.fold(instance.presumed, Role::max) {
            Role::Stopped => ObservedRole::Stopped,
            Role::Started if instance.settled.contains(Role::Promoted) => ObservedRole::Uncertain,
            Role::Started => ObservedRole::Started,
            Role::Promoted => ObservedRole::Promoted,
        };
        let peer = |node| self.get(&key.on(node)).filter(|peer| peer.probe_due.is_none());
        let peer_is = |node, part| peer(node).is_some_and(|peer| peer.migration == Some(part));
        let has_lost_source = matches!(instance.migration, Some(Migration::Received(source))
            if online(source).is_none() || !peer_is(source, Migration::Sent(key.node)));
        let probe = match records.unsettling_failure(instance) {
            _ if instance.probe_due.is_some() || has_lost_source => ProbeNeed::Now,
            Some(_) => ProbeNeed::IfFailureExpires,
            None => ProbeNeed::Never,
        };
        let has_arrived = |target: &Instance| target.settled == RoleSet::only(Role::Started);
        let unfinished = match instance.migration {
            Some(Migration::Sent(to)) if peer(to).is_some_and(has_arrived) => {
                Some(Unfinished::SourceCleanup)
            }
            Some(Migration::Sent(to)) => {
                let may_continue =
                    online(key.node).is_some() && peer_is(to, Migration::Received(key.node));
                let target = online(to).filter(|_| may_continue);
                Some(target.map_or(Unfinished::Restart, Unfinished::MigrationTo))
            }
            _ => (instance.definitions.len() > 1).then_some(Unfinished::Restart),
        };
        let open_failures = records.open_failures(instance).map(|it| it.call_id).collect();
        Observed { role, probe, open_failures, unfinished }
    }

    /// The records that go with [`Self::observe`]: the definition, the failures, and one for each
    /// monitor that runs.
    pub(crate) fn scheduler_history(
        &self,
        key: &Key,
        instance: &Instance,
        node: &NodeName,
    ) -> ResourceHistory {
        let records = self.records(key);
        let definition =
            records.definition_record(&key.name, instance).filter(|_| instance.probe_due.is_none());
        let attempt = records.attempt.as_deref().map(|attempt| OperationRecord {
            id: attempt.key.clone().unwrap_or_default(),
            ..attempt.clone()
        });
        let calls = instance.monitors.iter().filter_map(|it| it.intent.payload.operation());
        let monitors = calls.map(|call| OperationRecord {
            rc: call.expected_rc,
            call_id: records.sequence + 1,
            ..record::blank(node, call, record::transition_key(call, None))
        });
        let once = definition.into_iter().chain(attempt).chain(records.failure_record(&key.name));
        ResourceHistory { operations: once.chain(monitors).collect(), ..self.identity(key) }
    }
}
