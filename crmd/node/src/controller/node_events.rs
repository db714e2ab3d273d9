//! Handles nodes that join, restart, leave or are fenced.

use std::collections::BTreeSet;

use rota_executor::Instance;
use rota_executor::order::{Order, OrderTask};
use rota_ids::{Moment, NodeId, NodeName, Term};
use rota_transition::AbortReason;
use rota_transition::executor::Input as StepInput;

use super::requests::InFlightRequest;
use super::scheduling::InputChange;
use super::{Controller, Desk, Want};
use crate::state::{ClusterState, FIRST_REMOTE};
use crate::table::Table;

impl Controller {
    /// Takes a member's in-flight actions. It reports them when asked in a new term, or after acting without quorum.
    pub fn synced(&mut self, from: NodeId, term: Term, in_flight: Vec<Order>, desk: &mut Desk<'_>) {
        if term != self.term {
            return;
        }
        // The DC never asks itself, so its own report is always unsolicited.
        let was_asked = self.handshake.record_answer(from) && from != self.me;
        let has_unknown = in_flight.iter().any(|order| self.requests.get(order.id).is_none());
        self.take_over(from, in_flight);
        self.adopt_intents(from, desk.state);
        if !was_asked && has_unknown {
            self.stale(AbortReason::Membership, desk);
        }
    }

    /// Adopts a node's in-flight requests from earlier DCs.
    pub fn take_over(&mut self, node: NodeId, in_flight: impl IntoIterator<Item = Order>) {
        self.requests.adopt(node, in_flight);
    }

    /// Takes over the intents that earlier DCs have logged for a node.
    pub(crate) fn adopt_intents(&mut self, node: NodeId, state: &ClusterState) {
        for (_, row) in state.table().into_iter().flat_map(|table| table.rows_on(node)) {
            self.take_over(node, open_orders(row));
        }
    }

    /// The same for all remote nodes, which a new DC does not ask.
    pub(crate) fn adopt_remote_intents(&mut self, state: &ClusterState) {
        let rows = state.table().into_iter().flat_map(Table::rows);
        for (key, row) in rows.filter(|(key, _)| key.node >= FIRST_REMOTE) {
            let is_lost_guest = state.is_lost(key.node)
                && state.remote(key.node).is_some_and(|it| it.kind.parent().is_some());
            self.take_over(key.node, open_orders(row).filter(|_| !is_lost_guest));
        }
    }

    /// A node's daemon was restarted. It finds its intents in the table, and is asked for the rest.
    pub(crate) fn daemon_restarted(&mut self, node: NodeId, state: &ClusterState) {
        if state.table().is_none() {
            return self.node_restarted(node);
        }
        if node != self.me {
            let is_logged = |order: &Order| !order.id.is_own() && order.task != OrderTask::Leave;
            self.requests.retain(|request| request.node != node || is_logged(&request.order));
            self.handshake.forget_answer(node);
        }
    }

    /// Resends the requests of a node whose daemon has restarted.
    pub fn node_restarted(&mut self, node: NodeId) {
        self.requests.resend_after_restart(node);
    }

    /// Handles a lost node. Its actions may be in flight until it is fenced, but it starts no more. Its notifications
    /// and monitor cancellations are no longer awaited.
    pub fn node_lost(&mut self, node: NodeId, desk: &mut Desk<'_>) {
        let matters = |request: &InFlightRequest| match &request.order.task {
            OrderTask::Run(op) => !op.is_notification(),
            OrderTask::Cancel { .. } => false,
            OrderTask::Leave => true,
        };
        self.requests.retain(|request| request.node != node || matters(request));
        self.exclude_node(node, false, desk);
        // A fencing target may now be necessary for quorum. The next transition would cancel its fencing too late.
        let guard = self.quorum_guard(desk.state);
        if self.fencing.cancel(|target| guard.is_needed(target), &self.health, desk.now.moment) {
            desk.wants.push(Want::FenceOnly(self.fencing.scheduled().clone()));
        }
    }

    /// Drops the requests of a node whose incarnation has ended.
    pub fn node_gone(&mut self, node: NodeId, desk: &mut Desk<'_>) {
        self.requests.retain(|request| request.node != node);
        self.exclude_node(node, true, desk);
    }

    fn exclude_node(&mut self, node: NodeId, is_down: bool, desk: &mut Desk<'_>) {
        // The node may return with a notification in flight, which must not be requested again.
        self.handshake.forget_answer(node);
        let Some(name) = desk.state.name_of(node) else { return };
        if self.transitions.exclude_node(name, is_down) {
            self.stale(AbortReason::Membership, desk);
        }
        self.resume(desk);
    }

    /// A remote node has left, or a guest's parent has stopped. The transition that caused it goes on:
    /// it may start the guest again.
    pub(crate) fn remote_ended(&mut self, node: NodeId, desk: &mut Desk<'_>) {
        let open = self
            .requests
            .iter()
            .filter(|request| request.node == node)
            .map(|request| request.order.id);
        for order in open.collect::<Vec<_>>() {
            self.end_is_void(order, desk);
        }
    }

    /// The fencing of a node is committed.
    pub fn node_ended(&mut self, target: &NodeName, id: Option<NodeId>, desk: &mut Desk<'_>) {
        let is_in_transition =
            self.transitions.fencing_in_flight().any(|(fenced, _)| fenced == target);
        // Record this first, or the next node could be fenced for the same failed stop.
        self.fencing.confirm(target, id, is_in_transition);
        if let Some(id) = id {
            self.node_gone(id, desk);
        }
        let waiting = self
            .transitions
            .fencing_in_flight()
            .find(|(fenced, _)| *fenced == target)
            .map(|(_, action)| action.id);
        match waiting {
            Some(action) => {
                // The scheduler run in progress would fence the node again.
                if id.is_some() {
                    self.scheduling.record_input_change(InputChange::ActualState);
                }
                self.step_current(StepInput::Confirmed(action), desk);
            }
            None => {
                if let Some(id) = id {
                    self.stale(AbortReason::Fenced(id), desk);
                }
            }
        }
    }

    /// Records which nodes are being fenced on request.
    pub(crate) fn set_manual_targets(
        &mut self,
        targets: BTreeSet<NodeName>,
        state: &ClusterState,
        now: Moment,
    ) {
        self.fencing.set_manual_targets(targets, &self.health, state, now);
    }

    /// Aborts the transition after this node has stalled. Members may have lost quorum and stopped their resources, so
    /// nothing is scheduled until each has answered again or is lost.
    pub fn has_overslept(&mut self, desk: &mut Desk<'_>) {
        self.handshake.forget_answers_except(self.me);
        // Their answers alone would not trigger the scheduler.
        self.stale(AbortReason::Membership, desk);
    }
}

/// The requests whose result a transition waits for.
fn open_orders(row: &Instance) -> impl Iterator<Item = Order> {
    let monitors = row.monitors.iter().filter(|it| it.last.is_none()).map(|it| &it.intent);
    row.pending.iter().chain(monitors).map(|it| Order::clone(&it.payload))
}
