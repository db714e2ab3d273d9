//! How operations ended, and who has yet to hear of it.

use rota_cib::change::Change;
use rota_cib::status::RecordFlag;
use rota_ids::{NodeId, Text, WallTime, strip_instance_suffix};

use crate::legacy::book;
use crate::protocol::entry::{Member, OperationResult};
use crate::protocol::level::{
    CANCELLED_MONITOR_MARKS, OFFLINE_SCORE_RESET, PERSISTENT_LEVEL, PROMOTED_ROLE_RETENTION,
    RECOVERED_FAILURES, ROLE_AFTER_FAILED_STOP, ROLE_AFTER_RELOAD, SHUTDOWN_LOCKS,
    UNKNOWN_ROLE_MARKS,
};

use crate::state::{ApplyError, ClusterState, OperationOutcome, StateChange};

impl ClusterState {
    /// An operation of a resource, with its name and interval, is repeated no more on a node.
    pub(crate) fn legacy_cancelled(
        &mut self,
        node: NodeId,
        key: (&Text, &Text, u32),
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let failure = book::ended_failure(&self.cib, node, key)
            .filter(|_| self.feature_level() >= CANCELLED_MONITOR_MARKS);
        let cancelled = book::cancelled(node, key.0, key.1, key.2);
        let seen = book::keep_settled(&self.cib, node, key.0)
            .filter(|_| self.feature_level() >= UNKNOWN_ROLE_MARKS);
        self.change_all(failure.into_iter().chain(seen).chain([cancelled]).collect(), at)
    }

    pub(crate) fn legacy_result(
        &mut self,
        result: &OperationResult,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        let node = self.node_named(&result.node).map(|member| member.id).ok_or_else(|| {
            ApplyError::FrozenRule("the result names a node that is not in the cluster".into())
        })?;
        if self.ended.get(&node).is_some_and(|life| life.boot == result.life.boot) {
            return Err(ApplyError::FrozenRule("ignored an operation result, because the node that reported it has since been fenced".into()));
        }
        self.refuse_overtaken_probe(node, result, at)?;
        let result = &*self.as_it_was_sent(result);
        let ended = if result.is_unexpected() {
            OperationOutcome::Unexpectedly
        } else {
            OperationOutcome::Well
        };
        self.fencing_costs.record_stop_result(result, at);
        self.track_notifications(result);
        if let Some(plugs) = &result.listed {
            self.listed.insert(result.resource.clone(), plugs.clone());
        }
        let mut changes = book::changes_for_result(&self.cib, node, result);
        if self.feature_level() >= ROLE_AFTER_RELOAD {
            book::keep_promoted(&self.cib, &mut changes);
        }
        if self.feature_level() >= RECOVERED_FAILURES {
            book::keep_recovered(&self.cib, &mut changes);
        }
        if self.feature_level() >= ROLE_AFTER_FAILED_STOP
            && book::says_too_little(&self.cib, node, result)
        {
            changes.clear();
        }
        if self.feature_level() >= SHUTDOWN_LOCKS {
            if book::is_told_again(&self.cib, node, result) {
                // One failure counts once.
                changes.retain(|change| matches!(change, Change::RecordOperation(_)));
            }
            book::keep_its_place(&self.cib, node, result, &mut changes);
        }
        let would_mislead = self.feature_level() >= PROMOTED_ROLE_RETENTION
            && result.record.is_marked(RecordFlag::Reloaded)
            && book::reload_would_mislead(&self.cib, &result.node, &result.resource);
        if would_mislead {
            changes.clear();
        } else {
            self.keep_the_role(node, result, &mut changes);
            self.note_what_is_seen(result);
        }
        if self.feature_level() >= OFFLINE_SCORE_RESET
            && result.record.operation == "promote"
            && ended == OperationOutcome::Well
        {
            let is_here = |id| self.view.members.contains_key(&id);
            changes.extend(book::clear_offline_scores(
                &self.cib,
                strip_instance_suffix(&result.resource),
                is_here,
            ));
        }
        self.change_all(changes, at)?;
        self.migration_result(result, at, news)?;
        news.push(StateChange::Operation {
            order: result.order,
            node: result.node.clone(),
            key: result.record.key.clone().unwrap_or_else(|| result.record.id.clone()),
            ended,
        });
        Ok(None)
    }

    /// A failure does not make a replica of what may be promoted.
    fn keep_the_role(&self, node: NodeId, result: &OperationResult, changes: &mut Vec<Change>) {
        if self.feature_level() >= PROMOTED_ROLE_RETENTION {
            return book::carry_the_role(&self.cib, node, result, self.unseen_of(result), changes);
        }
        if self.feature_level() >= UNKNOWN_ROLE_MARKS {
            book::keep_the_doubt(&self.cib, node, changes);
        }
        if self.feature_level() >= ROLE_AFTER_FAILED_STOP
            && let Some(kept) = book::keep_its_role(&self.cib, node, result)
            && !(self.feature_level() >= PERSISTENT_LEVEL
                && book::has_successor(&self.cib, node, &result.resource))
        {
            changes.push(kept);
        }
    }
}
