//! Action requests go through the Raft log, and are in flight for as long as the table holds them.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::remote::Kind;
use rota_executor::order::{Order, OrderId, OrderTask};
use rota_executor::{Definition, Instance};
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
use crate::state::{Answer, ClusterState, Ended, FIRST_REMOTE, Remote};
use crate::story::Story;
use crate::table::{Key, Table};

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
        let configured = match order.operation()?.is_connection() {
            true => Some(Configured::CONNECTION),
            false => self.dispatcher.configured(state, &request.key.name),
        };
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
        let absent =
            state.roster.keys().copied().filter(|node| !state.view.members.contains_key(node));
        // A remote node whose fencing is withheld is probably still running its resources.
        let is_absent = |it: &&Remote| {
            !state.is_online(it.node.id) && (it.is_given_up() || !state.is_lost(it.node.id))
        };
        let remotes = state.remotes().take_while(|_| is_exclusive).filter(is_absent);
        let remotes = remotes
            .map(|it| it.node.id)
            .filter(|it| state.table().is_some_and(|table| table.has_host(*it)));
        let mut disregarded: Vec<NodeId> = absent.filter(|_| is_exclusive).chain(remotes).collect();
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
        let members = state.roster.keys().copied().filter(is_probed);
        let remotes = probed_remotes(request.key.node, is_exclusive, state).into_iter();
        let probed_on = members.chain(remotes.filter(is_probed)).collect();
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
            || comes_up(&op.operation)
                && (state.unregistered().next().is_some()
                    || waits_for_guest_stop(op, under_way, state))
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

    /// Stops waiting for the requests that have left the table without a result. Of the remote
    /// nodes, only those whose rows have `changed` can have any.
    pub(crate) fn follow_table(&mut self, changed: &[NodeId], desk: &mut Desk<'_>) {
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
        let is_affected = |it: &&Given| it.node < FIRST_REMOTE || changed.contains(&it.node);
        let gone = self
            .given
            .values()
            .filter(is_affected)
            .filter(|given| is_gone(given))
            .map(|given| given.order.id);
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

/// The requests whose result a transition waits for.
fn open_orders(row: &Instance) -> impl Iterator<Item = Order> {
    let monitors = row.monitors.iter().filter(|it| it.last.is_none()).map(|it| &it.intent);
    row.pending.iter().chain(monitors).map(|it| Order::clone(&it.payload))
}

/// The remote hosts that the scheduler probes: all of them, or only the target of the action. A guest
/// is not probed before its first start.
fn probed_remotes(target: NodeId, all: bool, state: &ClusterState) -> Vec<NodeId> {
    const SWITCH: &str = "resource-discovery-enabled";
    let hosts: Vec<&Remote> = match all {
        true => state.remotes().collect(),
        false => state.remote(target).into_iter().collect(),
    };
    let is_probed = |it: &&Remote| {
        it.kind == Kind::Host && cib::attribute_of(&state.cib, it.node.id, SWITCH).is_none()
    };
    hosts.into_iter().filter(is_probed).map(|it| it.node.id).collect()
}

/// Whether the resource may be active in a guest whose parent is being stopped, which will end it.
fn waits_for_guest_stop(op: &ResourceOp, under_way: &[Doing], state: &ClusterState) -> bool {
    let stops = under_way.iter().filter(|it| it.operation == "stop");
    stops.filter_map(|it| state.guest_in(&it.resource)).any(|node| {
        let key = Key { node, name: op.resource.clone() };
        state.table().and_then(|table| table.get(&key)).is_some_and(Instance::may_be_active)
    })
}
