//! Key rotation and join tokens.

use std::collections::{BTreeSet, VecDeque};

use rota_types::{NodeId, NodeName, WallTime};

use super::{ApplyError, ClusterState};
use crate::limits::{KEYS_IN_USE_MAX, TOKENS_MAX};
use crate::protocol::entry::Roster;
use crate::protocol::keys::{KeyRotation, KeySet, RotationStep};

/// The error message for an invalid join token.
pub const NO_SUCH_TOKEN: &str = "the join token has expired or was already used; create a new one with 'rota cluster \
     token' on a member";

/// The cluster's keys, and the join tokens that depend on them.
pub(crate) struct Credentials<'a> {
    rotation: &'a mut Option<KeyRotation>,
    removed_key_holder: &'a mut Option<(NodeName, WallTime)>,
    tokens: &'a mut VecDeque<([u8; 32], WallTime)>,
    roster: &'a Roster,
}

impl<'a> Credentials<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            rotation: &mut state.keys,
            removed_key_holder: &mut state.left_with_keys,
            tokens: &mut state.tokens,
            roster: &state.roster,
        }
    }

    pub fn add_token(&mut self, digest: [u8; 32], expires: WallTime) {
        self.tokens.push_back((digest, expires));
        while self.tokens.len() > TOKENS_MAX {
            self.tokens.pop_front();
        }
    }

    /// Discards the expired join tokens, and checks that the token with this digest is still valid.
    pub fn check_token(&mut self, digest: &[u8; 32], at: WallTime) -> Result<(), ApplyError> {
        self.tokens.retain(|(_, expires)| *expires > at);
        self.token_index(digest).map(drop).ok_or(ApplyError::InvalidToken)
    }

    pub fn consume_token(&mut self, digest: &[u8; 32]) {
        let consumed = self.token_index(digest).and_then(|index| self.tokens.remove(index));
        debug_assert!(consumed.is_some(), "the token was not checked");
    }

    fn token_index(&self, digest: &[u8; 32]) -> Option<usize> {
        self.tokens.iter().position(|(known, _)| known == digest)
    }

    /// Starts a requested key rotation. It may replace a rotation that waits for an offline node, so that a removed
    /// node's keys do not stay valid throughout that wait.
    pub fn request_rotation(&mut self, keys: &KeySet) -> Result<(), ApplyError> {
        self.check_rotation_limit()?;
        self.start_rotation(keys);
        Ok(())
    }

    /// Checks that a rotation can begin, even if another is in progress.
    pub fn check_rotation_limit(&self) -> Result<(), ApplyError> {
        if self.rotation.as_ref().is_some_and(|change| change.in_use.len() >= KEYS_IN_USE_MAX) {
            let nodes = pending_nodes(self.rotation.as_ref(), self.roster);
            return Err(ApplyError::RotationsMissed { nodes });
        }
        Ok(())
    }

    /// Starts a rotation to these keys. Keys that no node uses yet are dropped.
    fn start_rotation(&mut self, keys: &KeySet) {
        let (number, in_use) = match self.rotation.take() {
            Some(old) => (old.number + 1, old.in_use),
            None => (1, BTreeSet::from([0])),
        };
        // Invalidate the existing join tokens, which name the old certificate authority.
        self.tokens.clear();
        *self.removed_key_holder = None;
        let (step, keys, done) = (RotationStep::Accept, keys.clone(), BTreeSet::new());
        debug_assert!(in_use.iter().all(|used| *used < number));
        *self.rotation = Some(KeyRotation { number, step, keys, in_use, done });
    }

    /// Records that a node has completed a step of the key rotation.
    pub fn record_step(&mut self, node: NodeId, number: u64, step: RotationStep) {
        if let Some(change) = self.rotation.as_mut()
            && (change.number, change.step) == (number, step)
        {
            change.done.insert(node);
        }
        self.advance_rotation();
    }

    /// Begins the key rotation's next step once all nodes have completed the current one.
    fn advance_rotation(&mut self) {
        let Some(change) = self.rotation.as_mut() else { return };
        if !self.roster.keys().all(|node| change.done.contains(node)) {
            return;
        }
        match change.step {
            RotationStep::Accept => {
                change.step = RotationStep::Use;
                change.in_use.insert(change.number);
            }
            RotationStep::Use => {
                change.step = RotationStep::Forget;
                change.in_use = BTreeSet::from([change.number]);
            }
            RotationStep::Forget => return,
        }
        change.done.clear();
    }

    /// Records that a removed node holds valid keys, and starts a rotation to `new_keys` if they are given.
    pub fn on_node_removed(&mut self, name: NodeName, new_keys: Option<&KeySet>, at: WallTime) {
        self.removed_key_holder.get_or_insert((name, at));
        match new_keys {
            Some(keys) => self.start_rotation(keys),
            None => self.advance_rotation(),
        }
    }

    /// Clears the record that a removed node holds valid keys, without rotating them.
    pub fn waive_rotation(&mut self) {
        *self.removed_key_holder = None;
    }
}

/// The nodes that the key rotation is waiting for.
pub(super) fn pending_nodes(rotation: Option<&KeyRotation>, roster: &Roster) -> Vec<NodeName> {
    let Some(change) = rotation.filter(|change| change.is_in_progress()) else {
        return Vec::new();
    };
    let pending = roster.values().filter(|member| !change.done.contains(&member.id));
    pending.map(|member| member.name.clone()).collect()
}
