//! The order in which the components advance after each batch of events.

use rota_execution::executor::action_request::FencingToken;
use rota_raft::Role;

use super::Node;
use crate::activity::Sources;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::RequestId;
use crate::execution::Conditions;
use crate::planner::DisplacedAddresses;
use crate::protocol::message::Message;
use crate::protocol::watchdog::{self, Lease};
use crate::retries::Retry;
use crate::voting::Voting;
use crate::{controller, controller_inputs, fencing, membership, quorum_loss, remote, voting};

impl Node {
    pub(super) fn advance(&mut self) {
        self.detect_loop_stall();
        let quorate = self.is_quorate();

        self.advance_suspicion();
        self.advance_health();
        self.step_membership(membership::Input::CheckFollowers);
        self.advance_voting();
        self.step_membership(membership::Input::ProposeMembership);
        self.step_remotes(remote::Input::Advance);
        self.step_fencing(fencing::Input::Advance);
        self.dampening.advance(&mut self.cx);
        for (id, request) in self.parameter_checks.take_validated(self.cx.now.moment) {
            self.route_client_request(id, request);
        }
        self.advance_controller(quorate);
        self.step_fencing(fencing::Input::Retry);
        self.report_activity();
        self.advance_quorum_loss(quorate);
        self.advance_tickets(quorate);
        self.advance_restarts(quorate);
        if !self.shutdown.is_departing() {
            self.execution.register(&mut self.cx);
        }
        if self.controller.is_some() {
            controller_inputs::assume_lost_nodes_down(&mut self.cx);
        }
        self.run_executor();
        // Retry the DC's own deferred shutdown here, because it resends shutdown requests only to other nodes.
        let transition = self.controller.as_ref().map(|it| it.fencing_token(&self.cx.state));
        if let Some(transition) = transition.filter(|it| self.shutdown.is_deferred(*it)) {
            self.allow_shutdown(transition);
        }
        self.idle_waiters.resend_queries(&mut self.cx);

        self.host_settings.advance(&mut self.cx);
        if self.cx.claim_retry(Retry::FeedWatchdog) {
            self.advance_watchdogs();
        }
        if self.shutdown.is_departing() && !self.shutdown.is_done() {
            self.advance_handover();
        }
    }

    /// What runs instead of [`Self::advance`] while this replica has no usable state.
    pub(super) fn advance_import(&mut self) -> Result<(), super::Error> {
        self.detect_loop_stall();
        self.advance_suspicion();
        self.health.check_disks(&mut self.cx);
        self.import.advance(&mut self.cx, &mut self.health)?;
        self.health.publish_status(&mut self.cx);
        Ok(())
    }

    pub(super) fn run_executor(&mut self) {
        let conditions = Conditions {
            is_departing: self.shutdown.is_departing(),
            is_alone: self.quorum_loss.is_alone() || self.tickets.is_enforcing(),
            waits_for_lease: self.watchdog.waits_for_lease(&self.cx),
        };
        self.execution.run_agents(conditions, &mut self.cx);
    }

    pub(super) fn allow_shutdown(&mut self, transition: FencingToken) {
        let must_wait = self.fencing.delays_shutdown(&mut self.cx);
        self.shutdown.allow(transition, must_wait, self.cx.now.moment);
    }

    pub(super) fn route_lease(&mut self, lease: Lease) {
        self.watchdog.accept_lease(lease, &mut self.cx, &self.shutdown);
    }

    /// Asks the fence devices about suspects, and ends the wait for those that are evidently dead.
    fn advance_suspicion(&mut self) {
        self.step_fencing(fencing::Input::QuerySuspects);
        let (powered_off, cx) = (self.fencing.powered_off_suspects(), &mut self.cx);
        let mut changes = cx.peers.weigh_evidence(cx.now.moment, &powered_off, &cx.state);
        changes.extend(self.remotes.weigh_evidence(&powered_off));
        self.step_membership(membership::Input::SuspicionChanged(&changes));
    }

    fn advance_health(&mut self) {
        self.health.check_disks(&mut self.cx);
        let role = self.cx.replica.role();
        if self.health.compare_replicas(&mut self.cx) && role == Role::Leader {
            self.role_changed(Some(self.cx.config.me), self.cx.replica.term(), role);
        }
        self.import.assist_followers(&mut self.cx, &self.health);
        self.snapshot_level.advance(&mut self.cx, &mut self.health);
        self.fencing.publish_power_offs(&self.cx, &mut self.health);
        self.health.publish_status(&mut self.cx);
    }

    pub(super) fn with_voting<T>(
        &mut self,
        call: impl FnOnce(&mut Voting, &mut Context, voting::Dependencies<'_>) -> T,
    ) -> T {
        let deps = voting::Dependencies {
            fencing: &self.fencing,
            health: &mut self.health,
            shutdown: &self.shutdown,
            is_dc_idle: self.controller.as_ref().map(|it| it.is_idle() && self.fencing.is_idle()),
            removal: self.proposer.delayed_removal(&self.cx),
        };
        call(&mut self.voting, &mut self.cx, deps)
    }

    fn advance_voting(&mut self) {
        let orders = self.with_voting(|voting, cx, deps| voting.advance(cx, deps));
        self.provisional
            .advance(self.voting.wait().is_some_and(|it| it.accepts_writes), &mut self.cx);
        self.step_fencing(fencing::Input::QueryPower(&orders.power_queries));
        self.step_fencing(fencing::Input::AdvanceRace(orders.race));
    }

    fn advance_controller(&mut self, quorate: bool) {
        let Some(controller) = self.controller.as_ref().filter(|_| self.health.is_trusted()) else {
            return;
        };
        let cx = &self.cx;
        let health = self.membership.member_health(cx, &self.fencing, &self.health);
        // Lost nodes that may be about to return must not be fenced.
        let are_regrouping = cx.peers.are_reconnecting(
            cx.now.moment,
            self.membership.committing_since(controller),
            &cx.state,
            &health.raft_members,
        );
        let may_act = quorate
            && !are_regrouping
            && !self.voting.delays_actions()
            && self.provisional.count() == 0
            && !cx.proposals.has_pending(ProposalPurpose::Management)
            && !self.execution.needs_reprobe()
            && !self.remotes.delays_scheduling();
        let displaced = DisplacedAddresses::find(&cx.peers.silent_members(&cx.state), &cx.state);
        self.step_controller([
            controller::Input::MemberHealth(health),
            controller::Input::Displaced(displaced),
            controller::Input::Advance { may_act },
        ]);
    }

    /// Publishes the pending actions to the members, and only then tells waiting clients that the cluster is idle.
    fn report_activity(&mut self) {
        let Self { cx, fencing, watchdog_expiry: expiry, .. } = self;
        self.activity
            .publish(&Sources { controller: self.controller.as_ref(), fencing, expiry }, cx);
        let Some(controller) = &mut self.controller else { return };
        let is_node_idle =
            cx.proposals.is_empty() && fencing.is_idle() && self.health.commit_stall().is_none();
        for (node, request) in controller.take_idle_waiters(is_node_idle) {
            self.idle_waiters.notify(node, RequestId(request), cx);
        }
    }

    fn advance_quorum_loss(&mut self, quorate: bool) {
        let watchdog_timeout = self.watchdog.armed_timeout();
        let Self { cx, execution, fencing, shutdown, health, voting, .. } = self;
        let deps = quorum_loss::Dependencies {
            execution,
            fencing,
            shutdown,
            health,
            voting,
            watchdog_timeout,
        };
        let was_alone = self.quorum_loss.is_alone();
        self.quorum_loss.advance(quorate, cx, deps);
        if was_alone && !self.quorum_loss.is_alone() {
            let report = self.execution.report_unrequested_actions(cx);
            self.step_controller(report);
            self.shutdown.repeat_request(&mut self.cx);
        }
    }

    fn advance_tickets(&mut self, quorate: bool) {
        let Self { cx, execution, health, provisional, quorum_loss, .. } = self;
        let was_enforcing = self.tickets.is_enforcing();
        self.tickets.advance(
            quorate,
            cx,
            crate::tickets::Dependencies { execution, health, provisional, quorum_loss },
        );
        self.remotes.send_overdue_stops(self.tickets.overdue_on_remotes(), cx);
        if was_enforcing && !self.tickets.is_enforcing() {
            let report = self.execution.report_unrequested_actions(cx);
            self.step_controller(report);
        }
    }

    fn advance_restarts(&mut self, quorate: bool) {
        match self.controller.as_ref().filter(|_| quorate && self.health.is_trusted()) {
            Some(controller) => self.restarts.advance(controller.is_idle(), &mut self.cx),
            None => self.restarts = Default::default(),
        }
    }

    fn advance_watchdogs(&mut self) {
        let cx = &mut self.cx;
        let timeout = watchdog::fencing_wait(&cx.state.cib, cx.now.wall, &cx.zone);
        self.watchdog_expiry.advance(timeout, cx, self.controller.as_ref(), &self.fencing);
        self.watchdog.set_fencing_timeout(timeout, cx, &self.shutdown);

        match self.watchdog.renew(cx, &self.execution, &self.shutdown).zip(cx.replica.leader()) {
            Some((lease, leader)) if leader == cx.config.me => {
                self.proposer.receive_lease_request(leader, lease, cx)
            }
            Some((lease, leader)) => cx.send(leader, Message::AskLease(lease)),
            None => {}
        }
    }

    fn advance_handover(&mut self) {
        let (cx, is_alone) = (&mut self.cx, self.quorum_loss.is_alone());
        if self.watchdog.disarm_for_exit(is_alone, cx, &self.execution, &self.shutdown) {
            self.shutdown.advance_handover(self.health.successor(cx), cx);
        }
        if self.shutdown.is_done() {
            self.execution.record_shutdown();
        }
    }
}
