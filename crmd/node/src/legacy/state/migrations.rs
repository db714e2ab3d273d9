//! Migrations under way: what is known of them when the source's history is lost.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::evaluate::{RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::status::ResourceHistory;
use rota_cib::value::parse_bool;
use rota_ids::{NodeName, Text, WallTime, strip_instance_suffix};
use rota_transition::ResourceOp;
use serde::{Deserialize, Serialize};

use crate::legacy::book;
use crate::protocol::entry::OperationResult;
use crate::protocol::level::{
    MIGRATION_TARGET_PROBES, MONITOR_HISTORY_CLEANUP, POSSIBLY_ACTIVE_TRACKING,
    PROMPT_MIGRATION_PROBES, RECOVERED_FAILURES,
};
use rota_executor::action_request::ActionRequestId;

use crate::state::{ApplyError, ClusterState, StateChange};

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
    pub(crate) fn migration_begins(&mut self, migration: Migration) {
        if self.feature_level() >= MIGRATION_TARGET_PROBES {
            self.legacy.being_sent.insert((migration.resource.clone(), migration.source.clone()));
        }
        if self.feature_level() >= POSSIBLY_ACTIVE_TRACKING {
            book::forget_arrival(Arc::make_mut(&mut self.cib), &migration);
            let known = book::as_sent(&self.cib, &migration);
            self.legacy.migrants.extend(known.map(|known| (migration.resource.clone(), known)));
        }
        self.legacy.migrations.insert(migration);
    }

    /// What may arrive on a node at any moment.
    pub(crate) fn legacy_migrating_to(&self, node: &NodeName) -> impl Iterator<Item = &Text> {
        self.legacy
            .migrations
            .iter()
            .filter(move |open| open.target == *node)
            .map(|open| &open.resource)
    }

    /// The operations that were to receive what may arrive on a node, or may have.
    pub(crate) fn arrivals_on(&self, node: &NodeName) -> impl Iterator<Item = &ResourceOp> {
        self.legacy.arrivals.values().filter(move |op| op.migrate_target.as_ref() == Some(node))
    }

    /// The life of a node is over: it sends nothing any more, and holds nothing that it was sent.
    pub(crate) fn nothing_migrates_on(&mut self, node: &NodeName) {
        self.legacy.being_sent.retain(|(_, source)| source != node);
        self.legacy.may_have_arrived.retain(|(_, target)| target != node);
        self.legacy.early_looks.retain(|(_, there), _| there != node);
    }

    /// What may be active on a node by a migration that did not end well, though its history does not say so. (It left
    /// with that, and the service was started at the other end.)
    pub(crate) fn may_have_migrated(&self, node: &NodeName) -> Vec<ResourceHistory> {
        if self.feature_level() < MIGRATION_TARGET_PROBES {
            return Vec::new();
        }
        let is_open = |resource: &Text| self.legacy_migrating_to(node).any(|open| open == resource);
        let mut found = book::half_migrated(&self.cib, node, is_open);
        found.extend(self.unasked_on(node));
        // Of one that is under way no history says anything yet.
        found.extend(
            self.on_its_way_to(node).filter(|_| self.feature_level() >= POSSIBLY_ACTIVE_TRACKING),
        );
        found
    }

    /// What may arrive on a node at any moment, as if it had been found; also when a refresh has left no history of it.
    pub(crate) fn on_its_way_to(&self, node: &NodeName) -> impl Iterator<Item = ResourceHistory> {
        self.legacy_migrating_to(node).filter_map(|resource| self.as_found(resource))
    }

    /// What may have arrived on a node and has not been looked for since, as if it had been found.
    pub(crate) fn unasked_on(&self, node: &NodeName) -> impl Iterator<Item = ResourceHistory> {
        let unasked = self.legacy.may_have_arrived.iter().filter(move |(_, target)| target == node);
        unasked.filter_map(|(resource, _)| self.as_found(resource))
    }

    /// A look that finds what a broken migration has left says nothing of its parameters: they are those that it was sent
    /// with. (They had been changed meanwhile, and nobody told the service.)
    pub(crate) fn as_it_was_sent<'r>(
        &self,
        result: &'r OperationResult,
    ) -> Cow<'r, OperationResult> {
        let record = &result.record;
        let is_found = record.operation == "monitor" && record.interval_ms == 0 && record.rc == 0;
        let here = (result.resource.clone(), result.node.clone());
        let sent =
            self.legacy.migrants.get(&result.resource).and_then(|sent| sent.operations.first());
        let mut result = Cow::Borrowed(result);
        if let Some(sent) =
            sent.filter(|_| is_found && self.legacy.may_have_arrived.contains(&here))
        {
            book::take_parameters(&mut result.to_mut().record, sent);
        }
        result
    }

    /// A migration is over when its target tells of it itself; when the source stops the resource
    /// before, the target must be looked at.
    pub(crate) fn migration_result(
        &mut self,
        result: &OperationResult,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let operation = result.record.operation.as_str();
        let is_to_here =
            |open: &Migration| open.resource == result.resource && open.target == result.node;
        let here = (result.resource.clone(), result.node.clone());
        let was_sending = result.record.interval_ms == 0 && self.legacy.being_sent.remove(&here);
        if self.feature_level() >= MIGRATION_TARGET_PROBES
            && result.order.is_none_or(ActionRequestId::is_local)
        {
            // A node without a quorum stops what may be on its way, and that may arrive afterwards. Whichever of
            // the two tells first, the stop is not the last word. (It was started at its source as well.)
            if self.legacy.may_have_arrived.contains(&here)
                && operation == "stop"
                && !result.is_unexpected()
            {
                self.look_at(&result.resource, &result.node, at, news)?;
            }
        } else {
            self.legacy.may_have_arrived.remove(&here);
            if matches!(operation, "start" | "stop" | "migrate_from") {
                self.legacy.migrations.retain(|open| !is_to_here(open));
            }
        }
        self.sent_late(result, at, news)?;
        // A look in the place of the end of a migration: that is lost with the source's memory. (The source had
        // nothing, and the service was started there beside the one that had arrived.)
        let is_untold = was_sending
            && operation == "monitor"
            && self.feature_level() >= MONITOR_HISTORY_CLEANUP;
        if is_untold || operation == "stop" && result.record.rc == 0 {
            let is_from_here =
                |open: &Migration| open.resource == result.resource && open.source == result.node;
            self.look_at_targets(is_from_here, at, news)?;
        }
        self.settle_migrations(at, news)?;
        self.legacy.migrants.retain(|id, _| {
            let open = self.legacy.migrations.iter().map(|open| &open.resource);
            open.chain(self.legacy.may_have_arrived.iter().map(|(id, _)| id))
                .any(|known| known == id)
        });
        self.legacy.arrivals.retain(|id, _| self.legacy.migrants.contains_key(id));
        Ok(())
    }

    /// All that keeps a resource from being started while its migration is open is that its source must stop it first.
    /// Where that is no longer so, however it came about, the target is asked. (A failed stop had expired.)
    pub(crate) fn settle_migrations(
        &mut self,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        if self.feature_level() < PROMPT_MIGRATION_PROBES {
            return Ok(());
        }
        let unguarded = self.legacy.migrations.iter().filter(|open| !self.source_owes_a_stop(open));
        let unguarded: BTreeSet<Migration> = unguarded.cloned().collect();
        self.look_at_targets(|open| unguarded.contains(open), at, news)
    }

    fn source_owes_a_stop(&self, open: &Migration) -> bool {
        let is_it = |one: &ResourceHistory| one.id == open.resource;
        self.legacy.being_sent.contains(&(open.resource.clone(), open.source.clone()))
            || self.legacy_services_on(&open.source).any(is_it)
            || book::half_migrated(&self.cib, &open.source, |_| false).iter().any(is_it)
    }

    /// A source has gone on sending after its migration was held for over, as one does that was given up without
    /// fencing. What was seen at the target meanwhile is not the last word.
    fn sent_late(
        &mut self,
        result: &OperationResult,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let is_sent = result.record.operation == "migrate_to"
            && self.feature_level() >= POSSIBLY_ACTIVE_TRACKING;
        let Some(target) = result.record.migrate_target.clone().filter(|_| is_sent) else {
            return Ok(());
        };
        let (resource, source) = (result.resource.clone(), result.node.clone());
        let late = Migration { resource, source, target: NodeName(target) };
        if self.legacy.migrations.insert(late.clone()) {
            self.look_at_targets(|open| *open == late, at, news)?;
        }
        Ok(())
    }

    /// The history of a node is gone, and with it all that was known of migrations from there.
    pub(crate) fn legacy_end_migrations_from(
        &mut self,
        node: &NodeName,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        self.nothing_migrates_on(node);
        self.look_at_targets(|open| open.source == *node, at, news)
    }

    /// Without fencing no proof will come for a source that is lost, and plans go on as if it had ended. (What it had
    /// sent ran at the target, and nobody knew.)
    pub(crate) fn legacy_abandon_lost_sources(
        &mut self,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        if self.feature_level() < RECOVERED_FAILURES
            || self.legacy.migrations.is_empty()
            || is_fencing_enabled(&self.cib, at)
        {
            return Ok(());
        }
        let lost = self.unclean.keys().filter_map(|node| self.name_of(*node));
        let lost: BTreeSet<NodeName> = lost.cloned().collect();
        self.look_at_targets(|open| lost.contains(&open.source), at, news)
    }

    /// The targets' histories of the resource are forgotten: before it is started anywhere they
    /// are asked whether it runs there. The news come first: a plan that does not know it must
    /// order nothing more.
    pub(crate) fn look_at_targets(
        &mut self,
        is_meant: impl Fn(&Migration) -> bool,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let (meant, kept) =
            std::mem::take(&mut self.legacy.migrations).into_iter().partition(is_meant);
        self.legacy.migrations = kept;
        let meant: BTreeSet<Migration> = meant;
        for Migration { resource, target, .. } in meant {
            self.look_at(&resource, &target, at, news)?;
            let lives = self.node_named(&target).is_some_and(|member| {
                self.view.members.contains_key(&member.id) || self.unclean.contains_key(&member.id)
            });
            if self.feature_level() >= MIGRATION_TARGET_PROBES && lives {
                self.legacy.may_have_arrived.insert((resource, target));
            }
        }
        Ok(())
    }

    fn look_at(
        &mut self,
        resource: &Text,
        node: &NodeName,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let Some(id) = self.node_named(node).map(|member| member.id) else { return Ok(()) };
        // What is deleted cannot be looked for, and what is off has nothing.
        let is_there = self.is_deleted(resource) && self.view.members.contains_key(&id);
        let known = self.as_found(resource).filter(|_| is_there);
        self.change(&book::forget_history(id, resource), at)?;
        news.push(StateChange::Doubt);
        known.map_or(Ok(()), |known| self.write_history(id, &known, at))
    }

    /// Nobody looks for what is not configured: it counts as found where it may have arrived, and is stopped there.
    pub(crate) fn find_deleted_arrivals(&mut self, at: WallTime) -> Result<(), ApplyError> {
        for (resource, target) in self.legacy.may_have_arrived.clone() {
            let is_unknown =
                self.is_deleted(&resource) && !book::has_history(&self.cib, &target, &resource);
            let id = self.node_named(&target).map(|member| member.id).filter(|_| is_unknown);
            if let Some((id, known)) = id.zip(self.as_found(&resource)) {
                self.write_history(id, &known, at)?;
            }
        }
        Ok(())
    }

    fn as_found(&self, resource: &Text) -> Option<ResourceHistory> {
        book::as_found(&self.cib, resource).or_else(|| self.legacy.migrants.get(resource).cloned())
    }

    fn is_deleted(&self, resource: &Text) -> bool {
        self.feature_level() >= POSSIBLY_ACTIVE_TRACKING
            && self.cib.config.top_level_resource(strip_instance_suffix(resource)).is_none()
    }
}

/// `stonith-enabled`, as the scheduler of these feature levels read it. Dates are in UTC, so that all replicas agree.
fn is_fencing_enabled(cib: &Cib, at: WallTime) -> bool {
    let index = Index::for_properties(&cib.config);
    let unset = |_: &str| None;
    let context =
        RuleContext { parameter: Some(&unset), meta: Some(&unset), ..RuleContext::new(at, &index) };
    let properties = resolve(&cib.config.properties, Some("cib-bootstrap-options"), &context);
    let value = properties.get("fencing-enabled").or_else(|| properties.get("stonith-enabled"));
    value.and_then(|value| parse_bool(value)).unwrap_or(true)
}
