//! A whole Raft log in memory, and the atomic steps that change it.

use std::collections::VecDeque;

use crate::record::{Entry, HardState, Snapshot, SnapshotMeta};
use crate::{Bounds, Budget, LogStore, StoreError, StoreId};

/// The content of a store.
#[derive(Clone, Debug)]
pub(crate) struct Image {
    pub id: StoreId,
    pub hard: HardState,
    snapshot: Snapshot,
    /// Index and term of the last entry that was dropped.
    before: (u64, u64),
    entries: VecDeque<Entry>,
}

/// One writing call of [`LogStore`].
#[derive(Clone, Debug)]
pub(crate) enum Step {
    Renumber(StoreId),
    Append(Vec<Entry>, Option<HardState>),
    Install(Snapshot, HardState),
    Compact(Snapshot, u64),
}

impl Step {
    pub fn write_to(&self, store: &mut impl LogStore) -> Result<(), StoreError> {
        match self {
            Self::Renumber(id) => store.renumber(*id),
            Self::Append(entries, hard) => store.append(entries, *hard),
            Self::Install(snapshot, hard) => store.install(snapshot, *hard),
            Self::Compact(snapshot, first) => store.compact(snapshot, *first),
        }
    }

    /// The approximate memory use.
    pub fn bytes(&self) -> usize {
        let data = match self {
            Self::Renumber(_) => 0,
            Self::Append(entries, _) => entries.iter().map(|entry| entry.data.len()).sum(),
            Self::Install(snapshot, _) | Self::Compact(snapshot, _) => snapshot.data.len(),
        };
        size_of::<Self>() + data
    }
}

impl Image {
    pub fn empty(id: StoreId) -> Self {
        let (hard, snapshot, before, entries) = Default::default();
        Self { id, hard, snapshot, before, entries }
    }

    pub fn read(store: &impl LogStore) -> Result<Self, StoreError> {
        let Bounds { first, last } = store.bounds();
        let has_snapshot = store.snapshot_meta().index > 0;
        Ok(Self {
            id: store.id(),
            hard: store.hard_state(),
            snapshot: if has_snapshot { store.snapshot()? } else { Snapshot::default() },
            before: (first - 1, store.term(first - 1)?),
            entries: store.entries(first, last + 1, u64::MAX)?.into(),
        })
    }

    /// The steps that turn an empty store into this image. Only their combined result is valid.
    pub fn as_steps(&self) -> Vec<Step> {
        let (index, term) = self.before;
        // Only an installed snapshot makes a log begin above index 1. The last step replaces it.
        let metadata = Some(SnapshotMeta { conf_state: None, index, term });
        let placeholder = Snapshot { data: Vec::new(), metadata };
        let steps = [
            (index > 0).then_some(Step::Install(placeholder, self.hard)),
            Some(Step::Append(self.entries.iter().cloned().collect(), Some(self.hard))),
            self.snapshot().ok().map(|snapshot| Step::Compact(snapshot, index + 1)),
        ];
        steps.into_iter().flatten().collect()
    }

    pub fn bounds(&self) -> Bounds {
        Bounds { first: self.before.0 + 1, last: self.before.0 + self.entries.len() as u64 }
    }

    pub fn snapshot_meta(&self) -> SnapshotMeta {
        self.snapshot.metadata.clone().unwrap_or_default()
    }

    pub fn snapshot(&self) -> Result<Snapshot, StoreError> {
        self.snapshot.metadata.as_ref().map(|_| self.snapshot.clone()).ok_or(StoreError::Missing(0))
    }

    pub fn term(&self, index: u64) -> Result<u64, StoreError> {
        if index == self.before.0 {
            return Ok(self.before.1);
        }
        let at = index.checked_sub(self.before.0 + 1).and_then(|at| usize::try_from(at).ok());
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
        let wanted = self.entries.iter().skip(skip).take(count);
        let mut budget = Budget::new(bytes_max);
        Ok(wanted.take_while(|entry| budget.admits(entry)).cloned().collect())
    }

    /// Checks the preconditions that [`LogStore`] states for a step.
    pub fn check(&self, step: &Step) -> Result<(), StoreError> {
        let bounds = self.bounds();
        let missing = match step {
            Step::Renumber(_) => (bounds.last > 0).then_some(0),
            Step::Append(entries, _) => {
                let first = entries.first().map(|entry| entry.index);
                first.filter(|first| !(bounds.first..=bounds.last + 1).contains(first))
            }
            Step::Install(..) => None,
            Step::Compact(snapshot, first) => {
                let index = snapshot.metadata.as_ref().map_or(0, |meta| meta.index);
                let is_held = (bounds.first..=index + 1).contains(first) && index <= bounds.last;
                (!is_held).then_some(*first)
            }
        };
        missing.map_or(Ok(()), |index| Err(StoreError::Missing(index)))
    }

    pub fn apply(&mut self, step: Step) {
        match step {
            Step::Renumber(id) => self.id = id,
            Step::Append(entries, hard) => {
                if let Some(first) = entries.first() {
                    let keep = first.index.saturating_sub(self.before.0 + 1);
                    self.entries.truncate(usize::try_from(keep).unwrap_or(usize::MAX));
                }
                self.entries.extend(entries);
                self.hard = hard.unwrap_or(self.hard);
            }
            Step::Install(snapshot, hard) => {
                let meta = snapshot.metadata.clone().unwrap_or_default();
                self.before = (meta.index, meta.term);
                self.entries.clear();
                self.snapshot = snapshot;
                self.hard = hard;
            }
            Step::Compact(snapshot, first) => {
                self.snapshot = snapshot;
                while self.before.0 + 1 < first {
                    let Some(entry) = self.entries.pop_front() else { break };
                    self.before = (entry.index, entry.term);
                }
            }
        }
    }
}
