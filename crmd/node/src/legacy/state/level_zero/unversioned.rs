//! How release bbe5289 applied entries. Frozen: its logs and mixed clusters depend on every detail,
//! including the defects that later feature levels corrected.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::{
    self, AttributeChange, AttributeKind, Change, Lifetime, NewValue, OperationFilter,
    RecordedOperation, Rules,
};
use rota_cib::status::{CANCELLED, ResourceHistory};
use rota_cib::{failures, value};
use rota_fencing::{FenceGoal, HistoryEntry, Outcome, Proof, Verdict};
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};
use rota_membership::View;

use crate::legacy::book;
use crate::protocol::entry::{Entry, Member, OperationResult};
use crate::state::credentials::Credentials;
use crate::state::rules::changes::classify_change;
use crate::state::{
    ApplyError, ClusterState, ManualFenceRequest, Migration, OperationOutcome, StateChange,
};

/// Applies one entry; returns the new member if it admits one.
pub(super) fn apply(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    news: &mut Vec<StateChange>,
) -> Result<Option<Member>, ApplyError> {
    let mut step = Step { state, at, news };
    match entry {
        Entry::Change(change) => step.requested_change(change)?,
        Entry::Result(result) => step.result(result)?,
        Entry::Cancelled { node, order, resource, operation, interval } => {
            if let Ok(id) = step.id_of(node) {
                step.change(&[book::cancelled(id, resource, operation, *interval)])?;
            }
            let key = format!("cancel {resource}_{operation}_{interval}").into();
            let (order, node) = (Some(*order), node.clone());
            step.news.push(StateChange::Operation { order, node, key, ended: OperationOutcome::Cancelled });
        }
        Entry::Migrating { resource, source, target, .. } => {
            let (resource, source, target) = (resource.clone(), source.clone(), target.clone());
            step.state.migrations.insert(Migration { resource, source, target });
        }
        Entry::View(view) => step.membership(view)?,
        Entry::Verdict(verdict) => step.fenced(verdict)?,
        Entry::FencingNote(note) => step.fencing_note(note),
        Entry::FenceAsked { target, wish, by, life } => {
            step.id_of(target)?;
            let request = ManualFenceRequest { wish: *wish, by: by.clone(), life: *life };
            step.state.fence_asked.insert(target.clone(), request);
            step.news.push(StateChange::FenceAsked(target.clone()));
        }
        Entry::TokenMade { digest, expires } => Credentials::new(step.state).add_token(*digest, *expires),
        Entry::Admitted { digest, name, links, .. } => {
            return step.add_node(digest, name, links).map(Some);
        }
        Entry::Removed { node, .. } => step.remove_node(*node)?,
        _ => return Err(ApplyError::FrozenRule("ignored a Raft log entry that is not valid for a cluster which still runs the first release of Rota".into())),
    }
    Ok(None)
}

/// The application of one entry.
struct Step<'a> {
    state: &'a mut ClusterState,
    at: WallTime,
    news: &'a mut Vec<StateChange>,
}

impl Step<'_> {
    fn id_of(&self, name: &NodeName) -> Result<NodeId, ApplyError> {
        let member = self.state.roster.values().find(|member| member.name.0 == name.0);
        let unknown =
            || ApplyError::FrozenRule(format!("{name} is not a node of this cluster").into());
        member.map(|member| member.id).ok_or_else(unknown)
    }

    fn change(&mut self, changes: &[Change]) -> Result<(), ApplyError> {
        for change in changes {
            let cib = Arc::make_mut(&mut self.state.cib);
            change::apply_with(cib, change, self.at, Rules::Unversioned)?;
        }
        Ok(())
    }

    fn requested_change(&mut self, change: &Change) -> Result<(), ApplyError> {
        self.change(std::slice::from_ref(change))?;
        if let Change::ForgetOperations { resource, filter: OperationFilter::All, .. } = change {
            self.probe_migration_targets(|open| open.resource == *resource)?;
        }
        self.news.extend(classify_change(&self.state.cib, change));
        Ok(())
    }

    fn result(&mut self, result: &OperationResult) -> Result<(), ApplyError> {
        let (node, record) = (self.id_of(&result.node)?, &result.record);
        if same_boot(self.state.ended.get(&node), result.life) {
            return Err(ApplyError::FrozenRule("ignored an operation result, because the node that reported it has since been fenced".into()));
        }
        if result.recorded {
            self.record(node, result)?;
        }
        if matches!(record.operation.as_str(), "start" | "stop" | "migrate_from") {
            let migrations = &mut self.state.migrations;
            migrations.retain(|it| it.resource != result.resource || it.target != result.node);
        }
        if record.operation == "stop" && record.rc == 0 {
            self.probe_migration_targets(|open| {
                open.resource == result.resource && open.source == result.node
            })?;
        }
        self.news.push(StateChange::Operation {
            order: result.order,
            node: result.node.clone(),
            key: record.key.clone().unwrap_or_else(|| record.id.clone()),
            ended: if result.is_unexpected() {
                OperationOutcome::Unexpectedly
            } else {
                OperationOutcome::Well
            },
        });
        Ok(())
    }

    fn record(&mut self, node: NodeId, result: &OperationResult) -> Result<(), ApplyError> {
        let record = &result.record;
        let resource = ResourceHistory {
            id: result.resource.clone(),
            class: Some(result.class.clone()),
            provider: result.provider.clone(),
            agent: Some(result.agent.clone()),
            ..ResourceHistory::default()
        };
        let recorded =
            RecordedOperation { node: book::node_uuid(node), resource, record: record.clone() };
        self.change(&[Change::RecordOperation(Box::new(recorded))])?;
        if result.is_probe || record.op_status == CANCELLED || record.rc == result.expected_rc {
            return Ok(());
        }
        let mut properties = self.state.cib.config.properties.iter();
        let setting = properties.find_map(|set| set.get("start-failure-is-fatal"));
        let start_is_fatal = setting.and_then(|word| value::parse_bool(word)).unwrap_or(true);
        let is_fatal = record.operation == "stop" || record.operation == "start" && start_is_fatal;
        let count = if is_fatal { NewValue::Set("INFINITY".into()) } else { NewValue::Add(1) };
        let time = NewValue::Set(record.last_rc_change.unwrap_or_default().to_string().into());
        let set = |name: fn(&str, &str, u32) -> Text, value| {
            Change::SetAttribute(AttributeChange {
                node: book::node_uuid(node),
                name: name(&result.resource, &record.operation, record.interval_ms),
                value,
                lifetime: Lifetime::UntilReboot,
                kind: AttributeKind::Plain,
                set: None,
            })
        };
        self.change(&[
            set(failures::fail_count_name, count),
            set(failures::last_failure_name, time),
        ])
    }

    fn probe_migration_targets(
        &mut self,
        select: impl Fn(&Migration) -> bool,
    ) -> Result<(), ApplyError> {
        let (ended, open) =
            std::mem::take(&mut self.state.migrations).into_iter().partition(select);
        self.state.migrations = open;
        for Migration { resource, target, .. } in ended {
            let Ok(id) = self.id_of(&target) else { continue };
            self.change(&[book::forget_history(id, &resource)])?;
            self.news.push(StateChange::Status);
        }
        Ok(())
    }

    fn node_down(&mut self, node: NodeId, name: &NodeName) -> Result<(), ApplyError> {
        self.change(&book::mark_node_down(node, name))?;
        self.probe_migration_targets(|open| open.source == *name)
    }

    fn membership(&mut self, view: &View) -> Result<(), ApplyError> {
        if view.id <= self.state.view.id {
            return Err(ApplyError::FrozenRule(
                "ignored an outdated membership change: a newer membership is already committed"
                    .into(),
            ));
        }
        let change = self.state.view.diff(view);
        self.state.view = view.clone();
        for &(node, incarnation) in &change.lost {
            let Some(name) = self.state.name_of(node).cloned() else { continue };
            if same_boot(self.state.ended.get(&node), incarnation) {
                self.node_down(node, &name)?;
            } else {
                self.state.unclean.insert(node, incarnation);
                self.change(&book::mark_node_lost(node, &name, false))?;
            }
        }
        for &(node, incarnation) in &change.left {
            let Some(name) = self.state.name_of(node).cloned() else { continue };
            self.state.ended.insert(node, incarnation);
            self.node_down(node, &name)?;
        }
        for &(node, incarnation) in &change.joined {
            self.joined(node, incarnation)?;
        }
        for &(node, _) in &change.restarted {
            let Some(name) = self.state.name_of(node).cloned() else { continue };
            self.state.unclean.remove(&node);
            self.change(&book::mark_node_joined(node, &name, true))?;
        }
        self.news.push(StateChange::View(change));
        Ok(())
    }

    fn joined(&mut self, node: NodeId, incarnation: Incarnation) -> Result<(), ApplyError> {
        let Some(name) = self.state.name_of(node).cloned() else { return Ok(()) };
        let request = self.state.fence_asked.get(&name);
        if !same_boot(request.and_then(|request| request.life.as_ref()), incarnation) {
            self.state.fence_asked.remove(&name);
        }
        if same_boot(self.state.ended.get(&node), incarnation) {
            self.state.ended.remove(&node);
        }
        let unclean = self.state.unclean.remove(&node);
        let returned = same_boot(unclean.as_ref(), incarnation);
        if let Some(old) = unclean.filter(|_| !returned) {
            self.state.ended.insert(node, old);
            let proof = Proof::NewBoot { seen: incarnation };
            self.news.push(StateChange::Ended { node: name.clone(), proof });
        }
        self.change(&book::mark_node_joined(node, &name, returned))?;
        self.probe_migration_targets(|open| !returned && open.source == name)
    }

    fn fenced(&mut self, verdict: &Verdict) -> Result<(), ApplyError> {
        let Verdict { target, proof, .. } = verdict;
        let node = self.id_of(target)?;
        let member = self.state.view.members.get(&node).copied();
        let ended = StateChange::Ended { node: target.clone(), proof: proof.clone() };
        let Some(incarnation) = verdict.incarnation else {
            self.state.fence_asked.retain(|name, request| name != target || request.life.is_some());
            if member.is_none() && !self.state.unclean.contains_key(&node) {
                self.change(&book::mark_node_down(node, target))?;
                self.news.push(ended);
            }
            return Ok(());
        };
        if let Proof::Administrator { who } = proof {
            if !same_boot(self.state.unclean.get(&node), incarnation) {
                return Err(ApplyError::FrozenRule(
                    format!("cannot confirm fencing of {target}: it is not unclean").into(),
                ));
            }
            self.fencing_note(&HistoryEntry {
                target: target.clone(),
                incarnation: Some(incarnation),
                wish: FenceGoal::Off,
                requested_by: who.clone(),
                why: "confirmed by hand".into(),
                outcome: Outcome::Proven(proof.clone()),
                took: Duration::ZERO,
            });
        }
        if member.is_none_or(|member| member.boot == incarnation.boot) {
            self.state.unclean.remove(&node);
            self.node_down(node, target)?;
        }
        self.state.ended.insert(node, incarnation);
        self.state.fence_asked.remove(target);
        self.news.push(ended);
        Ok(())
    }

    fn fencing_note(&mut self, note: &HistoryEntry) {
        match note.outcome {
            Outcome::Exhausted { .. } => return self.state.fencing.push(self.at, note.clone()),
            Outcome::Proven(_) => {}
            Outcome::TurnedOn | Outcome::OnFailed { .. } | Outcome::Withdrawn => {
                let requests = &mut self.state.fence_asked;
                requests
                    .retain(|name, request| *name != note.target || request.wish != FenceGoal::On);
            }
        }
        self.state.fencing.append(self.at, note.clone());
    }

    fn add_node(
        &mut self,
        token: &[u8; 32],
        name: &NodeName,
        links: &[SocketAddr],
    ) -> Result<Member, ApplyError> {
        self.state.tokens.retain(|(_, expires)| *expires > self.at);
        let position = self.state.tokens.iter().position(|(known, _)| known == token);
        let position = position.ok_or(ApplyError::InvalidToken)?;
        let expected = self.state.roster.values().next().map_or(0, |member| member.links.len());
        if links.len() != expected {
            return Err(ApplyError::FrozenRule(
                format!("this cluster has {expected} links; give --link for each").into(),
            ));
        }
        if self.id_of(name).is_ok() {
            return Err(ApplyError::FrozenRule(
                format!("{name} is already a node of this cluster").into(),
            ));
        }
        self.state.tokens.remove(position);
        self.state.highest_id += 1;
        let id = NodeId(self.state.highest_id);
        let member = Member { id, name: name.clone(), links: links.to_vec() };
        self.change(&book::add_node(member.id, &member.name, false))?;
        self.state.roster.insert(id, member.clone());
        self.news.push(StateChange::Roster);
        Ok(member)
    }

    fn remove_node(&mut self, node: NodeId) -> Result<(), ApplyError> {
        let state = &mut *self.state;
        if state.view.members.contains_key(&node) || state.unclean.contains_key(&node) {
            return Err(ApplyError::FrozenRule(
                "cannot remove a node that is online or unclean; stop or fence it first".into(),
            ));
        }
        let member = state.roster.remove(&node).ok_or(ApplyError::UnknownNodeId)?;
        state.ended.remove(&node);
        state.fence_asked.remove(&member.name);
        state.migrations.retain(|open| open.source != member.name && open.target != member.name);
        state.applied_proposals.remove(&node);
        state.earlier_applied_proposals.remove(&node);
        self.change(&book::remove_node(member.id))?;
        self.news.push(StateChange::Roster);
        Ok(())
    }
}

fn same_boot(known: Option<&Incarnation>, incarnation: Incarnation) -> bool {
    known.is_some_and(|known| known.boot == incarnation.boot)
}
