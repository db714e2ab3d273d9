//! Action requests go through the Raft log, and are in flight for as long as the table holds them.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_executor::Definition;
use rota_executor::order::{Order, OrderId, OrderTask};
use rota_ids::{NodeId, NodeName, Text, leaf};
use rota_instance::{ActiveLimit, Limits, Op};
use rota_transition::{Action, ResourceOp, Task};

use super::limits::{self, Configured};
use super::{Controller, Desk, Doing, Given, Place, Want};
use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::event::Effect;
use crate::planner::relations::comes_up;
use crate::protocol::entry::{Entry, ExecutorEvent, Member, Request};
use crate::state::{Answer, ClusterState, Ended};
use crate::story::Story;
use crate::table::Key;

#[derive(Default)]
pub(super) struct Dispatcher {
    /// The epochs of the configuration that `configured` was read from.
    epochs: Option<(u64, u64)>,
    configured: BTreeMap<Text, Configured>,
    /// The number of this term's first logged request. Earlier ones were sent as messages.
    first_logged: Option<u64>,
    /// The latest refusal of the admission check, by resource.
    refusals: BTreeMap<Text, Text>,
}

impl Dispatcher {
    pub fn refusals(&self) -> impl Iterator<Item = &Text> {
        self.refusals.values()
    }

    pub fn forget_refusals(&mut self) {
        self.refusals.clear();
    }

    fn configured(&mut self, state: &ClusterState, resource: &str) -> Option<Configured> {
        let header = &state.cib.header;
        let epochs = (header.version.admin_epoch, header.edited.unwrap_or(header.version.epoch));
        if self.epochs.replace(epochs) != Some(epochs) {
            self.configured = limits::read(&state.cib.config);
        }
        self.configured.get(leaf(resource)).copied()
    }
}

impl Controller {
    /// Proposes an action request for the log. Returns false if it has to be sent as a message.
    pub(super) fn dispatch(
        &mut self,
        member: &Member,
        order: &Order,
        place: Option<Place>,
        desk: &mut Desk<'_>,
    ) -> bool {
        let entry = match &order.task {
            _ if desk.state.table().is_none() => return false,
            OrderTask::Leave => return false,
            OrderTask::Cancel { resource, operation, interval } => Entry::Cancelled {
                node: member.name.clone(),
                order: order.id,
                resource: resource.clone(),
                operation: operation.clone(),
                interval: *interval,
            },
            OrderTask::Run(_) => match self.request(member.id, order, place, desk) {
                Some(request) => Entry::Dispatch(Box::new(request)),
                None => {
                    Entry::Rejected { why: "the action names an unknown node or operation".into() }
                }
            },
        };
        self.dispatcher.first_logged.get_or_insert(order.id.number);
        desk.wants.push(Want::Propose(Box::new(entry), Purpose::Dispatch(order.id)));
        true
    }

    fn request(
        &mut self,
        node: NodeId,
        order: &Order,
        place: Option<Place>,
        desk: &Desk<'_>,
    ) -> Option<Request> {
        let state = desk.state;
        let mut request =
            Request::parse(node, order.clone(), |name| Some(state.node_named(name)?.id))?;
        let configured = self.dispatcher.configured(state, &request.key.name);
        if let Op::MigrateTo(_) = request.intent.op {
            let call = order.operation()?;
            let arrival = place.and_then(|place| self.arrival(&call.key.resource, place));
            request.intent.definition = Some(Arc::new(Definition::of(arrival.unwrap_or(call))));
        }
        if let Some(configured) =
            configured.filter(|it| it.is_fence_device || !state.is_witness(node))
        {
            request.limits = self.limits(configured, &request, desk);
        }
        Some(request)
    }

    fn limits(&self, configured: Configured, request: &Request, desk: &Desk<'_>) -> Limits {
        let (state, op) = (desk.state, request.intent.op);
        let Configured { active, promoted, .. } = configured;
        let is_exclusive = op == Op::Promote || op.activates() && active != ActiveLimit::OnePerNode;
        let absent = state
            .roster
            .keys()
            .filter(|node| is_exclusive && !state.view.members.contains_key(node));
        let mut disregarded: Vec<NodeId> = absent.copied().collect();
        if !disregarded.is_empty()
            && configured.requires_fencing
            && rota_policy::fences(&state.cib, desk.now.wall, &self.zone)
        {
            disregarded.clear();
        }
        let is_probed = |node: &NodeId| {
            configured.is_probed_everywhere
                && (is_exclusive || *node == request.key.node)
                && state.table().is_some_and(|table| table.is_present(*node))
                && !state.is_witness(*node)
                && !disregarded.contains(node)
        };
        let probed_on = state.roster.keys().copied().filter(is_probed).collect();
        Limits { active, promoted, probed_on, disregarded }
    }

    /// The `migrate_from` that follows the `migrate_to` at `place`.
    pub(super) fn arrival(&self, resource: &Text, place: Place) -> Option<&ResourceOp> {
        let mut actions = self.executor_of(place.transition)?.graph().actions.iter();
        actions.find_map(|action| match &action.task {
            Task::Resource(op)
                if op.operation == "migrate_from" && op.key.resource == *resource =>
            {
                Some(&**op)
            }
            _ => None,
        })
    }

    pub(super) fn delete_history(
        &mut self,
        resource: &Text,
        action: &Action,
        place: Place,
        desk: &mut Desk<'_>,
    ) {
        let Some(member) = action.node.as_ref().and_then(|name| desk.state.node_named(name)) else {
            return self.give_up(place, desk);
        };
        let entry = Entry::Executor {
            node: member.id,
            event: ExecutorEvent::HistoryDeleted(resource.clone()),
        };
        let purpose = Purpose::Action { transition: place.transition, action: place.action };
        desk.wants.push(Want::Propose(Box::new(entry), purpose));
    }

    /// Whether an action waits for something that ends without the DC.
    pub(super) fn must_defer(
        &self,
        op: &ResourceOp,
        node: &NodeName,
        under_way: &[Doing],
        state: &ClusterState,
    ) -> bool {
        // A new resource may be a deleted one under another name, so a probe would see that action
        // half done.
        let is_orphan_action = |other: &Doing| {
            (other.node == *node || other.operation == "migrate_to")
                && other.operation != "monitor"
                && other.resource != op.leaf()
                && op.class != "stonith"
                && !self.relations.is_configured(&other.resource)
        };
        op.is_probe && under_way.iter().any(is_orphan_action)
            || comes_up(&op.operation) && state.unregistered().next().is_some()
    }

    /// A request is committed, and was admitted or refused.
    pub(crate) fn logged(&mut self, order: OrderId, answer: Option<Answer>, desk: &mut Desk<'_>) {
        let Some(given) = self.given.get_mut(&order) else { return };
        given.taken = true;
        let Some(Answer::Refused(why)) = answer else { return };
        let action = given.order.operation().filter(|op| op.interval == 0 && !op.is_notification());
        if let Some((op, node)) = action.zip(desk.state.name_of(given.node).cloned()) {
            let story = Story::NotAdmitted { key: cib::order_key(&given.order), node, why };
            self.dispatcher.refusals.insert(op.leaf().into(), story.to_string().into());
            desk.todo.push(Effect::Tale(story));
        }
        self.withdraw(order, desk);
    }

    /// Stops waiting for the requests that have left the table without a result.
    pub(crate) fn follow_table(&mut self, desk: &mut Desk<'_>) {
        let Some(table) = desk.state.table() else { return };
        let first_logged = self.dispatcher.first_logged.unwrap_or(u64::MAX);
        let is_gone = |Given { order, node, taken, .. }: &Given| {
            let is_proposed =
                !taken && order.id.term == self.term && order.id.number >= first_logged;
            let row = || table.get(&Key { node: *node, name: order.operation()?.resource.clone() });
            !is_proposed
                && !order.id.is_own()
                && order.task != OrderTask::Leave
                && row().is_none_or(|row| row.intent(order.id.into()).is_none())
        };
        let gone = self.given.values().filter(|given| is_gone(given)).map(|given| given.order.id);
        for order in gone.collect::<Vec<_>>() {
            self.withdraw(order, desk);
        }
    }

    /// A daemon has registered, so deferred actions may begin.
    pub(crate) fn resume(&mut self, desk: &mut Desk<'_>) {
        self.go_on(desk);
    }

    fn withdraw(&mut self, order: OrderId, desk: &mut Desk<'_>) {
        let Some(given) = self.given.remove(&order) else { return };
        self.give_up_what_waited_for(&given, desk);
        let is_monitor = given.order.operation().is_some_and(|op| op.interval > 0);
        let key = cib::order_key(&given.order);
        self.given.insert(order, given);
        if is_monitor {
            self.operation_ended(Some(order), &key, Ended::Cancelled, desk);
        } else {
            self.end_is_void(order, desk);
        }
    }

    /// Takes over the intents that earlier DCs have logged for a node.
    pub(crate) fn adopt_intents(&mut self, node: NodeId, state: &ClusterState) {
        for (_, row) in state.table().into_iter().flat_map(|table| table.rows_on(node)) {
            let monitors = row.monitors.iter().filter(|it| it.last.is_none()).map(|it| &it.intent);
            self.take_over(
                node,
                row.pending.iter().chain(monitors).map(|it| Order::clone(&it.payload)),
            );
        }
    }

    /// A node's daemon was restarted. It finds its intents in the table, and is asked for the rest.
    pub(crate) fn daemon_restarted(&mut self, node: NodeId, state: &ClusterState) {
        if state.table().is_none() {
            return self.node_restarted(node);
        }
        if node != self.me {
            let is_logged = |order: &Order| !order.id.is_own() && order.task != OrderTask::Leave;
            self.given.retain(|_, given| given.node != node || is_logged(&given.order));
            self.sync.answered.remove(&node);
        }
    }

    /// Whether actions are in flight that the activation of the table would interrupt.
    pub(crate) fn has_unlogged_actions(&self, state: &ClusterState) -> bool {
        let mut actions = self.given.values().filter_map(|given| given.order.operation());
        state.table().is_none() && actions.any(|op| op.interval == 0)
    }
}
