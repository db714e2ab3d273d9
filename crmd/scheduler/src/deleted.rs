//! Scheduler input: what a live cluster remembers of deleted resources until they have stopped.

use rota_cib::nvset::NvSet;

pub use crate::model::RetainedOrdering;
use crate::model::{ResourceIdx, WorkingSet};
use crate::options::Semantics;
use crate::unpack::resources::mark_orphan;

const MARKER_PREFIX: &str = "rota-deleted-";

/// The empty meta set that makes a top-level resource of the scheduler's input an orphan. It is in the CIB, so that a
/// saved transition can be recomputed.
pub fn deletion_marker(id: &str) -> NvSet {
    NvSet { id: Some(format!("{MARKER_PREFIX}{id}").into()), ..NvSet::default() }
}

impl WorkingSet<'_> {
    /// Turns the resources with a [`deletion_marker`] into orphans. Must precede the history.
    pub(crate) fn mark_deleted(&mut self) {
        let is_marker =
            |set: &NvSet| set.id.as_ref().is_some_and(|id| id.starts_with(MARKER_PREFIX));
        let all = self.cib.config.resources.iter();
        for resource in all.filter(|it| it.meta().iter().any(is_marker)) {
            if let Some(&rid) = self.rsc_by_id.get(resource.id())
                && self.options.semantics == Semantics::Live
            {
                mark_orphan(self, rid);
                for leaf in self.leaves(rid).into_iter().filter(|_| !self.props.stop_orphans) {
                    self.rscs[leaf].management.unmanage();
                }
            }
        }
    }

    /// Whether a resource is no longer configured. A surplus instance of a configured clone is an orphan, but not deleted.
    pub(crate) fn is_deleted(&self, rid: ResourceIdx) -> bool {
        let rsc = &self.rscs[rid];
        rsc.orphan && rsc.parent.is_none_or(|parent| self.is_deleted(parent))
    }
}
