//! The Raft log on a key-value store. Each write is one batch, and all records are verified on open.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::path::Path;

use rota_raft::record::{Entry, HardState, Snapshot, SnapshotMeta};
use rota_raft::{Bounds, ByteBudget, LogStore, StoreError, StoreId};

use crate::encryption::{EncryptedKv, Key};
use crate::kv::{Batch, Kv};
use crate::record_format::{self, Meta};
use crate::{Error, limits};

/// A [`LogStore`] on a database. The terms and chained checksums of the entries stay in memory (12 bytes each), because
/// Raft reads terms constantly.
pub struct KvLog<K> {
    kv: EncryptedKv<K>,
    meta: Meta,
    /// The term and chained checksum of each entry from `meta.before_index + 1` on.
    terms_and_crcs: VecDeque<(u64, u32)>,
}

impl<K: Kv> KvLog<K> {
    pub(crate) fn create(dir: &Path, id: StoreId, key: Option<&Key>) -> Result<Self, Error> {
        let mut log = Self::empty(K::create(dir)?, id, key);
        log.write(Batch::new(), log.meta.clone())?;
        log.kv.sync()?;
        Ok(log)
    }

    /// A log on an empty database. Its header is written with the first step.
    pub(crate) fn empty(kv: K, id: StoreId, key: Option<&Key>) -> Self {
        let meta = Meta { store_id: id.0, ..Meta::default() };
        KvLog { kv: EncryptedKv::new(kv, key), meta, terms_and_crcs: VecDeque::new() }
    }

    pub(crate) const fn meta(&self) -> &Meta {
        &self.meta
    }

    /// The key that the log is encrypted with, if any.
    pub(crate) const fn key(&self) -> Option<&Key> {
        self.kv.key()
    }

    /// Verifies every record, the chain of the entries, and that the database holds nothing else.
    pub(crate) fn verify(kv: K, key: Option<&Key>) -> Result<Self, Error> {
        let kv = EncryptedKv::from_existing(kv, key)?;
        let meta = kv
            .get(record_format::META_KEY)?
            .ok_or_else(|| Error::damaged("the Raft log is damaged: its header is missing"))?;
        let meta = record_format::decode_meta(&meta)?;
        let mut log = KvLog { kv, meta, terms_and_crcs: VecDeque::new() };
        log.verify_entries()?;
        log.snapshot_data()?;
        Ok(log)
    }

    fn verify_entries(&mut self) -> Result<(), Error> {
        let (mut at, mut crc) = (self.meta.before_index, self.meta.before_link);
        let mut term = self.meta.before_term;
        let terms_and_crcs = &mut self.terms_and_crcs;
        let mut failure = None;
        self.kv.scan(b"e", b"f", &mut |key, bytes| {
            let next = record_format::parse_entry_key(key)
                .filter(|index| *index == at + 1)
                .ok_or_else(|| Error::damaged(format!("the Raft log is damaged: entries are missing after entry {at}")))
                .and_then(|index| record_format::decode_entry(crc, index, bytes));
            match next {
                Ok((entry, entry_crc)) if entry.term >= term => {
                    (at, crc, term) = (entry.index, entry_crc, entry.term);
                    terms_and_crcs.push_back((term, crc));
                    ControlFlow::Continue(())
                }
                Ok((entry, _)) => {
                    failure = Some(Error::damaged(format!(
                        "the Raft log is damaged: entry {} has a lower election term than the entry before it",
                        entry.index
                    )));
                    ControlFlow::Break(())
                }
                Err(error) => {
                    failure = Some(error);
                    ControlFlow::Break(())
                }
            }
        })?;
        match failure {
            Some(error) => Err(error),
            None if (at, crc) != (self.meta.last_index, self.meta.last_link) => {
                Err(Error::damaged(format!(
                    "the Raft log is damaged: it ends at entry {at}, but should end at entry {}",
                    self.meta.last_index
                )))
            }
            None => Ok(()),
        }
    }

    fn snapshot_data(&self) -> Result<Vec<u8>, Error> {
        let (generation, chunk_count) = (self.meta.generation, self.meta.pieces);
        let mut data = Vec::new();
        let mut chunk = 0;
        let mut failure = None;
        self.kv.scan(b"s", b"t", &mut |key, bytes| {
            let decoded = if key == record_format::chunk_key(generation, chunk) {
                record_format::decode_chunk(generation, chunk, bytes)
            } else {
                Err(Error::damaged(
                    "the Raft log is damaged: it contains part of a snapshot that does not exist",
                ))
            };
            match decoded {
                Ok(bytes) => {
                    data.extend_from_slice(bytes);
                    chunk += 1;
                    ControlFlow::Continue(())
                }
                Err(error) => {
                    failure = Some(error);
                    ControlFlow::Break(())
                }
            }
        })?;
        match failure {
            Some(error) => Err(error),
            None if chunk != chunk_count => {
                Err(Error::damaged("the Raft log is damaged: a snapshot chunk is missing"))
            }
            None => Ok(data),
        }
    }

    /// Writes a batch atomically with its updated header.
    fn write(&mut self, mut batch: Batch, meta: Meta) -> Result<(), Error> {
        batch.push((record_format::META_KEY.to_vec(), Some(record_format::encode_meta(&meta))));
        self.kv.write(batch)?;
        self.meta = meta;
        Ok(())
    }

    fn term_and_crc(&self, index: u64) -> Option<(u64, u32)> {
        if index == self.meta.before_index {
            return Some((self.meta.before_term, self.meta.before_link));
        }
        let at = index.checked_sub(self.meta.before_index + 1)?;
        self.terms_and_crcs.get(usize::try_from(at).ok()?).copied()
    }

    fn delete_entries(batch: &mut Batch, range: std::ops::RangeInclusive<u64>) {
        batch.extend(range.map(|index| (record_format::entry_key(index), None)));
    }

    /// Replaces the snapshot's chunks.
    fn swap_snapshot(&self, batch: &mut Batch, meta: &mut Meta, snapshot: &Snapshot) {
        for chunk in 0..meta.pieces {
            batch.push((record_format::chunk_key(meta.generation, chunk), None));
        }
        meta.generation += 1;
        meta.pieces = 0;
        for data in snapshot.data.chunks(limits::CHUNK_BYTES) {
            let encoded = record_format::encode_chunk(meta.generation, meta.pieces, data);
            batch.push((record_format::chunk_key(meta.generation, meta.pieces), Some(encoded)));
            meta.pieces += 1;
        }
        meta.snapshot = snapshot.metadata.clone().unwrap_or_default();
    }
}

impl<K: Kv> LogStore for KvLog<K> {
    fn id(&self) -> StoreId {
        StoreId(self.meta.store_id)
    }

    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError> {
        if self.meta.last_index > 0 || self.meta.snapshot.index > 0 {
            return Err(StoreError::Missing(0));
        }
        self.write(Batch::new(), Meta { store_id: id.0, ..self.meta.clone() })?;
        Ok(self.kv.sync()?)
    }

    fn hard_state(&self) -> HardState {
        self.meta.hard
    }

    fn snapshot_meta(&self) -> SnapshotMeta {
        self.meta.snapshot.clone()
    }

    fn snapshot(&self) -> Result<Snapshot, StoreError> {
        if self.meta.snapshot.index == 0 {
            return Err(StoreError::Missing(0));
        }
        let metadata = Some(self.meta.snapshot.clone());
        Ok(Snapshot { data: self.snapshot_data()?, metadata })
    }

    fn bounds(&self) -> Bounds {
        Bounds { first: self.meta.before_index + 1, last: self.meta.last_index }
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        let bounds = self.bounds();
        if low < bounds.first || high > bounds.last + 1 || low > high {
            return Err(StoreError::Missing(low));
        }
        let mut budget = ByteBudget::new(bytes_max);
        let mut entries: Vec<Entry> = Vec::new();
        let mut failure = None;
        self.kv.scan(
            &record_format::entry_key(low),
            &record_format::entry_key(high),
            &mut |_, bytes| {
                match record_format::decode_entry_unverified(low + entries.len() as u64, bytes) {
                    Ok(entry) if budget.try_consume(&entry) => entries.push(entry),
                    Ok(_) => return ControlFlow::Break(()),
                    Err(error) => {
                        failure = Some(error);
                        return ControlFlow::Break(());
                    }
                }
                ControlFlow::Continue(())
            },
        )?;
        match failure {
            Some(error) => Err(error.into()),
            None if entries.is_empty() && low < high => Err(StoreError::Missing(low)),
            None => Ok(entries),
        }
    }

    fn term(&self, index: u64) -> Result<u64, StoreError> {
        self.term_and_crc(index).map(|(term, _)| term).ok_or(StoreError::Missing(index))
    }

    fn append(&mut self, entries: &[Entry], hard: Option<HardState>) -> Result<(), StoreError> {
        let mut meta = self.meta.clone();
        meta.hard = hard.unwrap_or(meta.hard);
        let mut batch = Batch::new();
        let mut added = Vec::with_capacity(entries.len());
        let mut keep = self.terms_and_crcs.len();
        if let (Some(first), Some(last)) = (entries.first(), entries.last()) {
            let missing = StoreError::Missing(first.index);
            let before = first.index.checked_sub(1).and_then(|index| self.term_and_crc(index));
            let Some((_, mut crc)) = before else { return Err(missing) };
            Self::delete_entries(&mut batch, last.index + 1..=meta.last_index);
            for entry in entries {
                let (encoded, entry_crc) = record_format::encode_entry(crc, entry);
                batch.push((record_format::entry_key(entry.index), Some(encoded)));
                added.push((entry.term, entry_crc));
                crc = entry_crc;
            }
            keep = usize::try_from(first.index - 1 - meta.before_index).unwrap_or(usize::MAX);
            (meta.last_index, meta.last_link) = (last.index, crc);
        }
        self.write(batch, meta)?;
        self.terms_and_crcs.truncate(keep);
        self.terms_and_crcs.extend(added);
        Ok(())
    }

    fn install(&mut self, snapshot: &Snapshot, hard: HardState) -> Result<(), StoreError> {
        let mut meta = self.meta.clone();
        let mut batch = Batch::new();
        Self::delete_entries(&mut batch, meta.before_index + 1..=meta.last_index);
        self.swap_snapshot(&mut batch, &mut meta, snapshot);
        meta.hard = hard;
        (meta.before_index, meta.before_term) = (meta.snapshot.index, meta.snapshot.term);
        (meta.last_index, meta.before_link, meta.last_link) = (meta.before_index, 0, 0);
        self.write(batch, meta)?;
        self.terms_and_crcs.clear();
        Ok(())
    }

    fn compact(&mut self, snapshot: &Snapshot, first: u64) -> Result<(), StoreError> {
        let index = snapshot.metadata.as_ref().map_or(0, |meta| meta.index);
        let mut meta = self.meta.clone();
        let old_first = meta.before_index + 1;
        let missing = StoreError::Missing(first);
        let in_order = old_first <= first && first <= index + 1 && index <= meta.last_index;
        let (true, Some((term, crc))) = (in_order, self.term_and_crc(first - 1)) else {
            return Err(missing);
        };
        let mut batch = Batch::new();
        Self::delete_entries(&mut batch, old_first..=first - 1);
        self.swap_snapshot(&mut batch, &mut meta, snapshot);
        (meta.before_index, meta.before_term, meta.before_link) = (first - 1, term, crc);
        self.write(batch, meta)?;
        self.terms_and_crcs.drain(..usize::try_from(first - old_first).unwrap_or(usize::MAX));
        Ok(())
    }

    fn sync(&mut self) -> Result<(), StoreError> {
        Ok(self.kv.sync()?)
    }
}
