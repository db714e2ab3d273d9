//! Replays a transition through the instance state machine and its admission check.
//!
//! Every resource operation must be admitted, and then succeeds. The replay differs from a cluster in these ways:
//!
//! - The scheduler reads the operation history, and the instance table starts with the roles that it finds there.
//! - The scheduler's limits are converted here, because the DC's conversion needs a whole cluster state.
//! - All instances have the same definition, and resources have no service identity.
//! - Pacemaker's remote and guest nodes need no probe before an activation.
//! - An instance that was admitted without a probe counts as probed once it has started. A DC computes a new transition
//!   at that point, which probes it.

use std::collections::BTreeMap;

use rota_cib::status::{DONE, PENDING};
use rota_cib::{Cib, Text, constraint};
use rota_execution::transition::{Action, FenceAction, Graph, ResourceOp, Task};
use rota_instance::{
    ActiveLimit, Event, Instances, Intent, IntentId, Key, Limits, OcfCode, Op, Refusal, Role,
};
use rota_scheduler::{ConfiguredLimits, Options, Plan, Semantics, plan_with_limits};
use rota_types::{NodeId, NodeName, OpKind, WallTime, strip_instance_suffix};

use crate::generate::NOW;

/// The result of replaying one transition.
#[derive(Clone, Debug, Default)]
pub struct AdmissionReport {
    /// The number of resource operations in the transition.
    pub operations: usize,
    /// The first refused operation, with the reason.
    pub refusal: Option<String>,
}

/// Plans a document as a live cluster does, and replays the transition in several orders.
///
/// # Errors
/// If the document cannot be parsed.
pub fn check_admission(document: &str) -> anyhow::Result<AdmissionReport> {
    let mut cib = rota_cib::xml::read(document.as_bytes())?;
    prepare_as_dc(&mut cib);
    let now = WallTime(cib.header.execution_date.unwrap_or(NOW));
    let options = Options { semantics: Semantics::Live, ..Options::default() };
    let (plan, limits) = plan_with_limits(None, &cib, now, &options);
    let is_fencing_enabled = rota_scheduler::is_fencing_enabled(&cib, now, &options.zone);
    let mut initial = Replay {
        limits: &limits,
        is_fencing_enabled,
        nodes: BTreeMap::new(),
        table: BTreeMap::new(),
    };
    initial.load(&cib, &plan);
    let replay = |slowest| {
        let mut replay = initial.clone();
        execution_order(&plan.graph, slowest).into_iter().find_map(|it| replay.execute(it).err())
    };
    let operations = plan.graph.actions.iter().filter(|it| matches!(it.task, Task::Resource(_)));
    let classes = [Prerequisite::Probe, Prerequisite::Deactivation, Prerequisite::Fencing];
    Ok(AdmissionReport {
        operations: operations.count(),
        refusal: classes.into_iter().find_map(replay),
    })
}

/// A DC has quorum, always probes, and assumes that the operations in flight succeed.
fn prepare_as_dc(cib: &mut Cib) {
    cib.header.have_quorum = Some(true);
    rota_scheduler::left_running::force_probes(cib);
    for history in cib.status.nodes.iter_mut().flat_map(|node| node.history.iter_mut()) {
        history.operations.retain(|op| op.op_status != PENDING || !op.is_probe());
        let last_call = history.operations.iter().map(|op| op.call_id).max().unwrap_or(0);
        for op in history.operations.iter_mut().filter(|op| op.op_status == PENDING) {
            (op.op_status, op.rc) = (DONE, op.expected_rc());
            op.call_id = if op.call_id < 0 { last_call.max(0) + 1 } else { op.call_id };
        }
    }
}

/// The kinds of action that an activation may depend on.
#[derive(Clone, Copy, PartialEq)]
enum Prerequisite {
    Probe,
    Deactivation,
    Fencing,
}

/// An order in which prerequisites come as late as the graph allows, which exposes missing orderings.
fn execution_order(graph: &Graph, slowest: Prerequisite) -> Vec<&Action> {
    let rank = |action: &Action| {
        let class = match &action.task {
            Task::Resource(op) if op.is_probe => Some(Prerequisite::Probe),
            Task::Resource(op) if matches!(op.kind(), OpKind::Stop | OpKind::Demote) => {
                Some(Prerequisite::Deactivation)
            }
            Task::Fence { .. } => Some(Prerequisite::Fencing),
            _ => None,
        };
        (class.map(|it| it == slowest), action.id)
    };
    let (outputs, mut order) = (graph.outputs(), Vec::new());
    let mut open_inputs: Vec<usize> = graph.actions.iter().map(|it| it.inputs.len()).collect();
    let roots = graph.actions.iter().filter(|it| it.inputs.is_empty());
    let mut ready: BTreeMap<_, &Action> = roots.map(|it| (rank(it), it)).collect();
    while let Some((_, action)) = ready.pop_first() {
        order.push(action);
        for next in outputs[action.id.index()].iter().map(|id| id.index()) {
            open_inputs[next] -= 1;
            if open_inputs[next] == 0 {
                ready.insert(rank(&graph.actions[next]), &graph.actions[next]);
            }
        }
    }
    order
}

#[derive(Clone, Copy, PartialEq)]
enum Presence {
    OnlineMember,
    AbsentMember,
    Remote,
}

#[derive(Clone)]
struct Replay<'l> {
    limits: &'l ConfiguredLimits,
    is_fencing_enabled: bool,
    nodes: BTreeMap<Text, (NodeId, Presence)>,
    table: BTreeMap<Text, Instances<(), ()>>,
}

impl Replay<'_> {
    fn load(&mut self, cib: &Cib, plan: &Plan) {
        let probe = Op::Probe { at_most: Role::Promoted };
        for node in &cib.status.nodes {
            let is_online = !matches!(node.in_ccm.as_deref(), Some("false" | "0"))
                && node.join.as_deref() == Some("member");
            let presence = match node.crmd.as_deref() {
                None => Presence::Remote,
                Some(crmd) if is_online && !matches!(crmd, "offline" | "0") => {
                    Presence::OnlineMember
                }
                Some(_) => Presence::AbsentMember,
            };
            let id = self.node_id(&node.uname);
            self.nodes.insert(node.uname.clone(), (id, presence));
            for history in node.history.iter().filter(|it| !it.operations.is_empty()) {
                self.complete(&history.id, &node.uname, probe, OcfCode::NotRunning);
            }
        }
        for instance in &plan.placements {
            let code = match instance.role {
                constraint::Role::Promoted => OcfCode::Promoted,
                constraint::Role::Stopped => OcfCode::NotRunning,
                _ => OcfCode::Success,
            };
            instance
                .from
                .iter()
                .for_each(|node| self.complete(&instance.resource, &node.0, probe, code));
        }
        // A migration is unfinished if `migrate_to` is the source's last action and both ends count as active.
        for node in &cib.status.nodes {
            for history in &node.history {
                let actions = history.operations.iter().filter(|op| op.kind() != OpKind::Monitor);
                if let Some(last) = actions.max_by_key(|op| op.call_id)
                    && last.kind() == OpKind::MigrateTo
                    && !last.has_failed()
                    && let Some(target) = &last.migrate_target
                    && [&node.uname, target].iter().all(|end| self.is_active(&history.id, end))
                {
                    let op = Op::MigrateTo(self.node_id(target));
                    self.complete(&history.id, &node.uname, op, OcfCode::Success);
                }
            }
        }
    }

    fn node_id(&mut self, name: &Text) -> NodeId {
        let next = NodeId(self.nodes.len().try_into().unwrap_or_default());
        self.nodes.entry(name.clone()).or_insert((next, Presence::Remote)).0
    }

    fn locate(&mut self, name: &str, node: &Text) -> (&mut Instances<(), ()>, Key) {
        let resource = strip_instance_suffix(name);
        let is_unique = self.limits.get(name).is_none_or(|it| it.is_unique);
        let key =
            Key { node: self.node_id(node), name: if is_unique { name } else { resource }.into() };
        (self.table.entry(resource.into()).or_default(), key)
    }

    fn is_active(&mut self, name: &str, node: &Text) -> bool {
        let (instances, key) = self.locate(name, node);
        instances.rows.get(&key).is_some_and(|row| row.may_be_active())
    }

    fn complete(&mut self, name: &str, node: &Text, op: Op, code: OcfCode) {
        let ((instances, key), id) = (self.locate(name, node), IntentId(0, 0));
        let intent = Intent {
            id,
            op,
            definition: Some(()),
            ignores_failure: false,
            is_stale: false,
            payload: (),
        };
        instances.step(&key, Event::Dispatched(intent));
        instances.step(&key, Event::Reported(id, code.into()));
    }

    fn admit(&mut self, name: &str, node: &Text, op: Op) -> Result<(), Refusal> {
        let mut limits = Limits::default();
        if let Some(configured) = self.limits.get(name) {
            limits.promoted = configured.promoted_max;
            limits.active = match configured.active_max {
                None => ActiveLimit::OnePerNode,
                Some(_) if configured.is_unique => ActiveLimit::OnePerName,
                Some(max) => ActiveLimit::Total(max),
            };
            let awaits_fencing =
                self.is_fencing_enabled && (configured.requires_fencing || op == Op::Promote);
            for (member, &(id, presence)) in &self.nodes {
                match presence {
                    Presence::OnlineMember if self.limits.requires_probe(configured, member) => {
                        limits.probed_on.push(id);
                    }
                    Presence::AbsentMember if !awaits_fencing => limits.disregarded.push(id),
                    _ => {}
                }
            }
        }
        let (instances, key) = self.locate(name, node);
        instances.admit(&key, op, &limits)
    }

    fn operation(&mut self, call: &ResourceOp) -> Option<Op> {
        let mut peer = |name: &Option<NodeName>| Some(self.node_id(&name.as_ref()?.0));
        Some(match call.kind() {
            _ if call.is_probe => Op::Probe { at_most: Role::Promoted },
            _ if call.interval > 0 => {
                Op::Monitor { expects: OcfCode::parse(call.expected_rc).role()? }
            }
            OpKind::Start => Op::Start,
            OpKind::Stop => Op::Stop,
            OpKind::Promote => Op::Promote,
            OpKind::Demote => Op::Demote,
            OpKind::ReloadAgent => Op::Reload,
            OpKind::MigrateTo => Op::MigrateTo(peer(&call.migrate_target)?),
            OpKind::MigrateFrom => Op::MigrateFrom(peer(&call.migrate_source)?),
            OpKind::Notify => Op::Notify,
            _ => return None,
        })
    }

    fn execute(&mut self, action: &Action) -> Result<(), String> {
        let Some(NodeName(node)) = &action.node else { return Ok(()) };
        match &action.task {
            Task::Fence { action: FenceAction::On, .. } => {}
            // The only pseudo-action with a node is the fencing of a guest.
            Task::Fence { .. } | Task::Pseudo { .. } => {
                let id = self.node_id(node);
                self.nodes.insert(node.clone(), (id, Presence::AbsentMember));
                self.table.values_mut().for_each(|it| it.rows.retain(|key, _| key.node != id));
            }
            Task::Resource(call) => {
                let op = self.operation(call).ok_or_else(|| format!("{} is unknown", call.key))?;
                self.admit(&call.resource, node, op)
                    .map_err(|refusal| format!("{} on {node}: {refusal:?}", call.key))?;
                if call.is_probe {
                    let (instances, key) = self.locate(&call.resource, node);
                    let role = instances.rows.get(&key).map_or(Role::Stopped, |row| row.presumed);
                    self.complete(&call.resource, node, op, OcfCode::for_role(role));
                } else if call.interval == 0 {
                    self.complete(&call.resource, node, op, OcfCode::parse(call.expected_rc));
                }
                if matches!(op, Op::Start | Op::MigrateFrom(_)) {
                    let (instances, key) = self.locate(&call.resource, node);
                    instances.rows.entry(key).or_default().probe_due = None;
                }
            }
            _ => {}
        }
        Ok(())
    }
}
