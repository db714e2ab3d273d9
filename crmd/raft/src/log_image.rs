//! A whole Raft log in memory, and the atomic steps that change it.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::record::{Entry, HardState, Snapshot, SnapshotMeta};
use crate::{Bounds, ByteBudget, LogStore, StoreError, StoreId};

/// The size of the entries in one step of a rewrite. The store copies a step to encode and encrypt it, and a daemon with
/// locked memory never returns what those copies took.
const REWRITE_STEP_BYTES: u64 = 256 << 10;

/// The content of a store.
#[derive(Clone, Debug)]
pub(crate) struct LogImage {
    pub id: StoreId,
    pub hard_state: HardState,
    snapshot: Snapshot,
    /// Index and term of the last entry that was dropped.
    last_compacted: (u64, u64),
    /// Shared with the steps that are being written.
    entries: VecDeque<Arc<Entry>>,
}

/// One atomic write to a [`LogStore`].
#[derive(Clone, Debug)]
pub(crate) enum WriteOp {
    SetStoreId(StoreId),
    Append(Vec<Arc<Entry>>, Option<HardState>),
    Install(Snapshot, HardState),
    Compact(Snapshot, u64),
}

impl WriteOp {
    pub fn append(entries: &[Entry], hard: Option<HardState>) -> Self {
        Self::Append(entries.iter().cloned().map(Arc::new).collect(), hard)
    }

    pub fn write_to(&self, store: &mut impl LogStore) -> Result<(), StoreError> {
        match self {
            Self::SetStoreId(id) => store.renumber(*id),
            Self::Append(entries, hard) => {
                let entries: Vec<Entry> = entries.iter().map(|entry| Entry::clone(entry)).collect();
                store.append(&entries, *hard)
            }
            Self::Install(snapshot, hard) => store.install(snapshot, *hard),
            Self::Compact(snapshot, first) => store.compact(snapshot, *first),
        }
    }

    /// The approximate memory use.
    pub fn size_bytes(&self) -> usize {
        let data = match self {
            Self::SetStoreId(_) => 0,
            Self::Append(entries, _) => entries.iter().map(|entry| entry.data.len()).sum(),
            Self::Install(snapshot, _) | Self::Compact(snapshot, _) => snapshot.data.len(),
        };
        size_of::<Self>() + data
    }
}

impl LogImage {
    pub fn empty(id: StoreId) -> Self {
        let (hard_state, snapshot, last_compacted, entries) = Default::default();
        Self { id, hard_state, snapshot, last_compacted, entries }
    }

    pub fn read(store: &impl LogStore) -> Result<Self, StoreError> {
        let Bounds { first, last } = store.bounds();
        let has_snapshot = store.snapshot_meta().index > 0;
        Ok(Self {
            id: store.id(),
            hard_state: store.hard_state(),
            snapshot: if has_snapshot { store.snapshot()? } else { Snapshot::default() },
            last_compacted: (first - 1, store.term(first - 1)?),
            entries: store.entries(first, last + 1, u64::MAX)?.into_iter().map(Arc::new).collect(),
        })
    }

    /// The steps that turn an empty store into this image. Only their combined result is valid.
    pub fn to_write_ops(&self) -> Vec<WriteOp> {
        let (index, term) = self.last_compacted;
        // Install a placeholder snapshot, so that the log can begin above index 1. `Compact` replaces it.
        let metadata = Some(SnapshotMeta { conf_state: None, index, term });
        let placeholder = Snapshot { data: Vec::new(), metadata };
        let mut ops =
            Vec::from_iter((index > 0).then_some(WriteOp::Install(placeholder, self.hard_state)));
        let mut entries = self.entries.iter().cloned().peekable();
        while entries.peek().is_some() {
            let mut budget = ByteBudget::new(REWRITE_STEP_BYTES);
            let step = std::iter::from_fn(|| entries.next_if(|entry| budget.try_consume(entry)));
            ops.push(WriteOp::Append(step.collect(), None));
        }
        ops.push(WriteOp::Append(Vec::new(), Some(self.hard_state)));
        ops.extend(self.snapshot().ok().map(|snapshot| WriteOp::Compact(snapshot, index + 1)));
        ops
    }

    pub fn bounds(&self) -> Bounds {
        Bounds {
            first: self.last_compacted.0 + 1,
            last: self.last_compacted.0 + self.entries.len() as u64,
        }
    }

    pub fn snapshot_meta(&self) -> SnapshotMeta {
        self.snapshot.metadata.clone().unwrap_or_default()
    }

    pub fn snapshot(&self) -> Result<Snapshot, StoreError> {
        self.snapshot.metadata.as_ref().map(|_| self.snapshot.clone()).ok_or(StoreError::Missing(0))
    }

    pub fn term(&self, index: u64) -> Result<u64, StoreError> {
        if index == self.last_compacted.0 {
            return Ok(self.last_compacted.1);
        }
        let at =
            index.checked_sub(self.last_compacted.0 + 1).and_then(|at| usize::try_from(at).ok());
        let entry = at.and_then(|at| self.entries.get(at));
        entry.map(|entry| entry.term).ok_or(StoreError::Missing(index))
    }

    pub fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        let bounds = self.bounds();
        if low < bounds.first || high > bounds.last + 1 || low > high {
            return Err(StoreError::Missing(low));
        }
        let skip = usize::try_from(low - bounds.first).unwrap_or(usize::MAX);
        let count = usize::try_from(high - low).unwrap_or(usize::MAX);
        let wanted = self.entries.iter().skip(skip).take(count).map(Arc::as_ref);
        let mut budget = ByteBudget::new(bytes_max);
        Ok(wanted.take_while(|entry| budget.try_consume(entry)).cloned().collect())
    }

    /// Checks the preconditions that [`LogStore`] states for a step.
    pub fn check(&self, op: &WriteOp) -> Result<(), StoreError> {
        let bounds = self.bounds();
        let missing = match op {
            WriteOp::SetStoreId(_) => (bounds.last > 0).then_some(0),
            WriteOp::Append(entries, _) => {
                let first = entries.first().map(|entry| entry.index);
                first.filter(|first| !(bounds.first..=bounds.last + 1).contains(first))
            }
            WriteOp::Install(..) => None,
            WriteOp::Compact(snapshot, first) => {
                let index = snapshot.metadata.as_ref().map_or(0, |meta| meta.index);
                let is_held = (bounds.first..=index + 1).contains(first) && index <= bounds.last;
                (!is_held).then_some(*first)
            }
        };
        missing.map_or(Ok(()), |index| Err(StoreError::Missing(index)))
    }

    pub fn apply(&mut self, op: WriteOp) {
        match op {
            WriteOp::SetStoreId(id) => self.id = id,
            WriteOp::Append(entries, hard) => {
                if let Some(first) = entries.first() {
                    let keep = first.index.saturating_sub(self.last_compacted.0 + 1);
                    self.entries.truncate(usize::try_from(keep).unwrap_or(usize::MAX));
                }
                self.entries.extend(entries);
                self.hard_state = hard.unwrap_or(self.hard_state);
            }
            WriteOp::Install(snapshot, hard) => {
                let meta = snapshot.metadata.clone().unwrap_or_default();
                self.last_compacted = (meta.index, meta.term);
                self.entries.clear();
                self.snapshot = snapshot;
                self.hard_state = hard;
            }
            WriteOp::Compact(snapshot, first) => {
                self.snapshot = snapshot;
                while self.last_compacted.0 + 1 < first {
                    let Some(entry) = self.entries.pop_front() else { break };
                    self.last_compacted = (entry.index, entry.term);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rewrite_restores_a_large_log_in_small_steps() {
        // One entry exceeds the size of a step.
        let size = |index| if index == 500 { 1 << 20 } else { 2_000 };
        let entry =
            |index| Entry { term: 1, index, data: vec![7; size(index)], ..Entry::default() };
        let entries: Vec<Entry> = (1..=1_000).map(entry).collect();
        let hard_state = HardState { term: 1, commit: 1_000, ..HardState::default() };
        let (mut image, mut copy) = (LogImage::empty(StoreId(1)), LogImage::empty(StoreId(1)));
        image.apply(WriteOp::append(&entries, Some(hard_state)));

        for step in image.to_write_ops() {
            let is_single = matches!(&step, WriteOp::Append(entries, _) if entries.len() == 1);
            assert!(is_single || step.size_bytes() as u64 <= REWRITE_STEP_BYTES + 1_000);
            copy.check(&step).unwrap();
            copy.apply(step);
        }

        assert_eq!(copy.entries(1, 1_001, u64::MAX).unwrap(), entries);
        assert_eq!(copy.hard_state, hard_state);
    }
}
