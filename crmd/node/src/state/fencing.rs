//! Manual fencing requests, and the fencing history.

use rota_fencing::lifecycle::{FenceAsked, NodeEvent};
use rota_fencing::{HistoryEntry, Outcome};
use rota_ids::{Incarnation, NodeName, Text, WallTime};

use super::{ApplyError, ClusterState, News};
use crate::protocol::level;

impl ClusterState {
    /// Records the result of a fencing job.
    pub(super) fn record_fencing(&mut self, job: &HistoryEntry, at: WallTime) {
        self.named_event(&job.target, NodeEvent::Reported(job), at);
        let is_known = self.last_of_fencing(&job.target).is_some_and(HistoryEntry::is_taken_back);
        if !(is_known && job.outcome == Outcome::Withdrawn) {
            self.fencing.push(at, job.clone());
        }
    }

    /// The newest entry of the fencing history about a node.
    pub(crate) fn last_of_fencing(&self, target: &NodeName) -> Option<&HistoryEntry> {
        self.fencing.iter().rev().map(|note| &note.entry).find(|note| note.target == *target)
    }

    pub(super) fn request_fencing(
        &mut self,
        target: &NodeName,
        mut request: FenceAsked,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        if self.node_named(target).is_none() {
            return Err(ApplyError::UnknownNode { node: target.clone() });
        }
        // A node that has just started does not know the target's incarnation yet.
        request.life = request.life.or_else(|| self.member_incarnation(target));
        self.named_event(target, NodeEvent::Requested(&request), at);
        news.push(News::FenceAsked(target.clone()));
        Ok(())
    }

    /// Cancels a manual request. Fencing that the scheduler needs continues.
    pub(super) fn cancel_fencing(
        &mut self,
        target: &NodeName,
        by: &Text,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        if self.watchdog_of(target).is_some_and(|armed| armed.is_doomed) {
            return Err(ApplyError::WatchdogResetPending { target: target.clone() });
        }
        let Some(request) = self.fence_request(target).cloned() else {
            return Err(ApplyError::NoFenceRequest { target: target.clone() });
        };
        self.named_event(target, NodeEvent::Cancelled, at);
        let note = HistoryEntry::taken_back(target.clone(), request.life, request.wish, by.clone());
        self.fencing.push(at, note);
        news.push(News::FenceTakenBack);
        Ok(())
    }

    /// Whether the DC fences this node, now or once it is lost. `fences` says whether the scheduler does.
    pub(crate) fn is_to_be_off(&self, target: &NodeName, fences: bool) -> bool {
        let is_live = |id| self.is_lost(id) || self.incarnation_of(id).is_some();
        let is_planned = |id| fences && is_live(id) && !self.runs_nothing(id);
        self.fence_request(target).is_some_and(|request| request.wish.needs_off())
            || self.node_named(target).is_some_and(|member| is_planned(member.id))
    }

    /// The incarnation with which a node is in the membership.
    pub(crate) fn member_incarnation(&self, target: &NodeName) -> Option<Incarnation> {
        let node = self.node_named(target).filter(|_| self.level() >= level::LOCKS)?.id;
        self.incarnation_of(node)
    }
}
