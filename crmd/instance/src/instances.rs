//! All instances of one resource, and the migrations between them.

use std::collections::BTreeMap;

use rota_types::{NodeId, Text};
use serde::{Deserialize, Serialize};

use crate::instance::{Event, Instance, Migration, ProbeCause};
use crate::operation::Op;

/// Identifies an instance.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Key {
    /// The node that the instance is on.
    pub node: NodeId,
    /// The resource's id, with `:N` for an instance of a globally unique clone.
    pub name: Text,
}

impl Key {
    /// The instance of the same name on another node.
    #[must_use]
    pub fn with_node(&self, node: NodeId) -> Self {
        Self { node, name: self.name.clone() }
    }
}

/// The instances of one resource. An instance without an entry was never probed or started.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Instances<D, P> {
    /// The state of each instance, by node and instance name.
    pub rows: BTreeMap<Key, Instance<D, P>>,
}

impl<D, P> Default for Instances<D, P> {
    fn default() -> Self {
        Self { rows: BTreeMap::new() }
    }
}

impl<D: Clone + PartialEq, P> Instances<D, P> {
    /// Applies an event to an instance. Returns the target of its migration if that changed too.
    pub fn step(&mut self, key: &Key, event: Event<D, P>) -> Option<Key> {
        let succeeded = matches!(&event, Event::Reported(_, outcome) if outcome.code.is_success());
        let before = self.outbound_migration(key);
        self.rows.entry(key.clone()).or_default().step(event);
        match (before, self.outbound_migration(key)) {
            (None, Some((target, definition))) => {
                self.step(&target, Event::Receiving(key.node, definition));
                Some(target)
            }
            (Some((target, _)), None) => self.release_migration_target(key, target, succeeded),
            _ => None,
        }
    }

    /// Removes an instance whose host is known to have been powered off, or that an administrator
    /// has released. Returns the other end of its migration if that changed too.
    pub fn remove(&mut self, key: &Key) -> Option<Key> {
        let (source, outbound) = (self.cancel_inbound_migration(key), self.outbound_migration(key));
        self.rows.remove(key);
        source.or_else(|| self.release_migration_target(key, outbound?.0, false))
    }

    /// Prevents a pending migration to `target` from starting, because the target node is lost or off. That host could
    /// boot and accept the instance without ever joining. Returns the source instance.
    pub fn cancel_inbound_migration(&mut self, target: &Key) -> Option<Key> {
        let Some(Migration::Receiving(node)) = self.rows.get(target)?.migration else {
            return None;
        };
        let source = target.with_node(node);
        self.rows.get_mut(&source)?.step(Event::Invalidated(ProbeCause::Unknown));
        Some(source)
    }

    /// Marks a rebooted node as the target of any pending migrations again, because they can still reach it. Returns
    /// the instances that changed.
    pub fn on_node_rebooted(&mut self, node: NodeId) -> Vec<Key> {
        let all =
            self.rows.keys().filter_map(|key| Some((key.node, self.outbound_migration(key)?)));
        let inbound: Vec<_> = all.filter(|(_, (target, _))| target.node == node).collect();
        let receive = |(source, (target, definition))| {
            self.step(&target, Event::Receiving(source, definition));
            target
        };
        inbound.into_iter().map(receive).collect()
    }

    fn outbound_migration(&self, source: &Key) -> Option<(Key, Option<D>)> {
        self.rows.get(source)?.pending.iter().find_map(|intent| match intent.op {
            Op::MigrateTo(target) => Some((source.with_node(target), intent.definition.clone())),
            _ => None,
        })
    }

    fn release_migration_target(
        &mut self,
        source: &Key,
        target: Key,
        succeeded: bool,
    ) -> Option<Key> {
        let receiving = Some(Migration::Receiving(source.node));
        let row = self.rows.get_mut(&target).filter(|row| row.migration == receiving)?;
        row.step(Event::SourceFinished { succeeded });
        Some(target)
    }
}
