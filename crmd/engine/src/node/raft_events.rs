//! Applies committed entries and snapshots, and routes state changes and Raft role changes to the components.

use std::collections::BTreeMap;

use rota_execution::transition::AbortReason;
use rota_membership::ViewChange;
use rota_raft::{self as replica, LogIndex, Role};
use rota_types::{NodeId, NodeName, Term};

use super::{Error, Node};
use crate::consensus::proposals::ProposalPurpose;
use crate::controller::{Controller, Input as ToController};
use crate::controller_inputs;
use crate::event::observer::ObserverEvent;
use crate::event::{ClientReply, Output};
use crate::fencing::Input as ToFencing;
use crate::log_event::LogEvent;
use crate::membership::Input as ToMembership;
use crate::protocol::entry::Entry;
use crate::protocol::entry::Proposal;
use crate::protocol::ticket::requested_grant;
use crate::remote::Input as ToRemotes;
use crate::state::{
    ApplyError, ClusterState, OperationOutcome, ProposalOutcome, RemoteChange, StateChange,
};
use crate::voting::Input as ToVoting;

impl Node {
    pub(super) fn route_raft_event(&mut self, event: replica::Effect) -> Result<(), Error> {
        match event {
            replica::Effect::Send { .. } if self.voting.withholds_history(&self.cx) => {}
            replica::Effect::Send { to, message } => {
                self.cx.outputs.push(Output::Raft { to, message })
            }
            replica::Effect::Restore { at, snapshot } => {
                self.restore_state(at.index, &snapshot)?;
                self.snapshot_level.snapshot_stored(&self.cx);
            }
            replica::Effect::Committed { at, data } => {
                self.entry_committed(at.index, Proposal::decode(&data)?)?
            }
            replica::Effect::Role { leader, term, role } => self.role_changed(leader, term, role),
            replica::Effect::Members(_) => {
                self.provisional.note_if_superseded(&mut self.cx);
                self.step_voting(ToVoting::ReconcileVoters);
            }
            replica::Effect::SnapshotWanted => self.is_snapshot_requested = true,
            replica::Effect::ReadReady { token, index } => self.read_completed(token, Some(index)),
            replica::Effect::ReadLost { token } => self.read_completed(token, None),
        }
        Ok(())
    }

    fn entry_committed(&mut self, index: LogIndex, proposal: Proposal) -> Result<(), Error> {
        if let Entry::Import(state) = &proposal.entry {
            return self.adopt_state(index, state);
        }
        if self.import.is_pending() {
            let roster = self.cx.state.roster.clone();
            self.import.apply(index, &proposal, &mut self.cx);
            if self.cx.state.roster != roster {
                self.step_voting(ToVoting::RosterChanged);
            }
            return Ok(());
        }
        let previous = LogIndex(index.0.saturating_sub(1));
        self.health.log_applied(previous, &mut self.cx);
        self.step_fencing(ToFencing::Applied(previous));
        self.apply(&proposal);
        self.check_feature_level()?;
        self.cx.outputs.push(Output::Observe(ObserverEvent::Applied {
            at: index,
            proposal: Box::new(proposal),
        }));
        Ok(())
    }

    /// Replaces the state with the one that the leader has logged.
    fn adopt_state(&mut self, index: LogIndex, state: &[u8]) -> Result<(), Error> {
        self.restore_state(index, state)?;
        let notice = format!(
            "adopted the leader's state; the cluster is at feature level {}",
            self.cx.state.feature_level
        );
        self.cx.outputs.push(Output::LogNotice(notice.into()));
        self.cx.outputs.extend(self.is_diverged().then_some(Output::RecordDivergence(false)));
        self.health.set_diverged(false, &mut self.cx);
        self.is_snapshot_requested = true;
        self.step_controller([ToController::Invalidate]);

        Ok(())
    }

    pub(super) fn role_changed(&mut self, leader: Option<NodeId>, term: Term, role: Role) {
        self.cx.log(LogEvent::Leader { leader, term });
        // A replica without a usable state may lead Raft to pass its log on, but it never becomes the DC.
        let role =
            if self.is_diverged() || self.import.is_pending() { Role::Follower } else { role };
        self.proposer.role_changed(role, &mut self.cx);
        let dc_term = (role == Role::Leader).then_some(term);
        if self.controller.as_ref().is_none_or(|it| Some(it.term()) != dc_term) {
            self.cx.proposals.drop_dc_decisions();
            self.controller = None;
            match dc_term {
                Some(term) => self.become_dc(term),
                None => self.step_remotes(ToRemotes::Deposed),
            }
        }
        self.step_fencing(ToFencing::LeaderChanged { dc_term });
        self.step_membership(ToMembership::RoleChanged(role));
        self.step_voting(ToVoting::ReconcileVoters);
        // Resend the wait-for-idle queries, even if this node is the new leader: they went to the previous DC.
        let queries = leader.map(|leader| self.idle_waiters.query_all(leader, &mut self.cx));
        self.step_controller(queries.unwrap_or_default());
    }

    /// Writes a snapshot if one was requested or the log is long.
    pub(super) fn write_snapshot(&mut self) -> Result<(), Error> {
        let (is_requested, cx) = (std::mem::take(&mut self.is_snapshot_requested), &mut self.cx);
        let is_due =
            is_requested || cx.replica.wants_compaction() || self.snapshot_level.is_outdated(cx);
        // A replica without a usable state keeps its log, from which the right state may still be rebuilt.
        if is_due && !self.health.is_diverged() && !self.import.is_pending() {
            cx.replica.compact(cx.replica.applied_index(), cx.state.encode()?)?;
            self.snapshot_level.snapshot_stored(cx);
        }
        Ok(())
    }

    fn become_dc(&mut self, term: Term) {
        let controller = Controller::new(self.cx.config.me, term, self.cx.now)
            .with_time_zone(self.cx.zone.clone());
        self.execution.raise_token(controller.fencing_token(&self.cx.state));
        self.controller = Some(controller);
        self.step_controller([ToController::Elected]);
        self.step_remotes(ToRemotes::Elected);
        self.adopt_own_actions();
    }

    fn adopt_own_actions(&mut self) {
        let (node, in_flight) = (self.cx.config.me, self.execution.unlogged_actions());
        self.step_controller([ToController::Adopt { node, in_flight }]);
    }

    fn read_completed(&mut self, id: u64, index: Option<LogIndex>) {
        if let Some(lease) = self.proposer.read_completed(id, index, &mut self.cx) {
            self.route_lease(lease);
        }
    }

    fn check_feature_level(&mut self) -> Result<(), Error> {
        self.host_settings.record_feature_level(&mut self.cx);
        let (feature_level, own) = (self.cx.state.feature_level, self.supported_level());
        if feature_level > own { Err(Error::Level { feature_level, own }) } else { Ok(()) }
    }

    fn restore_state(&mut self, at: LogIndex, snapshot: &[u8]) -> Result<(), Error> {
        let state = if snapshot.is_empty() {
            ClusterState::default()
        } else {
            ClusterState::decode(snapshot)?
        };
        let is_importing = state.needs_import();
        if is_importing != self.health.own_status().is_importing {
            self.health.update_status(|own| (own.is_importing, own.digest) = (is_importing, None));
            self.is_role_outdated = true;
        }
        if is_importing {
            self.cx.state = self.import.begin(state, snapshot)?;
            self.step_voting(ToVoting::RosterChanged);
            return Ok(());
        }
        // A mismatch in the fold says nothing about the state that replaces it.
        if self.import.end() {
            self.health.set_diverged(false, &mut self.cx);
        }
        self.cx.state = state.clone();
        self.health.snapshot_restored(at);
        self.execution.load_rows(&self.cx);
        self.cx
            .outputs
            .push(Output::Observe(ObserverEvent::Restored { at, state: Box::new(state) }));
        self.step_remotes(ToRemotes::Restored);
        self.step_voting(ToVoting::RosterChanged);
        self.step_fencing(ToFencing::Restored(at));
        // The snapshot may cover this incarnation's join, or its fencing.
        if self.cx.is_member() {
            self.execution.joined(&self.cx);
            self.shutdown.repeat_request(&mut self.cx);
        }
        self.exit_if_fenced();
        self.check_feature_level()
    }

    fn exit_if_fenced(&mut self) {
        self.shutdown.exit_if_fenced(self.watchdog.will_reset_host(&self.execution), &mut self.cx);
    }

    fn apply(&mut self, proposal: &Proposal) {
        let entry = &proposal.entry;

        let (applied, error) = self.cx.state.apply_with_error(proposal);

        if let Some(id) = entry.request_id() {
            self.execution.result_committed(id);
            self.activity.action_ended(id);
            self.step_controller(error.is_some().then_some(ToController::RequestAbandoned(id)));
        }
        self.dampening.entry_applied(entry);
        if requested_grant(entry).is_some() {
            // A daemon that restarts without quorum must know the latest grant and its expiry.
            self.cx.replica.request_commit_save();
        }
        let is_accepted = matches!(applied.answer, Some(ProposalOutcome::Done(_)));
        let rows = if let Some(StateChange::Instances(keys)) = applied.state_changes.last() {
            keys.as_slice()
        } else {
            &[]
        };
        self.execution.entry_applied(proposal, is_accepted, rows, &mut self.cx);
        self.parameter_checks.entry_applied(proposal, is_accepted, &mut self.cx);
        if is_accepted {
            self.delay_shutdown_for_dispatch(entry);
        }
        self.step_remotes(ToRemotes::Applied(entry, rows));
        let changed_nodes: Vec<NodeId> = rows.iter().map(|key| key.node).collect();
        for change in applied.state_changes {
            self.step_fencing(ToFencing::StateChanged(&change, proposal.id));
            self.shutdown.state_changed(&change, &self.cx);
            self.route_change(change);
        }
        if let Some(purpose) = self.cx.proposals.mark_committed(proposal.id) {
            match (purpose, entry) {
                (ProposalPurpose::Client(request), Entry::Finalize { .. }) if is_accepted => {
                    self.snapshot_level.await_all(request, self.cx.now.moment)
                }
                _ => self.own_proposal_committed(purpose, applied.answer, error),
            }
        }
        if matches!(entry, Entry::Executor { .. }) {
            self.step_controller([ToController::DaemonRegistered]);
        }
        if !changed_nodes.is_empty() || matches!(entry, Entry::Finalize { .. }) {
            self.step_controller([ToController::TableChanged(&changed_nodes)]);
        }
    }

    fn own_proposal_committed(
        &mut self,
        purpose: ProposalPurpose,
        answer: Option<ProposalOutcome>,
        error: Option<ApplyError>,
    ) {
        match purpose {
            ProposalPurpose::Client(request) => match (answer, error) {
                (_, Some(error)) => self.cx.refuse(request, error.into()),
                (Some(ProposalOutcome::Done(version)), _) => {
                    self.cx.reply(request, ClientReply::Done(version))
                }
                (Some(ProposalOutcome::Admitted(newcomer)), _) => {
                    let members = self.cx.state.roster.values().cloned().collect();
                    self.cx.reply(request, ClientReply::Admitted { newcomer, members });
                }
                (duplicate, None) => debug_assert_eq!(duplicate, None, "a refusal has an error"),
            },
            ProposalPurpose::Action { transition, action } => {
                self.step_controller([ToController::ActionCommitted { transition, action }])
            }

            ProposalPurpose::Dispatch(id) => {
                self.step_controller([ToController::RequestCommitted { id, answer }])
            }

            ProposalPurpose::Sessions => self.step_remotes(ToRemotes::SessionsCommitted),
            ProposalPurpose::Remotes
            | ProposalPurpose::Management
            | ProposalPurpose::View
            | ProposalPurpose::Itself
            | ProposalPurpose::Provisional
            | ProposalPurpose::Plain => {}
            ProposalPurpose::Watchdog
            | ProposalPurpose::Starving
            | ProposalPurpose::AssumeDown(_) => {}
        }
    }

    fn route_change(&mut self, change: StateChange) {
        match change {
            StateChange::Instances(_) | StateChange::FenceRequested(_) => {}
            StateChange::Configuration => {
                self.step_controller(controller_inputs::for_disabled_fencing(&self.cx));
                self.step_controller([ToController::Abort(AbortReason::Configuration)]);
            }
            StateChange::Status => self.step_controller([ToController::Abort(AbortReason::Status)]),
            StateChange::ProbeDue | StateChange::FencingCancelled => {
                self.step_controller([ToController::Invalidate])
            }
            StateChange::Roster => {
                self.cx.replica.request_commit_save();
                self.step_voting(ToVoting::RosterChanged);
                self.step_voting(ToVoting::ReconcileVoters);
                self.step_controller([ToController::Abort(AbortReason::Membership)]);
            }
            StateChange::View(change) => self.membership_changed(&change),
            StateChange::Operation { order: id, node, key, ended: outcome } => {
                let unexpected = outcome == OperationOutcome::Unexpected;
                self.cx.log_committed(LogEvent::Ended { node, key: key.clone(), unexpected });
                self.step_controller([ToController::OperationEnded { id, key: &key, outcome }]);
            }
            StateChange::Ended { node: name, proof } => {
                self.cx
                    .log_committed(LogEvent::Proven { target: name.clone(), proof: proof.clone() });
                let id = self.cx.state.node_named(&name).map(|member| member.id);
                match id {
                    Some(id) if id == self.cx.config.me => self.exit_if_fenced(),
                    Some(id) => self.step_remotes(ToRemotes::NodeFenced(id)),
                    None => {}
                }
                self.step_fencing(ToFencing::Fenced(&name, proof));
                self.step_controller([ToController::NodeFenced { name: &name, id }]);
            }
            StateChange::LeftOut(names) => self.cx.log_committed(LogEvent::LeftOut { names }),
            StateChange::Remotes(changes) => self.remotes_changed(&changes),
        }
    }

    fn membership_changed(&mut self, change: &ViewChange) {
        let (state, own) = (&self.cx.state, (self.cx.config.me, self.cx.config.incarnation));
        let name = |node: &NodeId| state.name_of(*node).cloned();
        self.cx.log_committed(LogEvent::View {
            id: state.view.id,
            members: state.view.members.keys().filter_map(name).collect(),
            lost: change.lost.iter().filter_map(|(node, _)| name(node)).collect(),
        });
        self.step_controller(controller_inputs::for_membership(change, &self.cx));
        self.step_voting(ToVoting::ReconcileVoters);
        // Treat a daemon restart like a join, because it may have lost the latest fencing token.
        if change.joined.contains(&own) || change.restarted.contains(&own) {
            self.execution.joined(&self.cx);
            self.shutdown.repeat_request(&mut self.cx);
        }
        // A DC that its predecessor excluded must adopt its own in-flight actions; nothing else collects them.
        if change.joined.contains(&own) {
            self.adopt_own_actions();
        }

        for &(node, incarnation) in &change.joined {
            if let Some(name) = self.cx.state.name_of(node).cloned() {
                self.step_fencing(ToFencing::Joined(name, incarnation));
            }
        }
    }

    fn remotes_changed(&mut self, changes: &[(NodeId, RemoteChange)]) {
        self.step_controller(controller_inputs::abort_for_remotes(changes));
        let mut names: BTreeMap<RemoteChange, Vec<NodeName>> = BTreeMap::new();
        for &(node, change) in changes {
            self.step_remotes(ToRemotes::NodeChanged(node, change));
            let is_guest = self.cx.state.remote(node).is_some_and(|it| it.kind.parent().is_some());
            self.step_controller(controller_inputs::for_remote(node, change, is_guest, &self.cx));
            let Some(name) = self.cx.state.name_of(node).cloned() else { continue };
            if is_guest {
                self.execution.monitor_now(&name.0, &self.cx);
            } else if let RemoteChange::Joined | RemoteChange::Returned = change
                && let Some(incarnation) = self.cx.state.incarnation_of(node)
            {
                self.step_fencing(ToFencing::Joined(name.clone(), incarnation));
            }
            names.entry(change).or_default().push(name);
        }
        for (change, mut nodes) in names {
            nodes.dedup();
            self.cx.log_committed(LogEvent::Remotes { nodes, change });
        }
    }
}
