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
use rota_ids::{NodeName, OpKind, Text, WallTime, leaf};
use rota_transition::ResourceOp;

/// A running or intended operation on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Doing {
    /// The resource, without an instance number.
    pub resource: Text,
    /// The node.
    pub node: NodeName,
    /// The operation: start, stop, promote, post_notify_promote …
    pub operation: Text,
}

impl Doing {
    pub(crate) fn of(op: &ResourceOp, node: &NodeName) -> Self {
        let operation = if op.is_notification() { &op.key.operation } else { &op.operation };
        Self { resource: op.leaf().into(), node: node.clone(), operation: operation.clone() }
    }

    pub(crate) fn kind(&self) -> OpKind {
        OpKind::from_name(&self.operation)
    }

    /// The operation that is still incomplete. That of a clone lasts until its post-notifications have ended.
    fn step(&self) -> OpKind {
        OpKind::from_name(self.operation.strip_prefix("post_notify_").unwrap_or(&self.operation))
    }
}

/// How the members of a family wait for each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// A single resource or a group, or a clone that wants notifications: one step at a time.
    OneAtATime,
    /// A promotable clone without notifications: no instance starts or is promoted while another changes its role.
    Promotable {
        /// One instance after the other.
        ordered: bool,
    },
    /// A clone whose instances are independent, apart from the limit on their number.
    Loose {
        /// One instance after the other.
        ordered: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Family {
    top: Text,
    kind: Kind,
    /// Whether its members on one node wait for each other (a group).
    together: bool,
}

/// One ordering: `then` begins `then_action` only when `first` has ended `first_action`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Rule {
    first: Vec<Text>,
    first_action: OpKind,
    then: Vec<Text>,
    then_action: OpKind,
}

/// The ordering relations of one configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Relations {
    families: BTreeMap<Text, Family>,
    rules: Vec<Rule>,
    /// For each resource the rules in which it is first.
    firsts: BTreeMap<Text, Vec<usize>>,
    /// Whether a stop frees capacity for starts on the same node.
    capacity: bool,
    /// The resource that each guest node runs in. A guest's connection has the guest's name.
    parents: BTreeMap<Text, Text>,
}

impl Relations {
    /// The relations of a configuration.
    pub fn of(cib: &Cib) -> Self {
        let config = &cib.config;
        let mut relations = Self { capacity: counts_capacity(config), ..Self::default() };
        for top in &config.resources {
            relations.add_family(config, top);
        }
        for guest in remote::definitions(config, WallTime(0), &zone::UTC) {
            relations
                .parents
                .extend(guest.kind.parent().map(|it| (guest.name.0.clone(), it.clone())));
        }
        for constraint in &config.constraints {
            if let Constraint::Order(order) = constraint {
                relations.add_order(config, order);
            }
        }
        for (number, rule) in relations.rules.iter().enumerate() {
            for first in &rule.first {
                relations.firsts.entry(first.clone()).or_default().push(number);
            }
        }
        relations
    }

    /// Whether `wanted` must wait for an operation in flight outside its graph.
    pub fn must_wait(&self, wanted: &Doing, under_way: &Doing) -> bool {
        if under_way.kind() == OpKind::Monitor {
            return false;
        }
        if wanted.resource == under_way.resource && wanted.node == under_way.node {
            return true;
        }
        if self.is_held_by_guest(wanted, under_way) {
            return true;
        }
        if wanted.kind() == OpKind::Monitor {
            return false;
        }
        self.is_held_by_family(wanted, under_way)
            || self.is_held_by_rule(wanted, under_way)
            || (self.capacity
                && wanted.node == under_way.node
                && comes_up(wanted.kind())
                && goes_away(under_way.kind()))
    }

    /// Whether a primitive is in the configuration.
    pub(crate) fn is_configured(&self, resource: &str) -> bool {
        self.families.contains_key(resource) || self.parents.contains_key(resource)
    }

    /// The resources that are activated only after this one.
    pub(crate) fn behind(&self, resource: &str) -> impl Iterator<Item = &Text> {
        let rules = self.firsts.get(resource).into_iter().flatten();
        let rules = rules.filter_map(|&number| self.rules.get(number));
        rules
            .filter(|rule| comes_up(rule.first_action) && comes_up(rule.then_action))
            .flat_map(|rule| &rule.then)
    }

    /// A guest's parent, its connection and the actions inside it take turns.
    fn is_held_by_guest(&self, wanted: &Doing, under_way: &Doing) -> bool {
        let is_beneath = |lower: &Doing, upper: &Doing| {
            let inside = self.parents.get(&upper.node.0);
            inside.is_some_and(|parent| [parent, &upper.node.0].contains(&&lower.resource))
                || self.parents.get(&upper.resource) == Some(&lower.resource)
        };
        is_beneath(under_way, wanted)
            || wanted.kind() != OpKind::Monitor && is_beneath(wanted, under_way)
    }

    fn is_held_by_family(&self, wanted: &Doing, under_way: &Doing) -> bool {
        let (Some(own), Some(other)) =
            (self.families.get(&wanted.resource), self.families.get(&under_way.resource))
        else {
            // An orphan, which is only ever stopped.
            return wanted.resource == under_way.resource;
        };
        if own.top != other.top {
            return false;
        }
        let same = wanted.operation == under_way.operation;
        let in_turn = match own.kind {
            Kind::OneAtATime => true,
            Kind::Promotable { ordered } => !goes_away(wanted.kind()) || (ordered && same),
            // Instances that are still stopping count towards the limit.
            Kind::Loose { ordered } => {
                (comes_up(wanted.kind()) && goes_away(under_way.kind())) || (ordered && same)
            }
        };
        in_turn || (own.together && wanted.node == under_way.node)
    }

    fn is_held_by_rule(&self, wanted: &Doing, under_way: &Doing) -> bool {
        let rules = self.firsts.get(&under_way.resource).into_iter().flatten();
        rules.filter_map(|&number| self.rules.get(number)).any(|rule| {
            is(under_way.step(), rule.first_action)
                && is(wanted.kind(), rule.then_action)
                && rule.then.contains(&wanted.resource)
        })
    }

    fn add_family(&mut self, config: &Config, top: &Resource) {
        let (kind, together) = match top {
            Resource::Primitive(_) => (Kind::OneAtATime, false),
            Resource::Group(_) => (Kind::OneAtATime, true),
            Resource::Clone(clone) => {
                let says = |name: &str| config.clone_says(clone, name);
                let ordered = says("ordered");
                let kind = if says("notify") {
                    Kind::OneAtATime
                } else if config.is_promotable(clone) {
                    Kind::Promotable { ordered }
                } else {
                    Kind::Loose { ordered }
                };
                (kind, top.group().is_some())
            }
            Resource::Bundle(bundle) => {
                // A container has to be stopped, as its guest's fencing, whatever the other replicas do.
                for part in parts(bundle) {
                    let family =
                        Family { top: part.clone(), kind: Kind::OneAtATime, together: false };
                    self.families.insert(part, family);
                }
                (Kind::OneAtATime, false)
            }
        };
        for member in top.primitives() {
            let family = Family { top: top.id().clone(), kind, together };
            self.families.insert(member.id.clone(), family);
        }
    }

    fn add_order(&mut self, config: &Config, order: &Order) {
        let both_ways = order.kind == Some(OrderKind::Serialize);
        let symmetrical = order.symmetrical.unwrap_or(!both_ways);
        if let (Some(first), Some(then)) = (&order.first, &order.then) {
            let first_action =
                order.first_action.as_deref().map_or(OpKind::Start, OpKind::from_name);
            let then_action = order.then_action.as_deref().map_or(first_action, OpKind::from_name);
            let rule = Rule {
                first: members_of(config, first),
                first_action,
                then: members_of(config, then),
                then_action,
            };
            self.add_rule(rule, symmetrical, both_ways);
        }
        let mut before: Option<(Vec<Text>, OpKind)> = None;
        for set in &order.sets {
            let action = set.action.as_deref().map_or(OpKind::Start, OpKind::from_name);
            let all = self.add_set(config, set, action, symmetrical, both_ways);
            if let Some((first, first_action)) = before.replace((all.clone(), action)) {
                let rule = Rule { first, first_action, then: all, then_action: action };
                self.add_rule(rule, symmetrical, both_ways);
            }
        }
    }

    /// Adds the ordering within a set, and returns the set's members.
    fn add_set(
        &mut self,
        config: &Config,
        set: &ResourceSet,
        action: OpKind,
        symmetrical: bool,
        both_ways: bool,
    ) -> Vec<Text> {
        let parts: Vec<Vec<Text>> = set.resources.iter().map(|id| members_of(config, id)).collect();
        if set.sequential.unwrap_or(true) {
            for two in parts.windows(2) {
                let rule = Rule {
                    first: two[0].clone(),
                    first_action: action,
                    then: two[1].clone(),
                    then_action: action,
                };
                self.add_rule(rule, symmetrical, both_ways);
            }
        }
        parts.concat()
    }

    fn add_rule(&mut self, rule: Rule, symmetrical: bool, both_ways: bool) {
        if both_ways {
            self.rules.push(Rule {
                first: rule.then.clone(),
                first_action: rule.then_action,
                then: rule.first.clone(),
                then_action: rule.first_action,
            });
        }
        if let (true, Some(undo_first), Some(undo_then)) =
            (symmetrical, rule.first_action.inverse(), rule.then_action.inverse())
        {
            self.rules.push(Rule {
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
fn is(operation: OpKind, action: OpKind) -> bool {
    operation == action && action != OpKind::Other
        || (operation.is_migration() && matches!(action, OpKind::Start | OpKind::Stop))
}

pub(crate) fn comes_up(operation: OpKind) -> bool {
    matches!(operation, OpKind::Start | OpKind::Promote | OpKind::MigrateTo | OpKind::MigrateFrom)
}

fn goes_away(operation: OpKind) -> bool {
    matches!(operation, OpKind::Stop | OpKind::Demote | OpKind::MigrateTo | OpKind::MigrateFrom)
}

fn counts_capacity(config: &Config) -> bool {
    let named = |set: &NvSet| set.get("placement-strategy").is_some_and(|word| word != "default");
    config.properties.iter().any(named)
}

/// The resources with a history that an id stands for: of a group, a clone, a tag, a template.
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
        let is_meant = |one: &&Primitive| {
            is_whole || leaf(id) == one.id || one.template.as_deref() == Some(id)
        };
        members.extend(top.primitives().iter().filter(is_meant).map(|one| one.id.clone()));
        if let Resource::Bundle(bundle) = top {
            members.extend(parts(bundle).filter(|_| is_whole));
        }
    }
    members
}

/// The containers and addresses of a bundle.
fn parts(bundle: &Bundle) -> impl Iterator<Item = Text> {
    remote::containers(bundle).chain(remote::addresses(bundle))
}
