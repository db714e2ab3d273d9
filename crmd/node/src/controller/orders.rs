//! Orders: who has what in flight, what an action becomes, and when an order must wait.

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
    /// A member said what it has in flight: asked at the beginning of a term, or because it was alone
    /// for a while and has begun something by itself.
    pub fn synced(&mut self, from: NodeId, term: Term, in_flight: Vec<Order>, desk: &mut Desk<'_>) {
        if term != self.term {
            return;
        }
        // Of what this node has itself it knows without asking, so that its word is always a later one.
        let was_asked = self.sync.answered.insert(from) && from != self.me;
        self.sync.waiting.remove(&from);
        let is_news = in_flight.iter().any(|order| !self.given.contains_key(&order.id));
        self.take_over(from, in_flight);
        self.adopt_intents(from, desk.state);
        if !was_asked && is_news {
            self.stale(AbortReason::Membership, desk);
        }
    }

    /// What a node has in flight from older DCs is ours now.
    pub fn take_over(&mut self, node: NodeId, in_flight: impl IntoIterator<Item = Order>) {
        for order in in_flight {
            let id = order.id;
            let (place, why, taken) = (None, None, true);
            let (sent, answered_by) = (None, None);
            let given = Given { node, place, why, taken, sent, answered_by, order };
            self.given.entry(id).or_insert(given);
        }
    }

    /// The order has arrived at its node.
    pub fn taken(&mut self, order: OrderId) {
        if let Some(given) = self.given.get_mut(&order) {
            given.taken = true;
        }
    }

    /// A node refuses an order: it has seen a newer token. Either there is a newer DC, or a later
    /// plan of ours overtook it on the way; as it is still wanted, it is brought again.
    pub fn refused(&mut self, order: OrderId, newest: Token) {
        if newest.term <= self.term
            && let Some(given) = self.given.get_mut(&order)
        {
            given.taken = false;
        }
    }

    /// The daemon of a node was restarted: what it did not keep of its orders it must hear again. It was the
    /// life before that was to leave. (The next one left for it while a service was on its way there, which
    /// was started once more elsewhere.)
    pub fn node_restarted(&mut self, node: NodeId) {
        let is_over = |given: &Given| given.node == node && given.order.task == OrderTask::Leave;
        self.given.retain(|_, given| !is_over(given));
        for given in self.given.values_mut().filter(|given| given.node == node) {
            given.taken = false;
            given.sent = None;
        }
    }

    /// A node was lost. What it was ordered may be under way there until it is proven off, but it
    /// begins nothing more, and nobody waits for what it says of a notification or of looks that were
    /// to end.
    pub fn node_lost(&mut self, node: NodeId, desk: &mut Desk<'_>) {
        let matters = |given: &Given| match &given.order.task {
            OrderTask::Run(op) => !op.is_notification(),
            OrderTask::Cancel { .. } => false,
            OrderTask::Leave => true,
        };
        self.given.retain(|_, given| given.node != node || matters(given));
        // It may come back in a moment, with a notification under way that would be ordered once more.
        self.sync.answered.remove(&node);
        if let Some(name) = desk.state.name_of(node).cloned() {
            self.lose(&name, false, desk);
        }
        self.spare_who_is_needed_now(desk);
    }

    /// Orders of a node whose life is over will never be answered.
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

    /// This node has stood still for so long that members may have lost their quorum, and stopped what they ran:
    /// nothing is planned until each has answered again, or is lost. No plan of before goes on, be it one in the
    /// making.
    pub fn has_overslept(&mut self, desk: &mut Desk<'_>) {
        self.sync.answered.retain(|node| *node == self.me);
        // What they answer makes no plan by itself.
        self.stale(AbortReason::Membership, desk);
    }

    /// Every member is asked once a term, also one that comes back in the middle of it: orders of
    /// an older DC that it took are part of the plan, and it takes no others.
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
                // With the last one it is done.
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
            // Its node was removed meanwhile: it will never be done.
            return self.give_up(place, desk);
        };
        if let OrderTask::Run(op) = &task {
            if self.is_under_way_elsewhere(op, member.id, desk.state) {
                // What the configuration puts in an order waits before it comes here. This is for
                // what it says nothing of: better late than twice.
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

    /// Orders about the very monitor that this begins, which its node has not taken yet: said once more, they
    /// would end the new one, or put older parameters in its place.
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

    /// Gives an order; for which action, if it is one of a plan of this term.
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
        // A node that leaves answers by leaving, and hears of it until then.
        if order.task != OrderTask::Leave || !taken {
            let (id, place) = (order.id, of.map(|(_, place)| place));
            let (sent, answered_by) = (None, None);
            let given = Given { node, place, why, taken, sent, answered_by, order };
            self.given.insert(id, given);
        }
    }

    /// An action that was handed out cannot be ordered.
    pub(super) fn give_up(&mut self, place: Place, desk: &mut Desk<'_>) {
        self.stale(AbortReason::Membership, desk);
        self.walk_at(place, StepInput::WriteOff, desk);
    }

    /// Whether another node has yet to answer an order about a resource of which there may be one
    /// instance only: whatever the plan says, it must not be started meanwhile.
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

    /// Whom fence devices have to let in before the present plan goes on there, and what the log's word for
    /// it is for.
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
                // It is as much of the present plan as of the one that gave it.
                given.order.token = token;
                let message = Message::Order(Box::new(given.order.clone()));
                desk.todo.push(Effect::Peer { to: given.node, message });
            }
        }
    }

    /// What the log must hold before this operation begins: should the source of a migration be lost
    /// in the middle of it, the target's own history would not say that it may be active there.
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
