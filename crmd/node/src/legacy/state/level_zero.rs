//! Raft logs of release bbe5289, which had no feature levels.
//!
//! Such a cluster keeps that release's rules (`unversioned`) and writes only entries that it can
//! read, until the upgrade is finalized. That makes rolling upgrades and rollback possible.

mod unversioned;

use rota_cib::change::{Change, OperationFilter};
use rota_ids::WallTime;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::protocol::entry::{CodecError, DampenedWrite, Entry, Member};
use crate::state::attributes::AttributeReader;
use crate::state::{ApplyError, ClusterState, StateChange};

/// Present in the state of a cluster that follows the rules of bbe5289.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Unversioned {
    /// The same log as release deba5c04 replayed it, which was by its own rules. If that release
    /// continued the log, its entries build on this state.
    #[serde(skip)]
    as_level_29: Box<ClusterState>,
}

/// Every release after bbe5289 writes this field into its snapshots.
#[derive(Deserialize)]
struct SnapshotProbe {
    private: Option<IgnoredAny>,
}

impl ClusterState {
    /// Whether the cluster still follows the rules of release bbe5289.
    pub const fn is_unversioned(&self) -> bool {
        self.first_release_rules.is_some()
    }

    /// Completes a state that was just decoded from `snapshot`.
    pub(crate) fn detect_unversioned(mut self, snapshot: &[u8]) -> Result<Self, CodecError> {
        if self.first_release_rules.take().is_some()
            || self.reached == 0
                && rmp_serde::from_slice::<SnapshotProbe>(snapshot)?.private.is_none()
        {
            self.first_release_rules = Some(Unversioned { as_level_29: Box::new(self.clone()) });
        }
        Ok(self)
    }

    /// Applies an entry by the rules of the release that wrote it.
    pub(crate) fn carry_out_as_written(
        &mut self,
        entry: &Entry,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        match &mut self.first_release_rules {
            Some(Unversioned { as_level_29 }) if entry.is_unversioned() => {
                let _refused = as_level_29.carry_out(entry, at, &mut Vec::new());
                return unversioned::apply(self, entry, at, news);
            }
            // Only releases up to deba5c04 write other entries without finalizing first.
            Some(Unversioned { as_level_29 }) if !matches!(entry, Entry::Finalize { .. }) => {
                let continued = std::mem::take(&mut **as_level_29);
                let Self { applied_proposals, earlier_applied_proposals, .. } =
                    std::mem::replace(self, continued);
                (self.applied_proposals, self.earlier_applied_proposals) =
                    (applied_proposals, earlier_applied_proposals);
                news.extend([StateChange::Roster, StateChange::Configuration]);
            }
            _ => {}
        }
        self.carry_out(entry, at, news)
    }

    /// What release bbe5289 proposed in place of an entry that it does not know, if anything.
    pub(crate) fn unversioned_equivalent(&self, entry: &Entry) -> Option<Entry> {
        let change = match entry {
            Entry::Private { node, name, value }
            | Entry::Dampened(DampenedWrite { name, write: Some((node, value)), .. }) => {
                AttributeReader::new(self).cib_change(node, name, value).ok()?
            }
            Entry::Change(Change::ForgetOperations { resource, node, .. }) => {
                let (resource, node) = (resource.clone(), node.clone());
                Change::ForgetOperations { resource, node, filter: OperationFilter::Failures }
            }
            _ => return None,
        };
        Some(Entry::Change(change))
    }
}
