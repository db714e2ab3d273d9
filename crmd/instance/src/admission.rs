//! The safety check that every operation request must pass when its Raft log entry is applied. It reads only the
//! instance table and the limits, so a scheduler bug cannot activate too many instances.

use rota_types::NodeId;
use serde::{Deserialize, Serialize};

use crate::instance::{Instance, Migration};
use crate::instances::{Instances, Key};
use crate::operation::Op;
use crate::role::Role;

/// How many instances of a resource may be active.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ActiveLimit {
    /// At most one instance may be active on each node.
    OnePerNode,
    /// Each instance name may be active on at most one node (a globally unique clone).
    OnePerName,
    /// At most this many instances may be active in the whole cluster.
    Total(u32),
}

/// A resource's configured limits on active and promoted instances. The leader stores them in the Raft log with each
/// operation request, so that applying it does not depend on how a release interprets the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// How many instances may be active.
    pub active: ActiveLimit,
    /// How many instances may be promoted.
    pub promoted: u32,
    /// The nodes on which the resource must have been probed.
    pub probed_on: Vec<NodeId>,
    /// Absent nodes whose instances do not count towards the limits, because the resource does not require fencing.
    pub disregarded: Vec<NodeId>,
}

impl Default for Limits {
    /// Limits that allow no instance to be started or promoted.
    fn default() -> Self {
        let active = ActiveLimit::Total(0);
        Self { active, promoted: 0, probed_on: Vec::new(), disregarded: Vec::new() }
    }
}

/// Why an operation request fails the safety check and may not run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The resource has to be probed on this node first.
    NotProbed(NodeId),
    /// The limit for this role is reached, counting the instance on this node.
    Held(Role, NodeId),
    /// The configuration allows no instance in this role.
    NotConfigured(Role),
    /// The instance on this node is not in a state that the operation applies to.
    WrongState(NodeId),
}

impl<D: Clone + PartialEq, P> Instances<D, P> {
    /// Checks that `op` is safe to request for an instance, given all instances' states and the resource's limits.
    ///
    /// # Errors
    /// Returns the first reason why the operation is unsafe.
    pub fn admit(&self, key: &Key, op: Op, limits: &Limits) -> Result<(), Refusal> {
        let stopped = |row: &Instance<D, P>| {
            !row.may_be_active() && row.possible_definitions().next().is_none()
        };
        let running = |row: &Instance<D, P>| {
            row.presumed > Role::Stopped
                && row.definitions.len() <= 1
                && row.migration.is_none()
                && row.pending.iter().all(|intent| intent.op.target_role().is_none())
        };
        match op {
            Op::Probe { .. } | Op::Stop | Op::Demote | Op::Notify => Ok(()),
            Op::Monitor { expects } => self.require_state(key, limits, |row| {
                row.possible_roles().contains(expects) && !row.is_receiving()
            }),
            Op::Reload => self.require_state(key, limits, running),
            Op::Start => {
                self.require_state(key, limits, stopped)?;
                self.check_capacity(key, key.node, Role::Started, limits)
            }
            Op::Promote => {
                self.require_state(key, limits, running)?;
                self.check_capacity(key, key.node, Role::Promoted, limits)
            }
            Op::MigrateTo(target) => {
                self.require_state(key, limits, |row| {
                    running(row) && !row.possible_roles().contains(Role::Promoted)
                })?;
                self.require_state(&key.with_node(target), limits, stopped)?;
                self.check_capacity(key, target, Role::Started, limits)
            }
            Op::MigrateFrom(source) => {
                self.require_state(key, limits, |row| {
                    row.migration == Some(Migration::Received(source))
                        && row.pending.iter().all(|it| it.is_stale || it.op == Op::Notify)
                })?;
                self.check_capacity(key, source, Role::Started, limits)
            }
        }
    }

    fn require_state(
        &self,
        key: &Key,
        limits: &Limits,
        condition: impl Fn(&Instance<D, P>) -> bool,
    ) -> Result<(), Refusal> {
        if self.awaits_probe(key, limits) {
            return Err(Refusal::NotProbed(key.node));
        }
        let holds = self.rows.get(key).map_or_else(|| condition(&Instance::default()), &condition);
        holds.then_some(()).ok_or(Refusal::WrongState(key.node))
    }

    /// Whether the instance must be probed first. Where `resource-discovery` disables probes, this applies only to an
    /// instance that may be active.
    fn awaits_probe(&self, key: &Key, limits: &Limits) -> bool {
        let is_required = limits.probed_on.contains(&key.node);
        let row = self.rows.get(key);
        row.map_or(is_required, |row| {
            row.probe_due.is_some() && (is_required || row.may_be_active())
        })
    }

    /// Checks that the limits allow one more instance in `role`. The instance and its migration `peer` count as one.
    fn check_capacity(
        &self,
        key: &Key,
        peer: NodeId,
        role: Role,
        limits: &Limits,
    ) -> Result<(), Refusal> {
        let (limit, by_name) = match (role, limits.active) {
            (Role::Promoted, _) => (limits.promoted, false),
            (_, ActiveLimit::Total(limit)) => (limit, false),
            (_, ActiveLimit::OnePerName) => (1, true),
            (_, ActiveLimit::OnePerNode) => return Ok(()),
        };
        let counted = self.rows.iter().filter(|(other, _)| {
            !limits.disregarded.contains(&other.node) && (!by_name || other.name == key.name)
        });
        let active = counted.clone().filter(|(_, row)| row.may_be_active());
        let required = limits.probed_on.iter().map(|node| key.with_node(*node));
        let mut relevant = required.chain(active.map(|(other, _)| other.clone()));
        if let Some(unprobed) = relevant.find(|other| self.awaits_probe(other, limits)) {
            return Err(Refusal::NotProbed(unprobed.node));
        }
        let others = counted.filter(|(other, _)| *other != key && **other != key.with_node(peer));
        let mut holders = others.filter(|(_, row)| row.possible_roles().highest() >= role);
        let last_free = limit.checked_sub(1).ok_or(Refusal::NotConfigured(role))?;
        holders.nth(last_free as usize).map_or(Ok(()), |(at, _)| Err(Refusal::Held(role, at.node)))
    }
}
