//! The cluster keys, and their rotation without interruption.
//!
//! There are three steps, each of which begins when every node has completed the previous one: accept the new keys, use
//! them, and forget the old ones. The log records the progress ([`KeyChange`]), and each node keeps a [`Ring`] on disk.
//! Offline nodes are waited for, and the old keys stay valid until then.

use std::collections::BTreeSet;

use rota_ids::{NodeId, Text};
use serde::{Deserialize, Serialize};

/// The keys of a cluster.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySet {
    /// Encrypts datagrams.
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
pub enum Step {
    /// Accept the new keys, and keep using the old ones.
    Accept,
    /// Use the new keys, and keep accepting older ones.
    Use,
    /// Discard all other keys.
    Forget,
}

/// The latest key rotation and its progress.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyChange {
    /// Numbers the rotations from 1; the initial keys have number 0.
    pub number: u64,
    /// The current step.
    pub step: Step,
    /// The new keys.
    pub keys: KeySet,
    /// The numbers of all keys that a node may still use.
    pub in_use: BTreeSet<u64>,
    /// The nodes that have completed the current step.
    pub done: BTreeSet<NodeId>,
}

impl KeyChange {
    /// Whether nodes are still waited for.
    pub fn is_open(&self) -> bool {
        self.step != Step::Forget
    }
}

/// The keys of one node. `K` is the host's representation of a [`KeySet`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ring<K> {
    /// The newest step that this node has done.
    pub followed: Option<(u64, Step)>,
    /// The keys in use.
    pub current: Numbered<K>,
    /// Other keys that are accepted.
    pub others: Vec<Numbered<K>>,
}

/// Keys and their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Numbered<K> {
    /// As [`KeyChange::number`] counts.
    pub number: u64,
    /// The keys.
    pub keys: K,
}

impl<K: Clone> Ring<K> {
    /// A node that knows these keys only.
    pub fn of(number: u64, keys: K) -> Self {
        Self { followed: None, current: Numbered { number, keys }, others: Vec::new() }
    }

    /// The ring after this step; none if the step is already done. A log replay contains old steps, and reverting to
    /// them would disconnect the node.
    ///
    /// # Errors
    /// Those of `make`, which converts new keys for the host.
    pub fn after<E>(
        &self,
        change: &KeyChange,
        make: impl FnOnce(&KeySet) -> Result<K, E>,
    ) -> Result<Option<Self>, E> {
        let step = (change.number, change.step);
        if self.followed.is_some_and(|followed| followed >= step) {
            return Ok(None);
        }
        let mut known = self.others.clone();
        known.push(self.current.clone());
        let new = match known.iter().find(|one| one.number == change.number) {
            Some(new) => new.clone(),
            None => Numbered { number: change.number, keys: make(&change.keys)? },
        };
        let is_good = |one: &Numbered<K>| change.in_use.contains(&one.number);
        let (current, mut others) = match change.step {
            Step::Accept => (self.current.clone(), vec![new]),
            Step::Use | Step::Forget => (new, Vec::new()),
        };
        if change.step != Step::Forget {
            others.extend(known.into_iter().filter(|one| {
                is_good(one) && one.number != current.number && one.number != change.number
            }));
        }
        Ok(Some(Self { followed: Some(step), current, others }))
    }

    /// Whether the keys with this number are accepted.
    pub fn understands(&self, number: u64) -> bool {
        self.current.number == number || self.others.iter().any(|one| one.number == number)
    }
}
