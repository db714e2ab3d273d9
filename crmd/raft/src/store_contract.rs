//! The contract of [`LogStore`], as one test for every implementation.
//!
//! Random steps are applied to the store and to a simple model, which must agree after each. The store is periodically
//! reopened as after a crash, and must then match the model at *some* step since the last sync.

use std::collections::BTreeMap;

use crate::record::{ConfState, Entry, HardState, Snapshot, SnapshotMeta};
use crate::{Bounds, LogStore, StoreError, StoreId};

/// Tests the [`LogStore`] contract with `seeds` random runs of 60 steps. `create` makes an empty store; `reopen` closes
/// a store (or cuts its power, if it can) and opens it again.
///
/// # Panics
/// If the store violates the contract. The message names the seed and the step.
pub fn check_contract<S: LogStore>(
    seeds: u64,
    mut create: impl FnMut(StoreId) -> S,
    mut reopen: impl FnMut(S) -> S,
) {
    for seed in 0..seeds {
        let mut id = StoreId(seed + 1);
        let mut run = ContractRun::new(seed, create(id));
        run.assert_matches_model("when it is empty");
        if seed % 2 == 1 {
            id = StoreId(seed + 1_000);
            assert!(run.store.renumber(id).is_ok(), "seed {seed}: an empty store is renumbered");
        }
        for step in 0..60 {
            let context = format!("seed {seed}, step {step}");
            if run.random.below(12) == 0 {
                run = run.reopen_and_check(&mut reopen, &context);
            } else {
                run.random_step(&context);
            }
            run.assert_matches_model(&context);
            assert_eq!(run.store.id(), id, "{context}: the store has another id");
        }
    }
}

/// The expected content of a store.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoreModel {
    hard_state: HardState,
    snapshot: Option<Snapshot>,
    last_compacted: (u64, u64),
    entries: BTreeMap<u64, Entry>,
}

/// Reads everything that a store holds, through every one of its reading methods.
///
/// # Errors
/// Returns the store's error if a read fails.
///
/// # Panics
/// When two readings contradict each other.
pub fn read_model(store: &impl LogStore) -> Result<StoreModel, StoreError> {
    let Bounds { first, last } = store.bounds();
    let last_compacted = (first - 1, store.term(first - 1)?);
    let all = store.entries(first, last + 1, u64::MAX)?;
    for entry in &all {
        assert_eq!(store.term(entry.index)?, entry.term, "term and entry differ");
        let alone = store.entries(entry.index, entry.index + 1, 0)?;
        assert_eq!(alone.as_slice(), std::slice::from_ref(entry), "read alone it differs");
    }
    if all.len() > 1 {
        let some = store.entries(first, last + 1, 1)?;
        let more: usize = some.iter().skip(1).map(|entry| entry.data.len()).sum();
        assert!(more <= 1, "more bytes than asked for");
        assert_eq!(some.first(), all.first(), "a limit must not skip entries");
    }
    let meta = store.snapshot_meta();
    let snapshot = match meta.index {
        0 => None,
        _ => Some(store.snapshot()?),
    };
    let meta_again = snapshot.as_ref().and_then(|snapshot| snapshot.metadata.clone());
    assert_eq!(meta_again.unwrap_or_default(), meta, "two opinions on the snapshot");
    let entries = all.into_iter().map(|entry| (entry.index, entry)).collect();
    Ok(StoreModel { hard_state: store.hard_state(), snapshot, last_compacted, entries })
}

struct ContractRun<S> {
    random: Random,
    store: S,
    model: StoreModel,
    /// The model at the last sync, followed by the model after each later write.
    states_since_sync: Vec<StoreModel>,
}

impl<S: LogStore> ContractRun<S> {
    fn new(seed: u64, store: S) -> Self {
        let model = StoreModel::default();
        ContractRun { random: Random(seed), store, states_since_sync: vec![model.clone()], model }
    }

    fn assert_matches_model(&self, context: &str) {
        let actual = read_model(&self.store).unwrap_or_else(|error| panic!("{context}: {error}"));
        assert_eq!(actual, self.model, "{context}");
        let Bounds { first, last } = self.store.bounds();
        assert!(self.store.term(last + 1).is_err(), "{context}: a term beyond the end");
        assert!(
            self.store.entries(first, last + 2, 1).is_err(),
            "{context}: an entry beyond the end"
        );
        if first > 1 {
            assert!(self.store.entries(first - 1, last, 1).is_err(), "{context}: a dropped entry");
        }
    }

    fn reopen_and_check(mut self, reopen: &mut impl FnMut(S) -> S, context: &str) -> Self {
        self.store = reopen(self.store);
        let actual = read_model(&self.store).unwrap_or_else(|error| panic!("{context}: {error}"));
        assert!(
            self.states_since_sync.contains(&actual),
            "{context}: after a crash the store holds\n{actual:?}\nbut since the last sync it was\n{:?}",
            self.states_since_sync
        );
        self.states_since_sync = vec![actual.clone()];
        self.model = actual;
        self
    }

    fn random_step(&mut self, context: &str) {
        let done = match self.random.below(10) {
            0..=3 => self.append(),
            4 => self.vote(),
            5 => self.compact(),
            6 if self.random.below(3) == 0 => self.install(),
            7 => self.append_with_a_gap(),
            _ => self.sync(),
        };
        done.unwrap_or_else(|error| panic!("{context}: {error}"));
    }

    fn sync(&mut self) -> Result<(), StoreError> {
        self.store.sync()?;
        self.states_since_sync = vec![self.model.clone()];
        Ok(())
    }

    fn record_write(&mut self) {
        self.states_since_sync.push(self.model.clone());
    }

    fn last_index_and_term(&self) -> (u64, u64) {
        let last = self.model.entries.values().next_back();
        last.map_or(self.model.last_compacted, |entry| (entry.index, entry.term))
    }

    fn append(&mut self) -> Result<(), StoreError> {
        let (last, _) = self.last_index_and_term();
        let back = self.random.below(4).min(last - self.model.last_compacted.0);
        let start = last + 1 - back;
        let term =
            self.model.hard_state.term.max(self.last_index_and_term().1) + self.random.below(2);
        let entries: Vec<Entry> = (0..self.random.below(5))
            .map(|n| Entry {
                entry_type: i32::from(self.random.below(5) == 0) * 2,
                term,
                index: start + n,
                data: self.random.bytes(),
                context: Vec::new(),
            })
            .collect();
        let commit = self.model.hard_state.commit;
        let hard = (self.random.below(3) > 0).then_some(HardState { term, vote: 0, commit });
        self.store.append(&entries, hard)?;
        if !entries.is_empty() {
            self.model.entries.retain(|index, _| *index < start);
        }
        self.model.entries.extend(entries.into_iter().map(|entry| (entry.index, entry)));
        self.model.hard_state = hard.unwrap_or(self.model.hard_state);
        self.record_write();
        Ok(())
    }

    fn append_with_a_gap(&mut self) -> Result<(), StoreError> {
        let entry = Entry { index: self.last_index_and_term().0 + 2, term: 9, ..Entry::default() };
        match self.store.append(&[entry], None) {
            Err(StoreError::Missing(_)) => Ok(()),
            Err(error) => Err(error),
            Ok(()) => panic!("a gap in the log was accepted"),
        }
    }

    fn vote(&mut self) -> Result<(), StoreError> {
        let term = self.model.hard_state.term + 1;
        let hard =
            HardState { term, vote: self.random.below(9), commit: self.last_index_and_term().0 };
        self.store.append(&[], Some(hard))?;
        self.model.hard_state = hard;
        self.record_write();
        Ok(())
    }

    fn snapshot(&mut self, index: u64, term: u64) -> Snapshot {
        let mut data = self.random.bytes();
        if self.random.below(4) == 0 {
            // Larger than any store's chunk size.
            data = data.iter().copied().cycle().take(150_000).collect();
        }
        let conf = ConfState { voters: vec![1, 2, index], ..ConfState::default() };
        Snapshot { data, metadata: Some(SnapshotMeta { conf_state: Some(conf), index, term }) }
    }

    fn compact(&mut self) -> Result<(), StoreError> {
        let held: Vec<(u64, u64)> =
            self.model.entries.values().map(|entry| (entry.index, entry.term)).collect();
        let old = self.model.snapshot.as_ref().and_then(|s| s.metadata.as_ref());
        let old = old.map_or(0, |meta| meta.index);
        let newer: Vec<_> = held.into_iter().filter(|(index, _)| *index > old).collect();
        let Some((index, term)) = self.random.choose(&newer) else { return Ok(()) };
        let snapshot = self.snapshot(index, term);
        let keep = self.random.below(4).min(index - self.model.last_compacted.0);
        let first = index + 1 - keep;
        self.store.compact(&snapshot, first)?;
        if let Some(entry) = self.model.entries.get(&(first - 1)) {
            self.model.last_compacted = (entry.index, entry.term);
        }
        self.model.entries.retain(|index, _| *index >= first);
        self.model.snapshot = Some(snapshot);
        self.record_write();
        Ok(())
    }

    fn install(&mut self) -> Result<(), StoreError> {
        let index = self.last_index_and_term().0 + 1 + self.random.below(50);
        let term = self.model.hard_state.term.max(self.last_index_and_term().1) + 1;
        let snapshot = self.snapshot(index, term);
        let hard_state = HardState { term, vote: 0, commit: index };
        self.store.install(&snapshot, hard_state)?;
        let entries = BTreeMap::new();
        self.model = StoreModel {
            hard_state,
            snapshot: Some(snapshot),
            last_compacted: (index, term),
            entries,
        };
        self.record_write();
        Ok(())
    }
}

/// SplitMix64: the same steps for the same seed, everywhere.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % limit
    }

    fn bytes(&mut self) -> Vec<u8> {
        (0..self.below(40)).map(|_| u8::try_from(self.below(256)).unwrap_or(0)).collect()
    }

    fn choose<T: Copy>(&mut self, from: &[T]) -> Option<T> {
        let at = self.below(from.len().max(1) as u64);
        from.get(usize::try_from(at).unwrap_or(0)).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::check_contract;
    use crate::MemStore;

    #[test]
    fn the_memory_store_meets_the_contract_when_all_unsynced_writes_are_lost() {
        check_contract(200, MemStore::new, |mut store| {
            store.power_cut(0);
            store
        });
    }

    #[test]
    fn the_memory_store_meets_the_contract_when_half_of_the_unsynced_writes_are_lost() {
        check_contract(200, MemStore::new, |mut store| {
            let keep = store.unsynced_count() / 2;
            store.power_cut(keep);
            store
        });
    }
}
