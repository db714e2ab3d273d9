//! Turns Raft log entries into history records.

use std::collections::{BTreeMap, VecDeque};

use rota_cib::Cib;
use rota_cib::change::{Author, Change, diff};
use rota_cib::resource::AgentClass;
use rota_cib::secret::{REDACTED, is_sensitive};
use rota_cib::status::CANCELLED;
use rota_cib::zone::Zone;
use rota_engine::TransitionSummary;
use rota_engine::entry::ConfirmStopped;
use rota_engine::entry::Entry;
use rota_engine::links::LinkChangeRequest;
use rota_engine::promotion_hold::HoldUpdate;
use rota_engine::state::{ClusterState, StateChange};
use rota_fencing::{FenceGoal, HistoryEntry, Outcome, Proof, Verdict};
use rota_membership::ViewChange;
use rota_status::history::Operation;
use rota_types::{Incarnation, NodeId, NodeName, Text};

use super::audit::{audit_event, command_event, requester};
use super::availability_tracker::AvailabilityTracker;
use super::services::ServiceRecorder;
use super::tickets::GrantedTickets;
use super::{ConfigChange, HistoryEvent, NodeChange, Record, TransitionId};
use crate::cluster_event::{ClusterEvent, remote_node_change};
use crate::watcher::{
    AppliedEntry, AttributeUpdate, LocalNode, LogUpdate, PreviousConfig, config_epoch,
};

/// How many recent transitions are kept. Several are needed because the DC computes new ones during a slow stop.
const TRANSITIONS_MAX: usize = 16;

/// Produces history records.
#[derive(Debug)]
pub struct HistoryRecorder {
    /// The local node.
    me: LocalNode,
    services: ServiceRecorder,
    /// The latest transitions, newest last, which supply the reasons for actions.
    recent_transitions: VecDeque<(TransitionId, Box<TransitionSummary>)>,
    /// When each node became unreachable while there was no quorum, in milliseconds since 1970.
    unreachable_since_ms: BTreeMap<NodeId, i64>,
    tickets: GrantedTickets,
}

/// The times used for new records.
#[derive(Clone, Copy, Debug)]
pub struct RecordTimes {
    /// Now, in milliseconds since 1970.
    pub now_ms: i64,
    /// When the previous daemon on this host was last known to be running, in milliseconds since 1970.
    pub awake_ms: Option<i64>,
}

impl HistoryRecorder {
    /// Creates a history recorder for the local node `me`, with empty state.
    pub fn new(me: LocalNode) -> Self {
        let (services, recent_transitions, unreachable_since_ms, tickets) = Default::default();
        Self { me, services, recent_transitions, unreachable_since_ms, tickets }
    }

    /// Sets the time zone for the dates in rules.
    #[must_use]
    pub fn in_zone(mut self, zone: Zone) -> Self {
        self.services.zone = zone;
        self
    }

    /// When [`Self::records_at`] is due if no update comes first, in milliseconds since 1970.
    pub fn deadline_ms(&self, state: &ClusterState) -> Option<i64> {
        self.services.deadline_ms(&state.cib)
    }

    /// The records that follow from the time alone.
    pub fn records_at(&mut self, state: &ClusterState, now_ms: i64) -> Vec<Record> {
        let events = self.services.update_demands(&state.cib, now_ms).into_iter();
        let mut records =
            Vec::from_iter(events.map(|what| Record { at_ms: now_ms, via: None, what }));
        // A node that has not joined yet may have missed the start.
        match state.is_member(self.me.node, self.me.incarnation) {
            true => records.extend(self.services.overdue_starts(state, now_ms)),
            false => self.services.note_activity(now_ms),
        }
        records
    }

    /// Builds the history records for a Raft log update. `state` must already include the update.
    pub fn records_for(
        &mut self,
        update: &LogUpdate,
        state: &ClusterState,
        clock: RecordTimes,
    ) -> Vec<Record> {
        match update {
            LogUpdate::Step(applied) => self.record_entry(applied, state, clock),
            LogUpdate::CaughtUp { before, .. } => {
                self.record_catch_up(before.as_deref(), state, clock)
            }
            LogUpdate::Planned { dc, plan: transition } => {
                let id = TransitionId { term: transition.term.0, number: transition.number };
                let history_event = HistoryEvent::Planned {
                    plan: id,
                    dc: dc.clone(),
                    why: transition.why.clone(),
                    actions: transition.actions.clone(),
                };
                self.services.recheck_rules(&state.cib);
                self.recent_transitions.push_back((id, transition.clone()));
                while self.recent_transitions.len() > TRANSITIONS_MAX {
                    self.recent_transitions.pop_front();
                }
                vec![Record { at_ms: clock.now_ms, via: Some(dc.clone()), what: history_event }]
            }
            LogUpdate::Missing(all) => {
                all.iter().filter_map(|one| self.record_reachability(one, clock)).collect()
            }
        }
    }

    /// Records a change of reachability. Services are not marked down, since this node may be the isolated one.
    fn record_reachability(&mut self, event: &ClusterEvent, clock: RecordTimes) -> Option<Record> {
        let ClusterEvent::Node { node, id, is_member } = event else { return None };
        match is_member {
            true => self.unreachable_since_ms.remove(id),
            false => self.unreachable_since_ms.insert(*id, clock.now_ms),
        };
        let kind = if *is_member { NodeChange::Reachable } else { NodeChange::Unreachable };
        Some(Record {
            at_ms: clock.now_ms,
            via: None,
            what: HistoryEvent::Node { node: node.clone(), how: kind },
        })
    }

    fn record_catch_up(
        &mut self,
        before: Option<&PreviousConfig>,
        state: &ClusterState,
        clock: RecordTimes,
    ) -> Vec<Record> {
        let is_member = |name: &str| {
            let member = state.node_named(&NodeName::from(name));
            member.is_some_and(|member| state.incarnation_of(member.id).is_some())
        };
        let mut changes = self.services.update_demands(&state.cib, clock.now_ms);
        let tracker = AvailabilityTracker::from_cib(&state.cib, is_member);
        let earlier = std::mem::replace(&mut self.services.tracker, tracker);
        self.tickets = GrantedTickets::from_cib(&state.cib);
        for change in self.services.tracker.changes_since(&earlier, &self.services.demands) {
            changes.push(
                self.services.changed(change, "detected after a gap in this node's history".into()),
            );
        }
        self.services.await_all_starts(clock.now_ms);
        let Some(before) = before else { return Vec::new() };
        let changed = config_change_event(before, &state.cib, Author::default(), true);
        let history_event = changed.into_iter().chain(changes);
        history_event
            .map(|history_event| Record { at_ms: clock.now_ms, via: None, what: history_event })
            .collect()
    }

    fn record_entry(
        &mut self,
        applied: &AppliedEntry,
        state: &ClusterState,
        clock: RecordTimes,
    ) -> Vec<Record> {
        let entry = &applied.proposal.entry;
        let at_ms = if applied.is_live {
            clock.now_ms
        } else {
            applied.proposal.at.0.saturating_mul(1_000)
        };
        let at_ms = unlogged_op_time_ms(entry).map_or(at_ms, |then| then.min(at_ms));
        let operation = Operation::from_entry(entry).filter(|_| applied.is_done);
        let began_ms = at_ms - operation.as_ref().map_or(0, |it| it.exec_ms);
        let overdue = self.services.overdue_starts(state, began_ms);
        let mut lost_ms = at_ms;
        let mut all: Vec<HistoryEvent> = Vec::new();
        if let Some(before) = &applied.before {
            let author = entry_author(applied, state);
            all.extend(config_change_event(before, &state.cib, author, false));
        }
        // A change must be its entry's first record, whose number is the same on every node.
        let overdue_at = all.len();
        all.extend(self.services.update_demands(&state.cib, at_ms));
        for state_change in &applied.state_changes {
            if let StateChange::View(change) = state_change {
                lost_ms = self.loss_time_ms(change, applied, state, clock).unwrap_or(lost_ms);
                all.extend(self.membership_events(change, state));
                if !change.joined.is_empty() {
                    self.services.await_all_starts(at_ms);
                }
            }
            if let StateChange::Remotes(changes) = state_change {
                for &(node, change) in changes {
                    all.extend(
                        remote_node_change(change)
                            .into_iter()
                            .flat_map(|kind| self.node_events(node, kind, state)),
                    );
                }
            }
        }
        if let Some(operation) = operation {
            self.services.note_activity(at_ms);
            // As in the status, an instance does not serve while it is being stopped.
            if is_deactivation(&operation) && unlogged_op_time_ms(entry).is_none() {
                lost_ms = began_ms;
            }
            all.extend(self.operation_events(operation, entry, &state.cib));
        }
        all.extend(fencing_or_admin_event(applied, state));
        all.extend(interruption_events(applied, state));
        all.extend(command_event(applied, state));
        all.extend(audit_event(applied, state));
        all.extend(self.tickets.record(applied, &state.cib));
        all.extend(applied.attributes.iter().filter_map(attribute_event));
        let via = state.name_of(applied.proposal.id.node).cloned();
        let record = |history_event| {
            let is_loss = matches!(
                history_event,
                HistoryEvent::Node { how: NodeChange::Lost, .. }
                    | HistoryEvent::Service { up: false, .. }
            );
            let at_ms = if is_loss { lost_ms } else { at_ms };
            Record { at_ms, via: via.clone(), what: history_event }
        };
        let mut records: Vec<Record> = all.into_iter().map(record).collect();
        records.splice(overdue_at..overdue_at, overdue);
        records
    }

    /// When the lost nodes went down, if that was before the membership change.
    fn loss_time_ms(
        &mut self,
        change: &ViewChange,
        applied: &AppliedEntry,
        state: &ClusterState,
        clock: RecordTimes,
    ) -> Option<i64> {
        // If all nodes were down, none recorded the loss, so date it to when this host last ran. A loss of the
        // current incarnation is only a partition, and is dated normally.
        let is_before = |(node, incarnation): &(NodeId, Incarnation)| {
            *node == self.me.node && *incarnation != self.me.incarnation
        };
        let has_survivor = change.joined.len() < state.view.members.len();
        let were_all_down = change.lost.iter().any(is_before) && !has_survivor;
        // Without quorum the membership change was delayed, so backdate the loss.
        let since =
            change.lost.iter().filter_map(|(node, _)| self.unreachable_since_ms.remove(node));
        since.min().filter(|_| applied.is_live).or(clock.awake_ms.filter(|_| were_all_down))
    }

    fn membership_events(
        &mut self,
        change: &ViewChange,
        state: &ClusterState,
    ) -> Vec<HistoryEvent> {
        let kinds = [
            (NodeChange::Lost, &change.lost),
            (NodeChange::Left, &change.left),
            (NodeChange::Joined, &change.joined),
            (NodeChange::Restarted, &change.restarted),
        ];
        let nodes =
            kinds.into_iter().flat_map(|(kind, nodes)| nodes.iter().map(move |it| (it.0, kind)));
        nodes.flat_map(|(node, kind)| self.node_events(node, kind, state)).collect()
    }

    /// A node's arrival or departure, and the resources that become available or unavailable with it.
    fn node_events(
        &mut self,
        node: NodeId,
        kind: NodeChange,
        state: &ClusterState,
    ) -> Vec<HistoryEvent> {
        let Some(node) = state.name_of(node) else { return Vec::new() };
        let ServiceRecorder { tracker, demands, .. } = &mut self.services;
        let (changes, cause) = match kind {
            NodeChange::Lost => (tracker.remove_node(node, demands), "was lost"),
            NodeChange::Left => (tracker.remove_node(node, demands), "left"),
            // A node that was only partitioned still runs its resources; a rebooted one has no history.
            _ => {
                let own = state.cib.status.nodes.iter().find(|own| {
                    kind == NodeChange::Joined && own.uname == node.0 && !own.history.is_empty()
                });
                (own.map(|own| tracker.restore_node(own, demands)).unwrap_or_default(), "is back")
            }
        };
        let changes = changes.into_iter().map(|change| {
            let cause = format!("{node} {cause}").into();
            match kind {
                // A node that shuts down leaves only unmanaged resources running, and those may well serve.
                NodeChange::Left => self.services.changed_as(change, cause, false),
                _ => self.services.changed(change, cause),
            }
        });
        [HistoryEvent::Node { node: node.clone(), how: kind }].into_iter().chain(changes).collect()
    }

    fn operation_events(
        &mut self,
        operation: Operation,
        entry: &Entry,
        cib: &Cib,
    ) -> Vec<HistoryEvent> {
        let is_device = cib.config.all_primitives().any(|primitive| {
            primitive.class == Some(AgentClass::Stonith) && primitive.id == operation.resource()
        });
        let transition = transition_id(entry);
        let availability_event =
            if is_device { None } else { self.availability_change(&operation, entry) };
        let is_noise = operation.status == CANCELLED
            || operation.task == "notify"
            || !operation.should_alert();
        let operation = (!is_noise)
            .then(|| HistoryEvent::Operation { operation: Box::new(operation), plan: transition });
        operation.into_iter().chain(availability_event).collect()
    }

    /// The change of availability that an operation causes, if any.
    fn availability_change(
        &mut self,
        operation: &Operation,
        entry: &Entry,
    ) -> Option<HistoryEvent> {
        let ServiceRecorder { tracker, demands, .. } = &mut self.services;
        let Some(change) = tracker.apply_operation(operation, demands) else {
            let has_failed = matches!(operation.task.as_str(), "start" | "promote")
                && operation.status != CANCELLED
                && !operation.succeeded();
            let resource = has_failed.then(|| operation.resource().into())?;
            return self.services.failed_to_start(resource, operation.describe().into());
        };
        let is_stop = is_deactivation(operation) && operation.succeeded();
        let transition = transition_id(entry);
        let planned = self.recent_transitions.iter().find(|(id, _)| Some(*id) == transition);
        let Operation { instance, task, interval_ms, node, .. } = operation;
        // The action's name in the transition.
        let key = format!("{instance}_{task}_{interval_ms} on {node}");
        let reason = planned.and_then(|(_, summary)| {
            let action = summary.actions.iter().find(|(action, _)| *action == key);
            action.and_then(|(_, cause)| cause.clone())
        });
        let cause = match reason {
            _ if is_stop && unlogged_op_time_ms(entry).is_some() => format!("{node} lost quorum"),
            Some(reason) if is_stop => reason.to_string(),
            _ => operation.describe(),
        };
        Some(self.services.changed(change, cause.into()))
    }
}

/// A promotable resource becomes unavailable with its demotion.
fn is_deactivation(operation: &Operation) -> bool {
    matches!(operation.task.as_str(), "stop" | "demote")
}

fn attribute_event(update: &AttributeUpdate) -> Option<HistoryEvent> {
    let AttributeUpdate { node, name, value, .. } = update;
    let redact =
        |value: &Text| if is_sensitive(name, value) { REDACTED.into() } else { value.clone() };
    let value = value.as_ref().map(redact);
    let event = HistoryEvent::Attribute { node: node.clone(), name: name.clone(), value };
    // Failures have records of their own, and an attribute must not pass for a command.
    let is_failure = name.starts_with("fail-count-") || name.starts_with("last-failure-");
    (!is_failure && event.as_command().is_none()).then_some(event)
}

/// The time of an operation that ran without quorum and reached the Raft log later; `None` for other entries.
fn unlogged_op_time_ms(entry: &Entry) -> Option<i64> {
    let result = entry.result()?;
    let is_own = result.order.is_some_and(|order| order.is_local());
    result.record.last_rc_change.filter(|_| is_own).map(|at| at.saturating_mul(1_000))
}

/// The change of the configuration, if there is one.
fn config_change_event(
    before: &PreviousConfig,
    cib: &Cib,
    requester: Author,
    is_combined: bool,
) -> Option<HistoryEvent> {
    let to = config_epoch(cib);
    if before.epoch == to {
        return None;
    }
    let (edits, inverse_edits) =
        (diff(&before.config, &cib.config), diff(&cib.config, &before.config));
    let other_passwords =
        Some(rota_status::history::devices_with_changed_passwords(&edits, &inverse_edits));
    let from = before.epoch;
    let change = ConfigChange {
        by: requester,
        from,
        to,
        edits,
        back: inverse_edits,
        several: is_combined,
        other_passwords,
    };
    Some(HistoryEvent::Configured(Box::new(change)))
}

fn entry_author(applied: &AppliedEntry, state: &ClusterState) -> Author {
    let origin = state.name_of(applied.proposal.id.node).map(|it| it.0.clone()).unwrap_or_default();
    match &applied.proposal.entry {
        Entry::Change(Change::Configure(request)) => request.author.clone(),
        Entry::Change(Change::ReplaceConfig(request)) => request.author.clone(),
        _ => requester(applied)
            .map(|user| Author { user: user.clone(), origin, client: Text::default() })
            .unwrap_or_default(),
    }
}

/// An operation's transition, from its key `action:transition:expected-rc:uuid`. The UUID ends with the DC's term.
fn transition_id(entry: &Entry) -> Option<TransitionId> {
    let result = entry.result()?;
    result.order?;
    let key = result.record.transition_key.as_deref()?;
    let mut parts = key.split(':').skip(1);
    let number = parts.next()?.parse().ok()?;
    let term = u64::from_str_radix(parts.nth(1)?.rsplit('-').next()?, 16).ok()?;
    Some(TransitionId { term, number })
}

/// The records of the members that were silent without being lost.
fn interruption_events(applied: &AppliedEntry, state: &ClusterState) -> Vec<HistoryEvent> {
    let (Entry::Interruptions(all), true) = (&applied.proposal.entry, applied.is_done) else {
        return Vec::new();
    };
    all.iter()
        .filter_map(|it| {
            Some(HistoryEvent::interruption(state.name_of(it.node)?.clone(), it.count, it.longest))
        })
        .collect()
}

/// The record for a fencing event or an administrative request.
fn fencing_or_admin_event(applied: &AppliedEntry, state: &ClusterState) -> Option<HistoryEvent> {
    if let Some(words) = describe_decision(&applied.proposal.entry, state) {
        return applied.is_done.then(|| HistoryEvent::Administered { words: words.into() });
    }
    let altered = |action: &str| {
        let by = requester(applied).map(|user| format!(", by {user}")).unwrap_or_default();
        HistoryEvent::Administered { words: format!("{action}{by}").into() }
    };
    Some(match &applied.proposal.entry {
        _ if !applied.is_done => return None,
        entry @ (Entry::FencingNote(_) | Entry::FencingResult(..)) if !applied.is_repeated => {
            fencing_event(entry.fencing_job()?, state)
        }
        Entry::FenceRequested { target, by: requester, .. } => {
            HistoryEvent::FenceRequested { target: target.clone(), by: requester.clone() }
        }
        // Record a manual confirmation here: it has no `FencingNote`, so recovery would look unfenced.
        Entry::Verdict(Verdict { target, proof: proof @ Proof::Administrator { who }, .. }) => {
            HistoryEvent::Fencing {
                target: target.clone(),
                action: "off".into(),
                asked_by: who.clone(),
                why: "fencing was confirmed manually".into(),
                outcome: format!("fenced: {proof}").into(),
                took_ms: 0,
            }
        }
        Entry::SettingChanged(common) => HistoryEvent::SettingChanged { common: common.clone() },
        Entry::Finalize { level } => altered(&format!("upgrade finalized: feature level {level}")),
        Entry::KeyRotationStarted(_) => altered("cluster keys rotated"),
        Entry::LinkChangeRequested(request) => altered(&describe_link_request(request)),
        Entry::LinkChangeTested { refused: Some(cause), .. } => {
            HistoryEvent::Administered { words: format!("link change rejected: {cause}").into() }
        }
        Entry::DetectionTime(time) => HistoryEvent::Timing {
            lost_after_ms: time.and_then(|time| time.as_millis().try_into().ok()),
        },
        _ => return None,
    })
}

/// The history's text for an entry that names its own user, or has none.
fn describe_decision(entry: &Entry, state: &ClusterState) -> Option<String> {
    Some(match entry {
        Entry::ConfirmStopped(ConfirmStopped { resource, node, by, .. }) => {
            format!("{by} confirmed that {resource} is stopped on {node}")
        }
        Entry::QuorumDevice(Some(device), by) => {
            format!("tie-breaker added ({}), by {by}", device.store)
        }
        Entry::QuorumDevice(None, by) => format!("tie-breaker removed, by {by}"),
        Entry::PromotionHold(node, HoldUpdate::Begin(resources)) if !resources.is_empty() => {
            let (node, resources) =
                (state.name_of(*node)?, Vec::from_iter(resources.iter().cloned()));
            format!(
                "the promotion of {} waits for {node}, which may have newer data",
                resources.join(", ")
            )
        }
        Entry::PromotionHold(node, HoldUpdate::Confirmed(by)) => {
            format!("{by} permitted promotions without the data of {}", state.name_of(*node)?)
        }
        Entry::AbsentAtColdStart(nodes, _) => {
            let names: Vec<&str> =
                nodes.iter().filter_map(|it| Some(state.name_of(*it)?.as_str())).collect();
            format!("absent after a cold start, and therefore unclean: {}", names.join(", "))
        }
        _ => return None,
    })
}

/// Describes a link change as only requested, because the change is cancelled if any node fails to apply it.
fn describe_link_request(request: &LinkChangeRequest) -> String {
    let all = |addresses: &BTreeMap<NodeName, std::net::SocketAddr>| {
        addresses.iter().map(|(node, address)| format!(" {node}={address}")).collect::<String>()
    };
    match request {
        LinkChangeRequest::Add(addresses) => format!("new link requested:{}", all(addresses)),
        LinkChangeRequest::Remove(link) => format!("removal of link {link} requested"),
        LinkChangeRequest::Update(link, addresses) => {
            format!("new addresses requested for link {link}:{}", all(addresses))
        }
    }
}

fn fencing_event(fencing_entry: &HistoryEntry, state: &ClusterState) -> HistoryEvent {
    let outcome = match &fencing_entry.outcome {
        Outcome::Proven(proof) => format!("fenced: {}", state.describe_fencing_proof(proof)),
        Outcome::TurnedOn => "powered on".to_owned(),
        Outcome::OnFailed { why } => {
            format!("power-on failed: {}", crate::with_node_names(why, state))
        }
        Outcome::Exhausted { why } => {
            format!("all fence devices failed: {}", crate::with_node_names(why, state))
        }
        Outcome::Withdrawn => state.describe_withdrawal(fencing_entry, usize::MAX).to_owned(),
    };
    let action = match fencing_entry.goal {
        FenceGoal::Off => "off",
        FenceGoal::Reboot => "reboot",
        FenceGoal::On => "on",
    };
    HistoryEvent::Fencing {
        target: fencing_entry.target.clone(),
        action: action.into(),
        asked_by: fencing_entry.requested_by.clone(),
        why: fencing_entry.why.clone(),
        outcome: outcome.into(),
        took_ms: u64::try_from(fencing_entry.took.as_millis()).unwrap_or(u64::MAX),
    }
}
