//! The replicated state of key rotation.

use std::collections::BTreeSet;

use rota_ids::{NodeId, NodeName};

use crate::limits::KEYS_IN_USE_MAX;
use crate::protocol::keys::{KeyChange, KeySet, Step};
use crate::protocol::level::DISPLACED;

use super::{ApplyError, ClusterState};

impl ClusterState {
    /// Starts a requested rotation. It may replace one that waits for an offline node, so that a removed node's keys
    /// are not valid for that long.
    pub(super) fn keys_wanted(&mut self, keys: &KeySet) -> Result<(), ApplyError> {
        if self.level() >= DISPLACED {
            self.may_begin_keys()?;
            self.begin_keys(keys);
            return Ok(());
        }
        let waits_for = self.keys_wait_for();
        if self.keys.as_ref().is_some_and(KeyChange::is_open) {
            return Err(ApplyError::RotationInProgress { waiting_for: waits_for });
        }
        self.begin_keys(keys);
        Ok(())
    }

    /// Checks that a rotation can begin, even if another is in progress.
    pub(super) fn may_begin_keys(&self) -> Result<(), ApplyError> {
        if self.keys.as_ref().is_some_and(|change| change.in_use.len() >= KEYS_IN_USE_MAX) {
            let waits_for = self.keys_wait_for();

            return Err(ApplyError::RotationsMissed { nodes: waits_for });
        }
        Ok(())
    }

    /// Starts a rotation to these keys. Keys that no node uses yet are dropped.
    pub(super) fn begin_keys(&mut self, keys: &KeySet) {
        let (number, in_use) = match self.keys.take() {
            Some(old) => (old.number + 1, old.in_use),
            None => (1, BTreeSet::from([0])),
        };
        // Existing join tokens name the old certificate authority.
        self.tokens.clear();
        self.left_with_keys = None;
        let (step, keys, done) = (Step::Accept, keys.clone(), BTreeSet::new());
        self.keys = Some(KeyChange { number, step, keys, in_use, done });
    }

    /// A node has done a step.
    pub(super) fn keys_followed(&mut self, node: NodeId, number: u64, step: Step) {
        if let Some(change) = &mut self.keys
            && (change.number, change.step) == (number, step)
        {
            change.done.insert(node);
        }
        self.go_on_with_keys();
    }

    /// Begins the next step when all nodes have done the present one.
    pub(super) fn go_on_with_keys(&mut self) {
        let Some(change) = &mut self.keys else { return };
        if !self.roster.keys().all(|node| change.done.contains(node)) {
            return;
        }
        match change.step {
            Step::Accept => {
                change.step = Step::Use;
                change.in_use.insert(change.number);
            }
            Step::Use => {
                change.step = Step::Forget;
                change.in_use = BTreeSet::from([change.number]);
            }
            Step::Forget => return,
        }
        change.done.clear();
    }

    /// The nodes that the rotation is waiting for.
    pub fn keys_wait_for(&self) -> Vec<NodeName> {
        let Some(change) = self.keys.as_ref().filter(|change| change.is_open()) else {
            return Vec::new();
        };
        let waits = self.roster.values().filter(|member| !change.done.contains(&member.id));
        waits.map(|member| member.name.clone()).collect()
    }
}
