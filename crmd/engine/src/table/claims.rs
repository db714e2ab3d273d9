//! The services that the instances may be running, across resources. [`rota_instance::identity`] has the rules.

use std::sync::Arc;

use rota_execution::executor::Definition;
use rota_instance::Op;
use rota_instance::identity::Service;
use rota_types::{Text, strip_instance_suffix};

use super::{InstanceTable, Key, Role, Row};

impl Row<'_> {
    /// The definitions that the instance may be running with. If none is known, one that has only the agent.
    pub(crate) fn claimed_definitions(self) -> Vec<Arc<Definition>> {
        let Self { key, instance, records } = self;
        if !instance.may_be_active() {
            return Vec::new();
        }
        if instance.possible_definitions().next().is_some() {
            return instance.possible_definitions().cloned().collect();
        }
        let history = records.empty_history(key, Some(instance));
        vec![Arc::new(Definition {
            class: history.class.unwrap_or_default(),
            provider: history.provider,
            agent: history.agent.unwrap_or_default(),
            params: Vec::new(),
            digest: Text::default(),
            numbering: Vec::new(),
        })]
    }
}

impl InstanceTable {
    /// See [`Row::claimed_definitions`].
    pub(crate) fn claimed_definitions(&self, key: &Key) -> Vec<Arc<Definition>> {
        self.row(key).map(Row::claimed_definitions).unwrap_or_default()
    }

    pub(crate) fn may_be_promoted(&self, key: &Key) -> bool {
        self.get(key).is_some_and(|row| row.possible_roles().contains(Role::Promoted))
    }

    /// The definitions with which a probe has found the instance running, or may yet find it.
    pub(crate) fn adopted_definitions(&self, key: &Key) -> impl Iterator<Item = &Arc<Definition>> {
        let is_adopted = self.records(key).last_success.as_ref().is_some_and(|it| it.is_probe());
        self.get(key).into_iter().flat_map(move |row| {
            let found = row.definitions.iter().filter(move |_| is_adopted && row.was_running);
            let probes = row.pending.iter().filter(|it| matches!(it.op, Op::Probe { .. }));
            found.chain(probes.filter_map(|it| it.definition.as_ref()))
        })
    }

    /// The instances of other resources on the same node that have adopted a selected service.
    pub(crate) fn adopters(&self, key: &Key, select: impl Fn(Service<'_>) -> bool) -> Vec<Key> {
        self.rows_on(key.node)
            .map(|(other, _)| other)
            .filter(|other| strip_instance_suffix(&other.name) != strip_instance_suffix(&key.name))
            .filter(|other| self.adopted_definitions(other).any(|it| select(it.service())))
            .cloned()
            .collect()
    }
}
