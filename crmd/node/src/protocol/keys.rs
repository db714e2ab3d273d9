//! The keys by which the nodes know each other, and how all of them go over to new ones without a gap.
//!
//! Three steps, each of which begins when every node has done the one before: all accept the new keys;
//! all use them; all forget the old ones. The log says how far that is ([`KeyChange`]); each node keeps a
//! [`Ring`] on its disk and follows. Who is away is waited for: until then the old keys stay good.

use std::collections::BTreeSet;

use rota_ids::{NodeId, Text};
use serde::{Deserialize, Serialize};

/// The keys of a cluster.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySet {
    /// Seals datagrams.
    pub link: [u8; 32],
    /// The certificate of the authority that says who is a node, PEM.
    pub authority: Text,
    /// The authority's private key, PEM.
    pub authority_key: Text,
}

impl std::fmt::Debug for KeySet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("KeySet(..)")
    }
}

/// What every node does with the new keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Step {
    /// It understands them, beside those that it uses.
    Accept,
    /// It uses them, and understands older ones.
    Use,
    /// It knows no others any more.
    Forget,
}

/// The newest change of keys, and how far it is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyChange {
    /// Counts the changes from 1; the keys of the founding have number 0.
    pub number: u64,
    /// What is to be done now.
    pub step: Step,
    /// The new keys.
    pub keys: KeySet,
    /// Numbers of all keys that somebody may still use.
    pub in_use: BTreeSet<u64>,
    /// Who has done the present step.
    pub done: BTreeSet<NodeId>,
}

impl KeyChange {
    /// Whether nodes are still waited for.
    pub fn is_open(&self) -> bool {
        self.step != Step::Forget
    }
}

/// The keys that one node has. `K` is what a host makes of a [`KeySet`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ring<K> {
    /// The newest step that this node has done.
    pub followed: Option<(u64, Step)>,
    /// What it uses.
    pub current: Numbered<K>,
    /// What it understands, too.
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

    /// What this node has when it has done this step; none if it has done it already. A log that is
    /// read again tells of steps that are long done: going back would make the node deaf.
    ///
    /// # Errors
    /// Those of `make`, which makes the host's own of new keys.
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

    /// Whether it understands who uses the keys of this number.
    pub fn understands(&self, number: u64) -> bool {
        self.current.number == number || self.others.iter().any(|one| one.number == number)
    }
}
