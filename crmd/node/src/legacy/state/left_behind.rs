//! What a node left running when it said goodbye: nobody touches what is not managed, so that a
//! node may leave with it. Should it be managed again while that node is away, it must not start
//! elsewhere before the node is back or proven off.

use rota_cib::change::{Change, RecordedOperation};
use rota_cib::status::ResourceHistory;
use rota_ids::{NodeId, NodeName, WallTime, strip_instance_suffix};

use crate::legacy::book;
use crate::protocol::level::{
    ACTIVE_UNTIL_PROBED, CLEANUP_DURING_SHUTDOWN, IGNORED_FAILURES, POSSIBLY_ACTIVE_TRACKING,
    ROLE_AFTER_RELOAD,
};

use crate::state::{ApplyError, ClusterState};

impl ClusterState {
    /// A node says goodbye. Call it before its history is forgotten.
    pub(crate) fn legacy_keep_left_running(&mut self, node: &NodeName) {
        let mut left: Vec<ResourceHistory> = self.legacy_services_on(node).cloned().collect();
        let unseen = self.legacy.unseen.remove(node).unwrap_or_default();
        for one in unseen.into_iter().chain(self.may_have_migrated(node)) {
            if left.iter().all(|known| known.id != one.id) {
                left.push(one);
            }
        }
        if !left.is_empty() {
            self.legacy.left_behind.insert(node.clone(), left);
        }
    }

    /// Call it before somebody's change is made. A node that is asked to leave may be gone already, and never look
    /// again. (A history was refreshed between a goodbye in maintenance and its view: two were promoted.)
    pub(crate) fn note_what_is_forgotten(&mut self, change: &Change) {
        let only = match change {
            _ if self.feature_level() < CLEANUP_DURING_SHUTDOWN => return,
            Change::ForgetOperations { resource, .. } => Some(strip_instance_suffix(resource)),
            Change::ClearTransient { .. } | Change::NodeGone { .. } => None,
            _ => return,
        };
        for member in
            self.roster.values().filter(|one| book::has_shutdown_request(&self.cib, one.id))
        {
            let known = self.legacy.unseen.get(&member.name).map_or(&[][..], Vec::as_slice);
            let is_new = |one: &&ResourceHistory| {
                only.is_none_or(|only| only == strip_instance_suffix(&one.id))
                    && known.iter().all(|old| old.id != one.id)
            };
            let new: Vec<_> =
                self.legacy_services_on(&member.name).filter(is_new).cloned().collect();
            self.legacy.unseen.entry(member.name.clone()).or_default().extend(new);
        }
    }

    /// Services that are active on a node, or may be, by its history.
    pub(crate) fn legacy_services_on(
        &self,
        node: &NodeName,
    ) -> impl Iterator<Item = &ResourceHistory> {
        let states = self.cib.status.nodes.iter().filter(|state| state.uname == node.0);
        let knows_better = self.feature_level() >= ROLE_AFTER_RELOAD;
        let heeds_sightings = self.feature_level() >= POSSIBLY_ACTIVE_TRACKING;
        states.flat_map(|state| &state.history).filter(move |one| {
            let is_left_active = book::seems_active(&one.operations)
                && !(knows_better && book::had_nothing_to_look_with(&one.operations));
            let was_sighted = heeds_sightings
                && book::was_sighted(&one.operations)
                && !(self.feature_level() >= IGNORED_FAILURES
                    && book::is_error_ignored(&self.cib, one));
            one.class.as_deref() != Some("stonith") && (is_left_active || was_sighted)
        })
    }

    /// A node is back in the boot in which it said goodbye. What is configured will be looked for;
    /// of what was deleted meanwhile nobody else would know that it runs there.
    pub(crate) fn legacy_restore_left_running(
        &mut self,
        node: NodeId,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let Some(name) = self.name_of(node).cloned() else { return Ok(()) };
        let left = self.legacy.left_behind.remove(&name).unwrap_or_default();
        let is_deleted = |one: &ResourceHistory| {
            self.cib.config.top_level_resource(strip_instance_suffix(&one.id)).is_none()
        };
        let (deleted, others): (Vec<_>, Vec<_>) = left.into_iter().partition(is_deleted);
        if self.feature_level() >= ACTIVE_UNTIL_PROBED {
            self.keep_the_unseen(others.into_iter().map(|one| (name.clone(), one)).collect(), at)?;
        }
        deleted.iter().try_for_each(|history| self.write_history(node, history, at))
    }

    /// Puts all of a history on a node's record.
    pub(crate) fn write_history(
        &mut self,
        node: NodeId,
        history: &ResourceHistory,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        for record in &history.operations {
            let (resource, record) = (history.clone(), record.clone());
            let recorded = RecordedOperation { node: book::node_uuid(node), resource, record };
            self.change(&Change::RecordOperation(Box::new(recorded)), at)?;
        }
        Ok(())
    }
}
