//! The cluster keys, and their rotation without interruption.
//!
//! A key rotation has three steps, each of which begins when every node has completed the previous one: accept the new
//! keys, use them, and discard the old keys. The Raft log records the progress ([`KeyRotation`]), and each node keeps a
//! [`KeyRing`] on disk. A rotation waits for offline nodes, and the old keys stay valid meanwhile.

use std::collections::BTreeSet;

use rota_types::{NodeId, Text};
use serde::{Deserialize, Serialize};

/// The keys of a cluster.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySet {
    /// The key that encrypts datagrams between nodes.
    pub link: [u8; 32],
    /// The certificate of the cluster's certificate authority, PEM.
    pub authority: Text,
    /// The authority's private key, PEM.
    pub authority_key: Text,
}

impl std::fmt::Debug for KeySet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("KeySet(..)")
    }
}

/// A step of a key rotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RotationStep {
    /// Accept the new keys, and keep using the old ones.
    Accept,
    /// Use the new keys, and keep accepting older ones.
    Use,
    /// Discard all keys except the new ones.
    Forget,
}

/// The latest key rotation and its progress.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyRotation {
    /// The rotation's number, starting at 1. The initial keys have number 0.
    pub number: u64,
    /// The current step.
    pub step: RotationStep,
    /// The new keys.
    pub keys: KeySet,
    /// The numbers of all keys that a node may still use.
    pub in_use: BTreeSet<u64>,
    /// The nodes that have completed the current step.
    pub done: BTreeSet<NodeId>,
}

impl KeyRotation {
    /// Whether the rotation still waits for nodes to complete a step.
    pub fn is_in_progress(&self) -> bool {
        self.step != RotationStep::Forget
    }
}

/// The keys of one node. `K` is the host's representation of a [`KeySet`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRing<K> {
    /// The rotation number and step that this node completed last.
    pub followed: Option<(u64, RotationStep)>,
    /// The keys in use.
    pub current: NumberedKeys<K>,
    /// Other keys that are accepted.
    pub others: Vec<NumberedKeys<K>>,
}

/// A key set, with the number of the rotation that introduced it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NumberedKeys<K> {
    /// The number of the rotation that introduced the keys; see [`KeyRotation::number`].
    pub number: u64,
    /// The keys.
    pub keys: K,
}

impl<K: Clone> KeyRing<K> {
    /// Creates a key ring that holds only these keys.
    pub fn new(number: u64, keys: K) -> Self {
        Self { followed: None, current: NumberedKeys { number, keys }, others: Vec::new() }
    }

    /// The key ring after the rotation's current step; `None` if the node has already completed that step. A log replay
    /// contains old steps, and reverting to them would disconnect the node.
    ///
    /// # Errors
    /// Returns the error of `convert_keys`, which converts the new keys to the host's representation.
    pub fn after_step<E>(
        &self,
        rotation: &KeyRotation,
        convert_keys: impl FnOnce(&KeySet) -> Result<K, E>,
    ) -> Result<Option<Self>, E> {
        let step = (rotation.number, rotation.step);
        if self.followed.is_some_and(|completed| completed >= step) {
            return Ok(None);
        }
        let mut known = self.others.clone();
        known.push(self.current.clone());
        let new = match known.iter().find(|entry| entry.number == rotation.number) {
            Some(new) => new.clone(),
            None => NumberedKeys { number: rotation.number, keys: convert_keys(&rotation.keys)? },
        };
        let is_in_use = |entry: &NumberedKeys<K>| rotation.in_use.contains(&entry.number);
        let (current, mut others) = match rotation.step {
            RotationStep::Accept => (self.current.clone(), vec![new]),
            RotationStep::Use | RotationStep::Forget => (new, Vec::new()),
        };
        if rotation.step != RotationStep::Forget {
            others.extend(known.into_iter().filter(|entry| {
                is_in_use(entry)
                    && entry.number != current.number
                    && entry.number != rotation.number
            }));
        }
        Ok(Some(Self { followed: Some(step), current, others }))
    }

    /// Whether the keys with this number are accepted.
    pub fn accepts_keys(&self, number: u64) -> bool {
        self.current.number == number || self.others.iter().any(|entry| entry.number == number)
    }
}
