//! How operations ended, and who has yet to hear of it.

use rota_cib::change::Change;
use rota_cib::status::Mark;
use rota_ids::{NodeId, NodeName, Text, WallTime, leaf};
use rota_transition::{ResourceOp, is_told_if_it_fails};

use crate::book;
use crate::entry::{Member, OperationResult};
use crate::level::{
    CARRIED, DISPLACED, DOUBTS, ENDS, LOCKS, RECOVERIES, RELOADS, ROLES, STAYS, SUCCESSORS, TRIED,
};

use super::{ClusterState, Ended, News};

impl ClusterState {
    /// An operation of a resource, with its name and interval, is repeated no more on a node.
    pub(super) fn repeated_no_more(
        &mut self,
        node: NodeId,
        key: (&Text, &Text, u32),
        at: WallTime,
    ) -> Result<(), Text> {
        let failure = book::ended_failure(&self.cib, node, key).filter(|_| self.level() >= ENDS);
        let cancelled = book::cancelled(node, key.0, key.1, key.2);
        let seen = book::keep_settled(&self.cib, node, key.0).filter(|_| self.level() >= DOUBTS);
        self.change_all(failure.into_iter().chain(seen).chain([cancelled]).collect(), at)
    }

    pub(super) fn result(
        &mut self,
        result: &OperationResult,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, Text> {
        let node = self
            .node_named(&result.node)
            .map(|member| member.id)
            .ok_or_else(|| Text::from("the result names a node that is not in the cluster"))?;
        if self.ended.get(&node).is_some_and(|life| life.boot == result.life.boot) {
            return Err("the result is of a life that was proven over".into());
        }
        self.refuse_overtaken_probe(node, result, at)?;
        let result = &*self.as_it_was_sent(result);
        let ended = if result.is_unexpected() { Ended::Unexpectedly } else { Ended::Well };
        self.note_a_stop(result, at);
        self.note_who_hears(result);
        if let Some(plugs) = &result.listed {
            self.listed.insert(result.resource.clone(), plugs.clone());
        }
        let mut changes = book::changes_of_result(&self.cib, node, result);
        if self.level() >= RELOADS {
            book::keep_promoted(&self.cib, &mut changes);
        }
        if self.level() >= RECOVERIES {
            book::keep_recovered(&self.cib, &mut changes);
        }
        if self.level() >= ROLES && book::says_too_little(&self.cib, node, result) {
            changes.clear();
        }
        if self.level() >= LOCKS {
            if book::is_told_again(&self.cib, node, result) {
                // One failure counts once.
                changes.retain(|change| matches!(change, Change::RecordOperation(_)));
            }
            book::keep_its_place(&self.cib, node, result, &mut changes);
        }
        let would_mislead = self.level() >= CARRIED
            && result.record.is_marked(Mark::Reloaded)
            && book::reload_would_mislead(&self.cib, &result.node, &result.resource);
        if would_mislead {
            changes.clear();
        } else {
            self.keep_the_role(node, result, &mut changes);
            self.note_what_is_seen(result);
        }
        if self.level() >= SUCCESSORS
            && result.record.operation == "promote"
            && ended == Ended::Well
        {
            let is_here = |id| self.view.members.contains_key(&id);
            changes.extend(book::forget_scores(&self.cib, leaf(&result.resource), is_here));
        }
        self.change_all(changes, at)?;
        self.migration_result(result, at, news)?;
        news.push(News::Operation {
            order: result.order,
            node: result.node.clone(),
            key: result.record.key.clone().unwrap_or_else(|| result.record.id.clone()),
            ended,
        });
        Ok(None)
    }

    /// A failure does not make a replica of what may be promoted.
    fn keep_the_role(&self, node: NodeId, result: &OperationResult, changes: &mut Vec<Change>) {
        if self.level() >= CARRIED {
            return book::carry_the_role(&self.cib, node, result, self.unseen_of(result), changes);
        }
        if self.level() >= DOUBTS {
            book::keep_the_doubt(&self.cib, node, changes);
        }
        if self.level() >= ROLES
            && let Some(kept) = book::keep_its_role(&self.cib, node, result)
            && !(self.level() >= STAYS && book::has_successor(&self.cib, node, &result.resource))
        {
            changes.push(kept);
        }
    }

    /// After a step of a clone its instances are to hear of it; after a notification one of them has.
    fn note_who_hears(&mut self, result: &OperationResult) {
        let (what, resource) = (&result.record.operation, &result.resource);
        let is_here =
            |node: &NodeName, op: &ResourceOp| *node == result.node && op.resource == *resource;
        if !result.recorded {
            // What it answered is of no consequence.
            return self.forget_notices(|node, op| is_here(node, op) && op.key.operation == *what);
        }
        if result.is_unexpected() && !(is_told_if_it_fails(what) && self.level() >= TRIED) {
            return;
        }
        if what == "stop" {
            self.forget_notices(is_here);
        }
        let Some(next) = &result.afterwards else { return };
        // With the next step of a clone the one before is no news any more.
        self.unheard.retain_mut(|notices| {
            notices.unit == next.unit || notices.keep(|_, op| op.leaf() != leaf(resource))
        });
        // Who is lost meanwhile hears nothing, and its next life has not been there.
        let mut next = (**next).clone();
        let counts_all = self.level() < DISPLACED;
        let is_member = |node: &NodeName| {
            let member = self.node_named(node);
            let is_there = |id| {
                let may_return = self.level() >= ROLES && self.unclean.contains_key(id);
                self.view.members.contains_key(id) || may_return
            };
            counts_all || member.is_some_and(|member| is_there(&member.id))
        };
        let is_known = self.unheard.iter().any(|notices| notices.unit == next.unit);
        if !is_known && next.keep(|node, _| is_member(node)) {
            self.unheard.push(next);
        }
    }

    /// A node is gone, and with it whoever was to hear anything there.
    pub(super) fn nobody_hears_on(&mut self, gone: &NodeName) {
        self.forget_notices(|node, _| node == gone);
    }

    fn forget_notices(&mut self, is_meant: impl Fn(&NodeName, &ResourceOp) -> bool) {
        self.unheard.retain_mut(|notices| notices.keep(|node, op| !is_meant(node, op)));
    }
}
