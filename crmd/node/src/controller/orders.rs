//! Action requests: issuing, tracking and resending them.

use std::collections::BTreeSet;

use rota_ids::{NodeId, NodeName, Term};
use rota_transition::executor::Input as StepInput;
use rota_transition::{AbortReason, Action, FenceAction, OpKey, ResourceOp, Task};

use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::event::Effect;
use crate::limits::{RESEND_ORDER, RESEND_SYNC};
use crate::protocol::entry::{Entry, Member};
use crate::protocol::message::Message;
use crate::protocol::remote::RemoteEvent;
use crate::state::ClusterState;
use crate::story::Story;
use rota_executor::order::{Order, OrderId, OrderTask, Token};

use super::{Controller, Desk, Given, Place, Want};

impl Controller {
    /// Takes a member's in-flight actions. It reports them when asked in a new term, or after acting without quorum.
    pub fn synced(&mut self, from: NodeId, term: Term, in_flight: Vec<Order>, desk: &mut Desk<'_>) {
        if term != self.term {
            return;
        }
        // The DC never asks itself, so its own report is always unsolicited.
        let was_asked = self.sync.answered.insert(from) && from != self.me;
        self.sync.waiting.remove(&from);
        let is_news = in_flight.iter().any(|order| !self.given.contains_key(&order.id));
        self.take_over(from, in_flight);
        self.adopt_intents(from, desk.state);
        if !was_asked && is_news {
            self.stale(AbortReason::Membership, desk);
        }
    }

    /// Adopts a node's in-flight requests from earlier DCs.
    pub fn take_over(&mut self, node: NodeId, in_flight: impl IntoIterator<Item = Order>) {
        for order in in_flight {
            let id = order.id;
            let (place, why, taken) = (None, None, true);
            let (sent, answered_by) = (None, None);
            let given = Given { node, place, why, taken, sent, answered_by, order };
            self.given.entry(id).or_insert(given);
        }
    }

    /// The node has acknowledged the request.
    pub fn taken(&mut self, order: OrderId) {
        if let Some(given) = self.given.get_mut(&order) {
            given.taken = true;
        }
    }

    /// A node has refused a request because it has seen a newer token. The request is resent if that token is from a
    /// later transition of this DC, rather than from a newer DC.
    pub fn refused(&mut self, order: OrderId, newest: Token) {
        if newest.term <= self.term
            && let Some(given) = self.given.get_mut(&order)
        {
            given.taken = false;
        }
    }

    /// Resends the requests of a node whose daemon has restarted. A shutdown request is dropped: it was for the
    /// previous incarnation, and the new one might obey it while a resource is starting there.
    pub fn node_restarted(&mut self, node: NodeId) {
        let is_over = |given: &Given| given.node == node && given.order.task == OrderTask::Leave;
        self.given.retain(|_, given| !is_over(given));
        for given in self.given.values_mut().filter(|given| given.node == node) {
            given.taken = false;
            given.sent = None;
        }
    }

    /// Handles a lost node. Its actions may be in flight until it is fenced, but it starts no more. Its notifications
    /// and monitor cancellations are no longer awaited.
    pub fn node_lost(&mut self, node: NodeId, desk: &mut Desk<'_>) {
        let matters = |given: &Given| match &given.order.task {
            OrderTask::Run(op) => !op.is_notification(),
            OrderTask::Cancel { .. } => false,
            OrderTask::Leave => true,
        };
        self.given.retain(|_, given| given.node != node || matters(given));
        // It may return with a notification in flight, which must not be requested again.
        self.sync.answered.remove(&node);
        if let Some(name) = desk.state.name_of(node).cloned() {
            self.lose(&name, false, desk);
        }
        self.spare_who_is_needed_now(desk);
    }

    /// Drops the requests of a node whose incarnation has ended.
    pub fn node_gone(&mut self, node: NodeId, desk: &mut Desk<'_>) {
        self.given.retain(|_, given| given.node != node);
        self.sync.answered.remove(&node);
        if let Some(name) = desk.state.name_of(node).cloned() {
            self.gone_in.insert(name.clone(), self.transition);
            self.lose(&name, true, desk);
        }
    }

    /// A remote node has left, or a guest's parent has stopped. The transition that caused it goes on:
    /// it may start the guest again.
    pub(crate) fn remote_ended(&mut self, node: NodeId, desk: &mut Desk<'_>) {
        let open =
            self.given.values().filter(|given| given.node == node).map(|given| given.order.id);
        for order in open.collect::<Vec<_>>() {
            self.end_is_void(order, desk);
        }
    }

    /// Aborts the transition after this node has stalled. Members may have lost quorum and stopped their resources, so
    /// nothing is scheduled until each has answered again or is lost.
    pub fn has_overslept(&mut self, desk: &mut Desk<'_>) {
        self.sync.answered.retain(|node| *node == self.me);
        // Their answers alone would not trigger the scheduler.
        self.stale(AbortReason::Membership, desk);
    }

    /// Asks each member for its in-flight actions once per term, including members that return during the term. A
    /// member that has answered accepts no more requests from earlier DCs.
    pub(super) fn have_all_answered(&mut self, desk: &mut Desk<'_>) -> bool {
        let (now, state) = (desk.now, desk.state);
        let members = state.view.members.keys().copied();
        let sync = &mut self.sync;
        let waiting: BTreeSet<NodeId> =
            members.filter(|node| *node != self.me && !sync.answered.contains(node)).collect();
        if waiting.is_empty() {
            sync.waiting = waiting;
            if !std::mem::replace(&mut sync.in_charge, true) {
                desk.todo.push(Effect::Tale(Story::InCharge { term: self.term }));
            }
            return true;
        }
        let is_new = !waiting.is_subset(&sync.waiting);
        sync.waiting = waiting;
        if is_new || sync.sent.is_none_or(|sent| now.moment.since(sent) >= RESEND_SYNC) {
            sync.sent = Some(now.moment);
            let token = Token { term: self.term, view: state.view.id, transition: 0 };
            for &to in &sync.waiting {
                desk.todo.push(Effect::Peer { to, message: Message::Sync { token } });
            }
        }
        false
    }

    pub(super) fn perform(&mut self, action: &Action, place: Place, desk: &mut Desk<'_>) {
        let Place { transition, action: id } = place;
        let order = match &action.task {
            Task::Pseudo { .. } => return,
            Task::Resource(op) => match self.migrating(op, action, place, desk.state) {
                Some(entry) => {
                    let purpose = Purpose::Before { transition, action: id };
                    desk.wants.push(Want::Propose(Box::new(entry), purpose));
                    return;
                }
                None => OrderTask::Run(op.clone()),
            },
            Task::Cancel { resource, operation, interval } => OrderTask::Cancel {
                resource: resource.clone(),
                operation: operation.clone(),
                interval: *interval,
            },
            Task::Shutdown => match remote_shutdown(action, desk.state) {
                Some(entry) => {
                    let purpose = Purpose::Action { transition, action: id };
                    return desk.wants.push(Want::Propose(Box::new(entry), purpose));
                }
                None => OrderTask::Leave,
            },
            // See [`Self::to_be_let_in`].
            Task::Fence { action: FenceAction::On, .. } => return,
            Task::Fence { target, action, delay_s, .. } => {
                let (target, action) = (target.clone(), *action);
                self.fencing.insert(target.clone());
                self.spare_others_for(&target, desk);
                desk.wants.push(Want::Fence { target, action, delay_s: *delay_s });
                return;
            }
            Task::DeleteHistory { resource, .. } | Task::LiftShutdownLock { resource }
                if desk.state.instances.is_some() =>
            {
                return self.delete_history(resource, action, place, desk);
            }
            Task::ClearFailures { .. }
            | Task::DeleteHistory { .. }
            | Task::Maintenance { .. }
            | Task::LiftShutdownLock { .. } => {
                let purpose = Purpose::Action { transition, action: id };
                let node = action.node.as_ref().and_then(|name| desk.state.node_named(name));
                let node = node.map(|member| member.id);
                let mut changes = cib::changes_of_task(&action.task, node, &desk.state.cib);
                // The last change completes the action.
                let last = changes.pop().map(|change| (change, purpose));
                let before = changes.into_iter().map(|change| (change, Purpose::Plain));
                for (change, purpose) in before.chain(last) {
                    desk.wants.push(Want::Propose(Box::new(Entry::Change(change)), purpose));
                }
                return;
            }
        };
        self.give(order, action, place, desk);
    }

    pub(super) fn give(
        &mut self,
        task: OrderTask,
        action: &Action,
        place: Place,
        desk: &mut Desk<'_>,
    ) {
        let state = desk.state;
        let Some(member) = action.performer().and_then(|name| state.node_named(name)) else {
            // The node has been removed.
            return self.give_up(place, desk);
        };
        if let OrderTask::Run(op) = &task {
            if self.is_under_way_elsewhere(op, member.id, desk.state) {
                // A safeguard against a double start, for cases that ordering constraints do not cover.
                return self.give_up(place, desk);
            }
            self.throttle.ordered(&op.key, &member.name, desk.now.moment);
        }
        // Logged requests arrive in order.
        let overtaken = if state.instances.is_some() {
            Vec::new()
        } else {
            self.orders_overtaken_by(&task, member.id)
        };
        self.hand_over(member, task, Some((action, place)), desk);
        overtaken.into_iter().for_each(|order| self.end_is_void(order, desk));
    }

    /// Unacknowledged requests for the monitor that this task starts. If resent, they would cancel the new monitor or
    /// restore old parameters.
    fn orders_overtaken_by(&self, task: &OrderTask, node: NodeId) -> Vec<OrderId> {
        let OrderTask::Run(op) = task else { return Vec::new() };
        if op.interval == 0 {
            return Vec::new();
        }
        let OpKey { resource, operation, interval } = op.key.clone();
        let cancel = OrderTask::Cancel { resource, operation, interval };
        let open = self.given.values().filter(|given| given.node == node && !given.taken);
        let is_it = |task: &OrderTask| {
            *task == cancel || matches!(task, OrderTask::Run(older) if older.key == op.key)
        };
        open.filter(|given| is_it(&given.order.task)).map(|given| given.order.id).collect()
    }

    /// Issues a request. `of` is its action, if it belongs to a transition of this term.
    pub(super) fn hand_over(
        &mut self,
        member: &Member,
        task: OrderTask,
        of: Option<(&Action, Place)>,
        desk: &mut Desk<'_>,
    ) {
        self.next_order += 1;
        let order = Order {
            id: OrderId { term: self.term, number: self.next_order },
            token: self.token(desk.state),
            task,
            afterwards: of.and_then(|(action, place)| self.afterwards(action, place)),
        };
        let of_present = of.filter(|(_, place)| place.transition == self.transition);
        let why = of_present.and_then(|(action, _)| self.reasons.of(action)).cloned();
        desk.todo.push(Effect::Tale(Story::Ordered {
            node: member.name.clone(),
            key: cib::order_key(&order),
            why: why.clone(),
        }));
        let is_logged = self.dispatch(member, &order, of.map(|(_, place)| place), desk);
        let (node, taken) = (member.id, member.id == self.me && !is_logged);
        if taken {
            desk.wants.push(Want::OrderHere(Box::new(order.clone())));
        }
        // A shutdown request is resent until the node leaves.
        if order.task != OrderTask::Leave || !taken {
            let (id, place) = (order.id, of.map(|(_, place)| place));
            let (sent, answered_by) = (None, None);
            let given = Given { node, place, why, taken, sent, answered_by, order };
            self.given.insert(id, given);
        }
    }

    /// Abandons an action that cannot be requested, and aborts the transition.
    pub(super) fn give_up(&mut self, place: Place, desk: &mut Desk<'_>) {
        self.stale(AbortReason::Membership, desk);
        self.walk_at(place, StepInput::WriteOff, desk);
    }

    /// Whether this starts a unique resource while another node has an outstanding request for it.
    fn is_under_way_elsewhere(&self, op: &ResourceOp, node: NodeId, state: &ClusterState) -> bool {
        let is_about_it = |given: &Given| {
            given.node != node
                && matches!(&given.order.task, OrderTask::Run(other)
                    if other.key.resource == op.key.resource && other.operation != "monitor")
        };
        op.operation == "start"
            && self.given.values().any(is_about_it)
            && cib::is_unique(&state.cib, &op.key.resource)
    }

    /// The nodes that the current transition needs unfenced, each with the purpose of the entry that records it.
    pub fn to_be_let_in(&self) -> Vec<(NodeName, Purpose)> {
        let transition = self.transition;
        let in_flight = self.executor.iter().flat_map(rota_transition::Executor::fencing_in_flight);
        let wanted = in_flight.filter_map(|action| match &action.task {
            Task::Fence { target, action: FenceAction::On, .. } => {
                Some((target.clone(), Purpose::Action { transition, action: action.id }))
            }
            _ => None,
        });
        wanted.collect()
    }

    pub(super) fn repeat_orders(&mut self, desk: &mut Desk<'_>) {
        let (now, token) = (desk.now, self.token(desk.state));
        for given in self.given.values_mut() {
            let is_due = given.sent.is_none_or(|at| now.moment.since(at) >= RESEND_ORDER);
            let is_sent = desk.state.instances.is_none() || given.order.task == OrderTask::Leave;
            if !given.taken && is_due && is_sent {
                given.sent = Some(now.moment);
                // The current transition relies on the request too.
                given.order.token = token;
                let message = Message::Order(Box::new(given.order.clone()));
                desk.todo.push(Effect::Peer { to: given.node, message });
            }
        }
    }

    /// The entry to commit before a migration begins. If the source is lost midway, the target's own history would not
    /// show that the resource may be active there.
    fn migrating(
        &self,
        op: &ResourceOp,
        action: &Action,
        place: Place,
        state: &ClusterState,
    ) -> Option<Entry> {
        let target = op
            .migrate_target
            .clone()
            .filter(|_| op.operation == "migrate_to" && state.instances.is_none())?;
        let (resource, source) = (op.key.resource.clone(), action.node.clone()?);
        let arrival = self
            .arrival(&resource, place)
            .filter(|_| state.level() >= crate::protocol::level::SENT_AS);
        let arrival = arrival.cloned().map(Box::new);
        Some(Entry::Migrating { resource, source, target, arrival })
    }
}

/// A remote node is shut down by a log entry, which its gateway passes on.
fn remote_shutdown(action: &Action, state: &ClusterState) -> Option<Entry> {
    let node = state.remote_named(action.node.as_ref()?)?.node.id;
    let left =
        state.incarnation_of(node).map(|incarnation| RemoteEvent::Left { node, incarnation });
    Some(Entry::Remote(left.into_iter().collect()))
}
