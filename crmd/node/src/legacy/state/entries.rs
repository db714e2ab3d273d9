//! Routes log entries. Those that mean the same at every feature level go to the current rules.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::change::Change;
use rota_executor::OperationResult;
use rota_fencing::lifecycle::ManualFenceRequest;
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};

use crate::cib;
use crate::protocol::cluster_settings::ClusterSetting;
use crate::protocol::entry::{DampenedWrite, Entry, Member};
use crate::protocol::keys::KeySet;
use crate::protocol::level::{
    CONFIRM_REPLACED_HOST, LEADER_VALIDATION, PERSISTENT_LEVEL, ROLE_AFTER_FAILED_STOP,
};
use crate::state::attributes::{AttributeReader, Attributes};
use crate::state::cib_store::CibStore;
use crate::state::host_lists::HostLists;
use crate::state::links::Links;
use crate::state::notifications::Notifications;
use crate::state::rules::changes::{change_cib, classify_change};
use crate::state::rules::{fencing, node_list};
use crate::state::settings::rename_change;
use crate::state::{ApplyError, ClusterState, Migration, OperationOutcome, StateChange, rules};

impl ClusterState {
    /// Applies an entry while the instance table is not active.
    pub(crate) fn legacy_apply(
        &mut self,
        entry: &Entry,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        let result = self.carry_out_as_written(entry, at, news);
        self.note_level();
        result
    }

    pub(super) fn carry_out(
        &mut self,
        entry: &Entry,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        match entry {
            Entry::Found { cluster, member, life } => {
                return self.found(cluster, member, *life, at, news);
            }
            Entry::Change(_) | Entry::Private { .. } => {
                if let Some(change) = Attributes::new(self).apply(entry, at)? {
                    self.asked(&change, at, news)?;
                }
            }
            Entry::Dampened(request) => self.dampen(request, at, news)?,
            Entry::Released { name } => self.release(name, at, news)?,
            Entry::Result(result) => return self.legacy_result(result, at, news),
            Entry::Cancelled { node, order, resource, operation, interval } => {
                if let Some(node) = self.node_named(node).map(|member| member.id) {
                    self.legacy_cancelled(node, (resource, operation, *interval), at)?;
                }
                let key = format!("cancel {resource}_{operation}_{interval}").into();
                let (order, node) = (Some(*order), node.clone());
                news.push(StateChange::Operation {
                    order,
                    node,
                    key,
                    ended: OperationOutcome::Cancelled,
                });
            }
            Entry::Migrating { resource, source, target, arrival } => {
                self.arrivals.extend(arrival.as_deref().map(|op| (resource.clone(), op.clone())));
                let (resource, source, target) = (resource.clone(), source.clone(), target.clone());
                self.migration_begins(Migration { resource, source, target });
            }
            Entry::View(view) => {
                self.legacy_install(&self.of_nodes(view), at, news)?;
                if let Some(StateChange::View(change)) = news.last() {
                    Attributes::new(self).on_membership(change);
                }
                let passed = Links::new(self).on_membership();
                node_list::commit_link_change(self, passed, news);
            }
            Entry::Verdict(verdict) => return self.verdict(verdict, at, news),
            Entry::FencingNote(note) => self.record_fencing(note, at),
            Entry::FenceAsked { target, wish, by, life } => {
                let request = ManualFenceRequest { wish: *wish, by: by.clone(), life: *life };
                self.request_fencing(target, request, at, news)?;
            }
            Entry::FenceTakenBack { target, by } => self.cancel_fencing(target, by, at, news)?,
            Entry::Removed { node, keys } => {
                self.legacy_remove(*node, keys.as_deref(), at, news)?
            }
            Entry::Agreed(ClusterSetting::Name(name)) => {
                self.asked(&rename_change(&self.cib.config, name)?, at, news)?;
                self.name = name.clone();
            }
            Entry::Finalize { level } => {
                self.first_release_rules = None;
                self.reached = self.reached.max(*level);
                self.activate_table();
                news.push(StateChange::Doubt);
            }
            _ => return rules::apply(self, entry, at, news),
        }
        Ok(None)
    }

    /// Records the lowest announced level when all nodes are members.
    fn note_level(&mut self) {
        // No member announces a level this high.
        if self.reached >= LEADER_VALIDATION {
            return;
        }
        let is_whole = self.roster.keys().all(|node| self.view.members.contains_key(node));
        let understood = self.lowest_announced_level();
        if is_whole && understood >= PERSISTENT_LEVEL {
            self.reached = self.reached.max(understood);
        }
    }

    fn found(
        &mut self,
        cluster: &Text,
        member: &Member,
        life: Incarnation,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        if !self.roster.is_empty() {
            return Err(ApplyError::ClusterExists);
        }
        self.name = cluster.clone();
        self.cib = Arc::new(cib::initial_cib(cluster));
        self.enroll(member.clone(), at)?;
        let view = self.view.next(BTreeMap::from([(member.id, life)]), &BTreeMap::new());
        news.push(StateChange::Roster);
        self.legacy_install(&view, at, news)
    }

    fn enroll(&mut self, member: Member, at: WallTime) -> Result<(), ApplyError> {
        self.highest_id = self.highest_id.max(member.id.0);
        let is_witness = self.is_witness(member.id);
        self.change_all(cib::add_node(member.id, &member.name, is_witness), at)?;
        self.roster.insert(member.id, member);
        Ok(())
    }

    pub(crate) fn legacy_remove(
        &mut self,
        node: NodeId,
        keys: Option<&KeySet>,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let name = self.roster.get(&node).map(|member| member.name.clone());
        let result = node_list::remove_node(self, node, keys, at, news);
        if let Some(name) = name.filter(|_| !self.roster.contains_key(&node)) {
            self.legacy_node_removed(&name);
        }
        result
    }

    fn dampen(
        &mut self,
        request: &DampenedWrite,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let has_new_delay = Attributes::new(self).set_delay(request);
        if let Some((node, value)) = &request.write {
            let change = AttributeReader::new(self).cib_change(node, &request.name, value)?;
            self.carry_out(&Entry::Change(change), at, news)?;
        }
        if has_new_delay { self.release(&request.name, at, news) } else { Ok(()) }
    }

    fn release(
        &mut self,
        name: &Text,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let pending = Attributes::new(self).take_pending(name);
        pending.iter().try_for_each(|change| self.asked(change, at, news))
    }

    /// Applies a client's change.
    fn asked(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        fencing::reset_cost_on_cleanup(self, change);
        if self.legacy_client_change(change, at, news)? {
            news.extend(classify_change(&self.cib, change));
        }
        Ok(())
    }

    /// Applies a client's change to the CIB. Witnesses stay in standby.
    pub(super) fn edit(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<bool, ApplyError> {
        let before =
            CibStore::new(self).may_unstandby_witness(change).then(|| Arc::clone(&self.cib));
        let changed = self.change_by_people(change, at, news)?;
        before
            .map_or(Ok(()), |before| CibStore::new(self).restore_witness_standby(change, before))?;
        Ok(changed)
    }

    /// Applies an administrator's change, which may have been written for another cluster.
    fn change_by_people(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<bool, ApplyError> {
        if !matches!(change, Change::Configure(_) | Change::ReplaceConfig(_)) {
            return self.change(change, at);
        }
        let (before, devices) =
            (self.cib.config.nodes.clone(), HostLists::new(self).device_definitions());
        let changed = self.change(change, at)?;
        HostLists::new(self).discard_outdated(devices);
        self.legacy_configuration_changed(at)?;
        news.extend(CibStore::new(self).reconcile_nodes(&before));
        Ok(changed)
    }

    /// Applies a change, and returns whether it had an effect.
    pub(super) fn change(&mut self, change: &Change, at: WallTime) -> Result<bool, ApplyError> {
        if matches!(change, Change::ForgetOperations { .. }) {
            return self.legacy_forget(change, at);
        }
        change_cib(self, change, at)
    }

    pub(super) fn change_all(
        &mut self,
        changes: Vec<Change>,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        changes.iter().try_for_each(|change| self.change(change, at).map(|_changed| ()))
    }

    pub(super) fn track_notifications(&mut self, result: &OperationResult) {
        let counts_all = self.feature_level() < CONFIRM_REPLACED_HOST;
        let is_member = |node: &NodeName| {
            let member = self.node_named(node);
            let is_there = |id: &rota_ids::NodeId| {
                let may_return =
                    self.feature_level() >= ROLE_AFTER_FAILED_STOP && self.is_lost(*id);
                self.incarnation_of(*id).is_some() || may_return
            };
            counts_all || member.is_some_and(|member| is_there(&member.id))
        };
        let deliverable = result
            .afterwards
            .as_deref()
            .cloned()
            .and_then(|mut next| next.retain(|node, _| is_member(node)).then_some(next));
        Notifications::new(self).record_result(result, deliverable);
    }
}
