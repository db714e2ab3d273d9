//! Migrations under way: what is known of them when the source's history is lost.

use std::collections::BTreeSet;

use rota_cib::status::ResourceHistory;
use rota_ids::{NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use crate::book;
use crate::entry::OperationResult;
use crate::level::ARRIVALS;
use crate::order::OrderId;

use super::{ClusterState, News};

/// A resource that may be on its way.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Migration {
    /// The resource.
    pub resource: Text,
    /// Whence.
    pub source: NodeName,
    /// Where to.
    pub target: NodeName,
}

impl ClusterState {
    /// Its source is about to be told.
    pub(super) fn migration_begins(&mut self, migration: Migration) {
        if self.level() >= ARRIVALS {
            self.being_sent.insert((migration.resource.clone(), migration.source.clone()));
        }
        self.migrations.insert(migration);
    }

    /// The life of a node is over: it sends nothing any more, and holds nothing that it was sent.
    pub(super) fn nothing_migrates_on(&mut self, node: &NodeName) {
        self.being_sent.retain(|(_, source)| source != node);
        self.may_have_arrived.retain(|(_, target)| target != node);
    }

    /// What may be active on a node by a migration that did not end well, though its history does not say so. (It left
    /// with that, and the service was started at the other end.)
    pub(super) fn may_have_migrated(&self, node: &NodeName) -> Vec<ResourceHistory> {
        if self.level() < ARRIVALS {
            return Vec::new();
        }
        let is_open = |resource: &Text| {
            self.migrations.iter().any(|open| open.resource == *resource && open.target == *node)
        };
        let mut found = book::half_migrated(&self.cib, node, is_open);
        let unasked = self.may_have_arrived.iter().filter(|(_, target)| target == node);
        found.extend(unasked.filter_map(|(resource, _)| book::as_found(&self.cib, resource)));
        found
    }

    /// A migration is over when its target tells of it itself; when the source stops the resource
    /// before, the target must be looked at.
    pub(super) fn migration_result(
        &mut self,
        result: &OperationResult,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), Text> {
        let operation = result.record.operation.as_str();
        let is_to_here =
            |open: &Migration| open.resource == result.resource && open.target == result.node;
        let here = (result.resource.clone(), result.node.clone());
        if result.record.interval_ms == 0 {
            self.being_sent.remove(&here);
        }
        if self.level() >= ARRIVALS && result.order.is_none_or(OrderId::is_own) {
            // A node without a quorum stops what may be on its way, and that may arrive afterwards. Whichever of
            // the two tells first, the stop is not the last word. (It was started at its source as well.)
            if self.may_have_arrived.contains(&here)
                && operation == "stop"
                && !result.is_unexpected()
            {
                self.look_at(&result.resource, &result.node, at, news)?;
            }
        } else {
            self.may_have_arrived.remove(&here);
            if matches!(operation, "start" | "stop" | "migrate_from") {
                self.migrations.retain(|open| !is_to_here(open));
            }
        }
        if operation == "stop" && result.record.rc == 0 {
            let is_from_here =
                |open: &Migration| open.resource == result.resource && open.source == result.node;
            self.look_at_targets(is_from_here, at, news)?;
        }
        Ok(())
    }

    /// The history of a node is gone, and with it all that was known of migrations from there.
    pub(super) fn migrations_from(
        &mut self,
        node: &NodeName,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), Text> {
        self.nothing_migrates_on(node);
        self.look_at_targets(|open| open.source == *node, at, news)
    }

    /// The targets' histories of the resource are forgotten: before it is started anywhere they
    /// are asked whether it runs there. The news come first: a plan that does not know it must
    /// order nothing more.
    pub(super) fn look_at_targets(
        &mut self,
        is_meant: impl Fn(&Migration) -> bool,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), Text> {
        let (meant, kept) = std::mem::take(&mut self.migrations).into_iter().partition(is_meant);
        self.migrations = kept;
        let meant: BTreeSet<Migration> = meant;
        for Migration { resource, target, .. } in meant {
            self.look_at(&resource, &target, at, news)?;
            let lives = self.node_named(&target).is_some_and(|member| {
                self.view.members.contains_key(&member.id) || self.unclean.contains_key(&member.id)
            });
            if self.level() >= ARRIVALS && lives {
                self.may_have_arrived.insert((resource, target));
            }
        }
        Ok(())
    }

    fn look_at(
        &mut self,
        resource: &Text,
        node: &NodeName,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), Text> {
        let Some(id) = self.node_named(node).map(|member| member.id) else { return Ok(()) };
        self.change(&book::forget_history(id, resource), at)?;
        news.push(News::Doubt);
        Ok(())
    }
}
