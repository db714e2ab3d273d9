//! Ordering between the actions of different transitions, derived from the configuration.
//!
//! Within a graph, the edges order actions. Without these relations, a new transition could start a dependent while an
//! older action is still in flight: for example, promote a second database node before the first has bootstrapped the
//! cluster.

use std::collections::BTreeMap;

use rota_cib::constraint::{Constraint, Order, OrderKind, ResourceSet};
use rota_cib::nvset::NvSet;
use rota_cib::resource::{Bundle, Primitive, Resource};
use rota_cib::{Cib, Config, remote, zone};
use rota_execution::transition::ResourceOp;
use rota_scheduler::RetainedOrdering;
use rota_types::{NodeName, OpKind, Text, WallTime, strip_instance_suffix};

/// A running or intended operation on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeOperation {
    /// The resource, without an instance number.
    pub resource: Text,
    /// The node that runs the operation.
    pub node: NodeName,
    /// The operation: start, stop, promote, post_notify_promote …
    pub operation: Text,
}

impl NodeOperation {
    pub(crate) fn new(op: &ResourceOp, node: &NodeName) -> Self {
        let operation = if op.is_notification() { &op.key.operation } else { &op.operation };
        Self {
            resource: op.primitive_id().into(),
            node: node.clone(),
            operation: operation.clone(),
        }
    }

    pub(crate) fn kind(&self) -> OpKind {
        OpKind::from_name(&self.operation)
    }

    /// The operation that is still in progress. A post-notification counts as the clone operation that it follows.
    fn incomplete_operation(&self) -> OpKind {
        OpKind::from_name(self.operation.strip_prefix("post_notify_").unwrap_or(&self.operation))
    }
}

/// How the members or instances of a top-level resource wait for each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MemberConcurrency {
    /// A single resource or a group, or a clone that wants notifications: one step at a time.
    OneAtATime,
    /// A promotable clone without notifications: no instance starts or is promoted while another changes its role.
    Promotable {
        /// Whether the clone has `ordered` set, so that its instances act one after the other.
        ordered: bool,
    },
    /// A clone whose instances are independent, apart from the limit on their number.
    Independent {
        /// Whether the clone has `ordered` set, so that its instances act one after the other.
        ordered: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct TopLevelResource {
    id: Text,
    concurrency: MemberConcurrency,
    /// Whether the resource is or contains a group, whose members on one node wait for each other.
    is_group: bool,
}

/// One ordering: `then` begins `then_action` only when `first` has ended `first_action`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct OrderRule {
    first: Vec<Text>,
    first_action: OpKind,
    then: Vec<Text>,
    then_action: OpKind,
}

/// The ordering relations of one configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OrderingRelations {
    top_level_resources: BTreeMap<Text, TopLevelResource>,
    rules: Vec<OrderRule>,
    /// For each resource, the indexes of the ordering rules that have it on their `first` side.
    rules_by_first_resource: BTreeMap<Text, Vec<usize>>,
    /// Whether a stop frees capacity for starts on the same node.
    uses_utilization: bool,
    /// The resource that each guest node runs in. A guest's connection has the guest's name.
    guest_parents: BTreeMap<Text, Text>,
}

impl OrderingRelations {
    /// Derives the ordering relations from the CIB's configuration.
    pub fn from_cib(cib: &Cib) -> Self {
        let config = &cib.config;
        let mut relations = Self { uses_utilization: uses_utilization(config), ..Self::default() };
        for top in &config.resources {
            relations.add_top_level_resource(config, top);
        }
        for guest in remote::definitions(config, WallTime(0), &zone::UTC) {
            relations
                .guest_parents
                .extend(guest.kind.parent().map(|it| (guest.name.0.clone(), it.clone())));
        }
        for constraint in &config.constraints {
            if let Constraint::Order(order) = constraint {
                relations.add_order_constraint(config, order);
            }
        }
        for (number, rule) in relations.rules.iter().enumerate() {
            for first in &rule.first {
                relations.rules_by_first_resource.entry(first.clone()).or_default().push(number);
            }
        }
        relations
    }

    /// Adds the orderings of deleted resources.
    pub(super) fn with_retained(mut self, orderings: &[RetainedOrdering]) -> Self {
        for ordering in orderings {
            for first in &ordering.first {
                let rules = self.rules_by_first_resource.entry(first.clone()).or_default();
                rules.push(self.rules.len());
            }
            self.rules.push(OrderRule {
                first: ordering.first.clone(),
                first_action: OpKind::from_name(&ordering.first_action),
                then: ordering.then.clone(),
                then_action: OpKind::from_name(&ordering.then_action),
            });
        }
        self
    }

    /// Whether `candidate` must wait for an operation in flight outside its graph.
    pub fn must_wait(&self, candidate: &NodeOperation, in_flight: &NodeOperation) -> bool {
        if in_flight.kind() == OpKind::Monitor {
            return false;
        }
        if candidate.resource == in_flight.resource && candidate.node == in_flight.node {
            return true;
        }
        if self.waits_for_guest(candidate, in_flight) {
            return true;
        }
        if candidate.kind() == OpKind::Monitor {
            return false;
        }
        self.waits_for_sibling(candidate, in_flight)
            || self.waits_for_order_rule(candidate, in_flight)
            || (self.uses_utilization
                && candidate.node == in_flight.node
                && is_activation(candidate.kind())
                && is_deactivation(in_flight.kind()))
    }

    /// The resources that are activated only after this one.
    pub(crate) fn ordered_after(&self, resource: &str) -> impl Iterator<Item = &Text> {
        let rules = self.rules_by_first_resource.get(resource).into_iter().flatten();
        let rules = rules.filter_map(|&number| self.rules.get(number));
        rules
            .filter(|rule| is_activation(rule.first_action) && is_activation(rule.then_action))
            .flat_map(|rule| &rule.then)
    }

    /// The order constraints between stops and demotions: which resources come first, and which follow.
    pub(crate) fn stop_orderings(&self) -> impl Iterator<Item = (&[Text], &[Text])> {
        let rules = self.rules.iter();
        rules
            .filter(|rule| is_deactivation(rule.first_action) && is_deactivation(rule.then_action))
            .map(|rule| (&rule.first[..], &rule.then[..]))
    }

    /// Whether `candidate` must wait because operations on a guest node's parent resource, on its connection and inside
    /// the guest must not overlap.
    fn waits_for_guest(&self, candidate: &NodeOperation, in_flight: &NodeOperation) -> bool {
        let is_beneath = |lower: &NodeOperation, upper: &NodeOperation| {
            let inside = self.guest_parents.get(&upper.node.0);
            inside.is_some_and(|parent| [parent, &upper.node.0].contains(&&lower.resource))
                || self.guest_parents.get(&upper.resource) == Some(&lower.resource)
        };
        is_beneath(in_flight, candidate)
            || candidate.kind() != OpKind::Monitor && is_beneath(candidate, in_flight)
    }

    fn waits_for_sibling(&self, candidate: &NodeOperation, in_flight: &NodeOperation) -> bool {
        let (Some(own), Some(other)) = (
            self.top_level_resources.get(&candidate.resource),
            self.top_level_resources.get(&in_flight.resource),
        ) else {
            // An orphaned resource is only ever stopped, so it waits only for its own operations.
            return candidate.resource == in_flight.resource;
        };
        if own.id != other.id {
            return false;
        }
        let same = candidate.operation == in_flight.operation;
        let is_sequential = match own.concurrency {
            MemberConcurrency::OneAtATime => true,
            MemberConcurrency::Promotable { ordered } => {
                !is_deactivation(candidate.kind()) || (ordered && same)
            }
            // Starts wait for stops, because instances that are still stopping count towards the clone's limit.
            MemberConcurrency::Independent { ordered } => {
                (is_activation(candidate.kind()) && is_deactivation(in_flight.kind()))
                    || (ordered && same)
            }
        };
        is_sequential || (own.is_group && candidate.node == in_flight.node)
    }

    fn waits_for_order_rule(&self, candidate: &NodeOperation, in_flight: &NodeOperation) -> bool {
        let rules = self.rules_by_first_resource.get(&in_flight.resource).into_iter().flatten();
        rules.filter_map(|&number| self.rules.get(number)).any(|rule| {
            matches_order_action(in_flight.incomplete_operation(), rule.first_action)
                && matches_order_action(candidate.kind(), rule.then_action)
                && rule.then.contains(&candidate.resource)
        })
    }

    fn add_top_level_resource(&mut self, config: &Config, top: &Resource) {
        let (concurrency, is_group) = match top {
            Resource::Primitive(_) => (MemberConcurrency::OneAtATime, false),
            Resource::Group(_) => (MemberConcurrency::OneAtATime, true),
            Resource::Clone(clone) => {
                let is_enabled = |name: &str| config.is_clone_flag_set(clone, name);
                let ordered = is_enabled("ordered");
                let kind = if is_enabled("notify") {
                    MemberConcurrency::OneAtATime
                } else if config.is_promotable(clone) {
                    MemberConcurrency::Promotable { ordered }
                } else {
                    MemberConcurrency::Independent { ordered }
                };
                (kind, top.group().is_some())
            }
            Resource::Bundle(bundle) => {
                // Bundle parts are independent: a container stop fences its guest and must not wait for other replicas.
                for part in bundle_parts(bundle) {
                    let family = TopLevelResource {
                        id: part.clone(),
                        concurrency: MemberConcurrency::OneAtATime,
                        is_group: false,
                    };
                    self.top_level_resources.insert(part, family);
                }
                (MemberConcurrency::OneAtATime, false)
            }
        };
        for member in top.primitives() {
            let family = TopLevelResource { id: top.id().clone(), concurrency, is_group };
            self.top_level_resources.insert(member.id.clone(), family);
        }
    }

    fn add_order_constraint(&mut self, config: &Config, order: &Order) {
        let is_serialized = order.kind == Some(OrderKind::Serialize);
        let symmetrical = order.symmetrical.unwrap_or(!is_serialized);
        if let (Some(first), Some(then)) = (&order.first, &order.then) {
            let first_action =
                order.first_action.as_deref().map_or(OpKind::Start, OpKind::from_name);
            let then_action = order.then_action.as_deref().map_or(first_action, OpKind::from_name);
            let rule = OrderRule {
                first: members_of(config, first),
                first_action,
                then: members_of(config, then),
                then_action,
            };
            self.add_rule(rule, symmetrical, is_serialized);
        }
        let mut before: Option<(Vec<Text>, OpKind)> = None;
        for set in &order.sets {
            let action = set.action.as_deref().map_or(OpKind::Start, OpKind::from_name);
            let all = self.add_resource_set(config, set, action, symmetrical, is_serialized);
            if let Some((first, first_action)) = before.replace((all.clone(), action)) {
                let rule = OrderRule { first, first_action, then: all, then_action: action };
                self.add_rule(rule, symmetrical, is_serialized);
            }
        }
    }

    /// Adds the ordering within a set, and returns the set's members.
    fn add_resource_set(
        &mut self,
        config: &Config,
        set: &ResourceSet,
        action: OpKind,
        symmetrical: bool,
        is_serialized: bool,
    ) -> Vec<Text> {
        let parts: Vec<Vec<Text>> = set.resources.iter().map(|id| members_of(config, id)).collect();
        if set.sequential.unwrap_or(true) {
            for two in parts.windows(2) {
                let rule = OrderRule {
                    first: two[0].clone(),
                    first_action: action,
                    then: two[1].clone(),
                    then_action: action,
                };
                self.add_rule(rule, symmetrical, is_serialized);
            }
        }
        parts.concat()
    }

    fn add_rule(&mut self, rule: OrderRule, symmetrical: bool, is_serialized: bool) {
        if is_serialized {
            self.rules.push(OrderRule {
                first: rule.then.clone(),
                first_action: rule.then_action,
                then: rule.first.clone(),
                then_action: rule.first_action,
            });
        }
        if let (true, Some(undo_first), Some(undo_then)) =
            (symmetrical, rule.first_action.inverse(), rule.then_action.inverse())
        {
            self.rules.push(OrderRule {
                first: rule.then.clone(),
                first_action: undo_then,
                then: rule.first.clone(),
                then_action: undo_first,
            });
        }
        self.rules.push(rule);
    }
}

/// Whether an operation matches an ordering's action. A migration is both a start and a stop.
fn matches_order_action(operation: OpKind, action: OpKind) -> bool {
    operation == action && action != OpKind::Other
        || (operation.is_migration() && matches!(action, OpKind::Start | OpKind::Stop))
}

pub(crate) fn is_activation(operation: OpKind) -> bool {
    matches!(operation, OpKind::Start | OpKind::Promote | OpKind::MigrateTo | OpKind::MigrateFrom)
}

fn is_deactivation(operation: OpKind) -> bool {
    matches!(operation, OpKind::Stop | OpKind::Demote | OpKind::MigrateTo | OpKind::MigrateFrom)
}

fn uses_utilization(config: &Config) -> bool {
    let named = |set: &NvSet| set.get("placement-strategy").is_some_and(|word| word != "default");
    config.properties.iter().any(named)
}

/// Expands the ID of a resource, group, clone, tag or template to the resources that have an operation history.
fn members_of(config: &Config, id: &str) -> Vec<Text> {
    if let Some(tag) = config.tags.iter().find(|tag| tag.id == id) {
        return tag.references.iter().flat_map(|id| members_of_resource(config, id)).collect();
    }
    members_of_resource(config, id)
}

fn members_of_resource(config: &Config, id: &str) -> Vec<Text> {
    let mut members = Vec::new();
    for top in &config.resources {
        let is_whole = top.id() == id || top.group().is_some_and(|group| group.id == id);
        let is_selected = |primitive: &&Primitive| {
            is_whole
                || strip_instance_suffix(id) == primitive.id
                || primitive.template.as_deref() == Some(id)
        };
        members.extend(
            top.primitives().iter().filter(is_selected).map(|primitive| primitive.id.clone()),
        );
        if let Resource::Bundle(bundle) = top {
            members.extend(bundle_parts(bundle).filter(|_| is_whole));
        }
    }
    members
}

/// The resource IDs of a bundle's containers and virtual IPs.
fn bundle_parts(bundle: &Bundle) -> impl Iterator<Item = Text> {
    remote::container_ids(bundle).chain(remote::ip_resource_ids(bundle))
}
