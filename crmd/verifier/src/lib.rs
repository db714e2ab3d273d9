//! Checks a transition against the CIB, independently of the scheduler's code.
//!
//! The verifier is deliberately simple: it has its own history reader and checks only what must never happen. It runs
//! in tests, in the simulator, and before a graph is executed.

mod constraints;
mod cycles;
mod meta;
mod promoted_max;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_cib::status::{NodeState, OperationRecord, normalize_degraded_rc};
use rota_cib::{Cib, Text};
use rota_execution::transition::{ActionId, FenceAction, Graph, ResourceOp, Task};
use rota_types::OpKind;

/// A violation found in a transition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// An action's ID differs from its index in the graph, or one of its inputs does not exist.
    Malformed(ActionId),
    /// The graph has a cycle.
    Circle(ActionId),
    /// An operation on an offline member.
    NotOnline {
        /// The operation.
        action: ActionId,
        /// The node.
        node: Text,
    },
    /// A start on a node that the same transition fences.
    StartOnFenced {
        /// The start action that is scheduled on the fenced node.
        action: ActionId,
        /// The node.
        node: Text,
    },
    /// A start of a resource that may be active on another node, without a preceding stop, probe or fencing there.
    MayBeActive {
        /// The start action that could make the resource active twice.
        action: ActionId,
        /// The resource.
        resource: Text,
        /// The node on which the resource may still be active.
        node: Text,
    },
    /// A promotion that exceeds `promoted-max`, because no demote, stop, probe or fencing precedes it.
    MayBePromoted {
        /// The promotion.
        action: ActionId,
        /// The resource.
        resource: Text,
        /// The node on which the resource is already promoted.
        node: Text,
    },
    /// A start on a node that is in standby.
    StartOnStandby {
        /// The start action that is scheduled on the standby node.
        action: ActionId,
        /// The node.
        node: Text,
    },
    /// A start that violates a mandatory colocation or anti-colocation.
    ColocationViolated {
        /// The start action that violates the colocation.
        action: ActionId,
        /// The colocation.
        constraint: Text,
        /// The node.
        node: Text,
    },
    /// A mandatory order between two starts that is missing from the graph.
    OrderLost {
        /// The constraint.
        constraint: Text,
    },
}

impl Finding {
    /// The action that the finding refers to, if any.
    pub const fn action(&self) -> Option<ActionId> {
        match self {
            Self::Malformed(action)
            | Self::Circle(action)
            | Self::NotOnline { action, .. }
            | Self::StartOnFenced { action, .. }
            | Self::MayBeActive { action, .. }
            | Self::MayBePromoted { action, .. }
            | Self::StartOnStandby { action, .. }
            | Self::ColocationViolated { action, .. } => Some(*action),
            Self::OrderLost { .. } => None,
        }
    }

    /// Whether the finding forbids executing the transition. Two promoted instances do; a violated constraint does not.
    pub const fn is_fatal(&self) -> bool {
        match self {
            Self::Malformed(_)
            | Self::Circle(_)
            | Self::NotOnline { .. }
            | Self::StartOnFenced { .. }
            | Self::MayBeActive { .. }
            | Self::MayBePromoted { .. } => true,
            Self::StartOnStandby { .. }
            | Self::ColocationViolated { .. }
            | Self::OrderLost { .. } => false,
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Malformed(id) => write!(f, "action {id} is malformed"),
            Self::Circle(id) => write!(f, "action {id} depends on itself"),
            Self::NotOnline { action, node } => {
                write!(f, "action {action} is scheduled on {node}, which is offline")
            }
            Self::StartOnFenced { action, node } => {
                write!(f, "start {action} is scheduled on {node}, which is to be fenced")
            }
            Self::MayBeActive { action, resource, node } => {
                write!(
                    f,
                    "start {action} is scheduled for {resource}, which may be active on {node}"
                )
            }
            Self::MayBePromoted { action, resource, node } => {
                write!(
                    f,
                    "promotion {action} is scheduled for {resource}, which is promoted on {node}"
                )
            }
            Self::StartOnStandby { action, node } => {
                write!(f, "start {action} is scheduled on {node}, which is in standby")
            }
            Self::ColocationViolated { action, constraint, node } => {
                write!(f, "start {action} on {node} violates colocation {constraint}")
            }
            Self::OrderLost { constraint } => {
                write!(f, "order constraint {constraint} is violated")
            }
        }
    }
}

/// Returns all violations in a transition. `fencing_enabled` is whether fencing is enabled (`rota_scheduler::is_fencing_enabled`).
pub fn check(cib: &Cib, graph: &Graph, fencing_enabled: bool) -> Vec<Finding> {
    let mut findings = check_structure(graph);
    if !findings.is_empty() {
        return findings;
    }
    let nodes = NodeIndex::new(cib);
    check_target_nodes(&nodes, graph, &mut findings);
    check_multiple_active(cib, &nodes, graph, fencing_enabled, &mut findings);
    promoted_max::check_promotions(cib, &nodes, graph, fencing_enabled, &mut findings);
    constraints::check_orders(cib, graph, &mut findings);
    constraints::check_colocations(cib, graph, &mut findings);
    findings
}

/// Checks that ids are dense, inputs exist and there are no cycles.
fn check_structure(graph: &Graph) -> Vec<Finding> {
    let count = graph.actions.len();
    let mut pending_inputs = vec![0usize; count];
    for (i, action) in graph.actions.iter().enumerate() {
        if action.id.index() != i || action.inputs.iter().any(|input| input.index() >= count) {
            return vec![Finding::Malformed(action.id)];
        }
        pending_inputs[i] = action.inputs.len();
    }
    let outputs = graph.outputs();
    let mut ready: Vec<usize> = (0..count).filter(|&i| pending_inputs[i] == 0).collect();
    let mut done = 0;
    while let Some(i) = ready.pop() {
        done += 1;
        for output in &outputs[i] {
            pending_inputs[output.index()] -= 1;
            if pending_inputs[output.index()] == 0 {
                ready.push(output.index());
            }
        }
    }
    if done == count {
        return Vec::new();
    }
    pending_inputs
        .iter()
        .position(|&w| w > 0)
        .map(|i| Finding::Circle(graph.actions[i].id))
        .into_iter()
        .collect()
}

/// The node states that the checks look up by name.
struct NodeIndex<'c> {
    /// Whether each full member is online.
    members: BTreeMap<&'c str, bool>,
    /// The nodes that a permanent or transient attribute puts in standby.
    standby: BTreeSet<&'c str>,
}

impl<'c> NodeIndex<'c> {
    fn new(cib: &'c Cib) -> Self {
        let mut states = BTreeMap::new();
        let (mut members, mut standby) = (BTreeMap::new(), BTreeSet::new());
        for state in &cib.status.nodes {
            let first = *states.entry(state.uname.as_str()).or_insert(state);
            if sets_standby(&first.attributes) {
                standby.insert(state.uname.as_str());
            }
        }
        for node in &cib.config.nodes {
            let name = node.uname.as_str();
            if node.kind != Some(rota_cib::node::NodeKind::Remote)
                && let Some(is_online) = states.get(name).and_then(|state| is_online(state))
            {
                members.insert(name, is_online);
            }
            if sets_standby(&node.attributes) && states.contains_key(name) {
                standby.insert(name);
            }
        }
        Self { members, standby }
    }

    /// Whether a full member is online; `None` for other nodes.
    fn is_member_online(&self, node: &str) -> Option<bool> {
        self.members.get(node).copied()
    }
}

/// Whether a node is online; `None` for a remote node, or if its membership is not recorded.
fn is_online(state: &NodeState) -> Option<bool> {
    if state.other.iter().any(|(name, value)| name == "remote_node" && value == "true") {
        return None;
    }
    let ccm = state.in_ccm.as_deref()?;
    // Each attribute is a keyword or a timestamp.
    let is_set = |value: &str, word: &str| {
        let value = value.to_lowercase();
        let digits = value.split(|c: char| !c.is_ascii_digit()).next().unwrap_or_default();
        value == word
            || matches!(value.as_str(), "true" | "yes" | "on" | "y")
            || digits.bytes().any(|digit| digit != b'0')
    };
    // A node that is shutting down is online as long as its controller is, regardless of the membership.
    let is_shutting_down = state.attributes.iter().filter_map(|set| set.get("shutdown")).any(|v| {
        let v = v.trim_start();
        let digits = v.strip_prefix(['+', '-']).unwrap_or(v);
        digits.bytes().take_while(u8::is_ascii_digit).any(|b| b != b'0')
    });
    let member = is_set(ccm, "true") || is_shutting_down;
    Some(member && is_set(state.crmd.as_deref().unwrap_or("offline"), "online"))
}

fn sets_standby(attributes: &[rota_cib::nvset::NvSet]) -> bool {
    let mut values = attributes.iter().filter_map(|set| set.get("standby"));
    values.any(|v| matches!(v.to_lowercase().as_str(), "true" | "on" | "1" | "yes" | "y"))
}

fn check_target_nodes(nodes: &NodeIndex<'_>, graph: &Graph, findings: &mut Vec<Finding>) {
    let fenced: Vec<&str> = graph
        .actions
        .iter()
        .filter_map(|a| match &a.task {
            Task::Fence { target, action, .. } if *action != FenceAction::On => {
                Some(target.as_str())
            }
            _ => None,
        })
        .collect();
    for action in &graph.actions {
        let (Task::Resource(op), Some(node)) = (&action.task, &action.node) else { continue };
        if nodes.is_member_online(node.as_str()) == Some(false) {
            findings.push(Finding::NotOnline { action: action.id, node: node.0.clone() });
        }
        if op.kind() == OpKind::Start && nodes.standby.contains(node.as_str()) {
            findings.push(Finding::StartOnStandby { action: action.id, node: node.0.clone() });
        }
        if op.kind() == OpKind::Start && fenced.contains(&node.as_str()) {
            findings.push(Finding::StartOnFenced { action: action.id, node: node.0.clone() });
        }
    }
}

/// Whether the records of one resource on one node say that it is active there.
fn is_active(operations: &[OperationRecord]) -> bool {
    // A pending start may have taken effect. A pending probe shows nothing.
    let starting = |o: &OperationRecord| o.op_status == -1 && o.kind() == OpKind::Start;
    let mut records: Vec<&OperationRecord> = operations
        .iter()
        .filter(|o| o.interval_ms == 0 && o.op_status != 1)
        .filter(|o| starting(o) || (o.call_id >= 0 && o.op_status != -1))
        .collect();
    // A pending record without a call id sorts last.
    records.sort_by_key(|o| if o.call_id < 0 { i64::MAX } else { o.call_id });
    records.iter().rev().find_map(|o| match (o.kind(), normalize_degraded_rc(o.rc)) {
        (OpKind::Start, _) if starting(o) => Some(true),
        (OpKind::Stop | OpKind::Monitor, 7) | (OpKind::Stop, 0) => Some(false),
        (OpKind::MigrateTo, 0) => Some(false),
        (OpKind::Start | OpKind::Promote | OpKind::Demote | OpKind::MigrateFrom, 0)
        | (OpKind::Monitor, 0 | 8) => Some(true),
        _ => None,
    }) == Some(true)
}

/// The primitives outside clones and bundles, which must never be active twice. Fence devices are exempt, because
/// starting one only tests it.
fn uncloned_services(cib: &Cib) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    let is_service = |primitive: &Primitive| primitive.class != Some(AgentClass::Stonith);
    for resource in &cib.config.resources {
        match resource {
            Resource::Primitive(p) if is_service(p) => {
                names.insert(p.id.as_str());
            }
            Resource::Group(g) => {
                names.extend(g.members.iter().filter(|m| is_service(m)).map(|m| m.id.as_str()));
            }
            Resource::Primitive(_) | Resource::Clone(_) | Resource::Bundle(_) => {}
        }
    }
    names
}

fn check_multiple_active(
    cib: &Cib,
    nodes: &NodeIndex<'_>,
    graph: &Graph,
    fencing_enabled: bool,
    findings: &mut Vec<Finding>,
) {
    let unique = uncloned_services(cib);
    let mut active_on: BTreeMap<&str, Vec<&NodeState>> = BTreeMap::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            if unique.contains(history.id.as_str()) && is_active(&history.operations) {
                active_on.entry(history.id.as_str()).or_default().push(state);
            }
        }
    }
    for action in &graph.actions {
        let (Task::Resource(op), Some(node)) = (&action.task, &action.node) else { continue };
        if op.kind() != OpKind::Start {
            continue;
        }
        let Some(active_nodes) = active_on.get(op.resource.as_str()) else { continue };
        let mut before: Option<Vec<bool>> = None;
        for state in active_nodes {
            if state.uname == node.0 || nodes.is_member_online(&state.uname).is_none() {
                continue;
            }
            let before = before.get_or_insert_with(|| ancestors(graph, action.id));
            let safe = graph.actions.iter().any(|a| {
                before[a.id.index()]
                    && match &a.task {
                        Task::Resource(other) => {
                            other.resource == op.resource
                                && (other.kind() == OpKind::Stop || probe_expects_stopped(other))
                                && a.node.as_ref().is_some_and(|n| n.0 == state.uname)
                        }
                        Task::Fence { target, action, .. } => {
                            *action != FenceAction::On && target.0 == state.uname
                        }
                        _ => false,
                    }
            });
            // An offline node is assumed to run nothing, unless the resource requires fencing.
            let is_disregarded = || {
                nodes.is_member_online(&state.uname) == Some(false)
                    && (!fencing_enabled || meta::may_skip_fencing(&cib.config, &op.resource))
            };
            if !safe && state.expected.as_deref() != Some("down") && !is_disregarded() {
                findings.push(Finding::MayBeActive {
                    action: action.id,
                    resource: op.resource.clone(),
                    node: state.uname.clone(),
                });
            }
        }
    }
}

/// Whether this is a probe that expects the resource to be stopped. Any other result aborts the transition.
fn probe_expects_stopped(op: &ResourceOp) -> bool {
    op.is_probe && op.expected_rc == 7
}

/// Marks the transitive inputs of an action.
fn ancestors(graph: &Graph, action: ActionId) -> Vec<bool> {
    let mut seen = vec![false; graph.actions.len()];
    let mut todo = vec![action];
    while let Some(id) = todo.pop() {
        for &input in &graph.actions[id.index()].inputs {
            if !seen[input.index()] {
                seen[input.index()] = true;
                todo.push(input);
            }
        }
    }
    seen
}
