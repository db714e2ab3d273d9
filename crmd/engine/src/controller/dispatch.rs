//! Turns action requests into Raft log entries that include the instance limits to check when they are applied.

use std::sync::Arc;

use rota_cib::query::is_maintenance_mode;
use rota_cib::remote::Kind;
use rota_cib::zone::Zone;
use rota_execution::executor::Definition;
use rota_execution::executor::action_request::{ActionRequest, RequestedAction};
use rota_execution::transition::ResourceOp;
use rota_instance::{ActiveLimit, Key, Limits, Op};
use rota_scheduler::{ConfiguredLimits, ResourceLimits};
use rota_types::{NodeId, NodeName, Text};

use super::DcContext;
use super::handover::ServiceAccess;
use crate::planner::DisplacedAddresses;
use crate::protocol::entry::{DispatchRequest, Entry, Member};
use crate::state::{ClusterState, RemoteNode};

#[derive(Default)]
pub(super) struct Dispatcher {
    /// The limits that the current transition was computed with.
    limits: Arc<ConfiguredLimits>,
    displaced: DisplacedAddresses,
}

impl Dispatcher {
    pub fn limits(&self) -> &ConfiguredLimits {
        &self.limits
    }

    pub fn set_limits(&mut self, limits: Arc<ConfiguredLimits>) {
        self.limits = limits;
    }

    pub const fn displaced(&self) -> &DisplacedAddresses {
        &self.displaced
    }

    pub fn set_displaced(&mut self, displaced: DisplacedAddresses) {
        self.displaced = displaced;
    }

    /// Builds the Raft log entry for a request; `None` if it must be sent as a peer message. For a `migrate_to`,
    /// `migrate_from` is the matching operation on the target.
    pub fn log_entry(
        &self,
        member: &Member,
        action_request: &ActionRequest,
        migrate_from: Option<&ResourceOp>,
        zone: &Zone,
        context: &DcContext<'_>,
    ) -> Option<Entry> {
        Some(match &action_request.task {
            RequestedAction::Leave => return None,
            RequestedAction::Cancel { resource, operation, interval } => Entry::Cancelled {
                node: member.name.clone(),
                order: action_request.id,
                resource: resource.clone(),
                operation: operation.clone(),
                interval: *interval,
            },
            RequestedAction::Run(op) => {
                let access = ServiceAccess::new(op, member.id, &self.limits, context.state);
                if let Some(why) = access.filter(|_| !op.is_probe).and_then(|it| it.refusal()) {
                    return Some(Entry::Rejected { why });
                }
                match self.build_request(member.id, action_request, migrate_from, zone, context) {
                    Some(request) => Entry::Dispatch(Box::new(request)),
                    None => Entry::Rejected {
                        why: "the action names an unknown node or operation".into(),
                    },
                }
            }
        })
    }

    /// The probes that the admission check requires for a request and that have not run, by instance and node.
    pub fn missing_probes(
        &self,
        node: NodeId,
        request: &ActionRequest,
        zone: &Zone,
        context: &DcContext<'_>,
    ) -> Vec<(Text, NodeName)> {
        let request = self.build_request(node, request, None, zone, context);
        let Some(DispatchRequest { key, limits, .. }) = request else { return Vec::new() };
        let table = context.state.instance_table();
        let is_missing = |node: &NodeId| {
            table.get(&key.with_node(*node)).is_none_or(|it| it.probe_due.is_some())
        };
        let nodes = limits.probed_on.into_iter().filter(is_missing);
        nodes
            .filter_map(|node| Some((key.name.clone(), context.state.name_of(node)?.clone())))
            .collect()
    }

    fn build_request(
        &self,
        node: NodeId,
        action_request: &ActionRequest,
        migrate_from: Option<&ResourceOp>,
        zone: &Zone,
        context: &DcContext<'_>,
    ) -> Option<DispatchRequest> {
        let state = context.state;
        let mut request = DispatchRequest::parse(node, action_request.clone(), |name| {
            Some(state.node_named(name)?.id)
        })?;
        // A guest's connection only tests the session, so any number of them are safe.
        let connection = ResourceLimits::default();
        let configured = match action_request.operation()?.is_connection() {
            true => Some(&connection),
            false => self.limits.get(&request.key.name),
        };
        if let Op::MigrateTo(_) = request.intent.op {
            let call = action_request.operation()?;
            request.intent.definition =
                Some(Arc::new(Definition::from_op(migrate_from.unwrap_or(call))));
        }
        // In maintenance mode, a refresh is the administrator's statement that the change was applied by hand.
        let access = ServiceAccess::new(action_request.operation()?, node, &self.limits, state);
        if let Some(in_use) = access.and_then(|it| it.probe_definition())
            && !is_maintenance_mode(&state.cib, context.now.wall, zone)
        {
            request.intent.definition = Some(in_use);
        }
        if let Some(configured) =
            configured.filter(|it| it.is_fence_device || !state.is_witness(node))
        {
            request.limits = self.admission_limits(configured, &request, zone, context);
        }
        Some(request)
    }

    fn admission_limits(
        &self,
        configured: &ResourceLimits,
        request: &DispatchRequest,
        zone: &Zone,
        context: &DcContext<'_>,
    ) -> Limits {
        let (state, op) = (context.state, request.intent.op);
        let active_limit = match configured.active_max {
            None => ActiveLimit::OnePerNode,
            Some(_) if configured.is_unique => ActiveLimit::OnePerName,
            Some(max) => ActiveLimit::Total(max),
        };
        let is_exclusive =
            op == Op::Promote || op.is_activation() && active_limit != ActiveLimit::OnePerNode;
        let absent =
            state.roster.keys().copied().filter(|node| !state.view.members.contains_key(node));
        // A remote node whose fencing is withheld is probably still running its resources.
        let is_absent = |it: &&RemoteNode| {
            !state.is_online(it.node.id) && (it.is_being_recovered() || !state.is_lost(it.node.id))
        };
        let remotes = state.remotes().take_while(|_| is_exclusive).filter(is_absent);
        let remotes =
            remotes.map(|it| it.node.id).filter(|it| state.instance_table().has_host(*it));
        let mut disregarded: Vec<NodeId> = absent.filter(|_| is_exclusive).chain(remotes).collect();
        if !disregarded.is_empty()
            && (configured.requires_fencing || op == Op::Promote)
            && rota_scheduler::is_fencing_enabled(&state.cib, context.now.wall, zone)
        {
            disregarded.clear();
        }
        if op == Op::Start && self.displaced.contains(&request.key.name) {
            disregarded.extend(self.displaced.suspects());
        }
        let renamed = match is_exclusive && !configured.is_unique {
            true => nodes_active_under_other_names(&request.key, state),
            false => Vec::new(),
        };
        let is_probed = |node: &NodeId| {
            (is_exclusive || *node == request.key.node)
                && state
                    .name_of(*node)
                    .is_some_and(|it| self.limits.requires_probe(configured, it.as_str()))
                && !renamed.contains(node)
                && state.instance_table().is_present(*node)
                && !state.is_witness(*node)
                && !disregarded.contains(node)
        };
        let members = state.roster.keys().copied().filter(is_probed);
        let remotes = probed_remotes(request.key.node, is_exclusive, state).into_iter();
        let probed_on = members.chain(remotes.filter(is_probed)).collect();
        Limits { active: active_limit, promoted: configured.promoted_max, probed_on, disregarded }
    }
}

/// The remote hosts that the scheduler probes: all of them, or only the target of the action. A guest
/// is not probed before its first start.
fn probed_remotes(target: NodeId, all_hosts: bool, state: &ClusterState) -> Vec<NodeId> {
    let hosts: Vec<&RemoteNode> = match all_hosts {
        true => state.remotes().collect(),
        false => state.remote(target).into_iter().collect(),
    };
    hosts.into_iter().filter(|it| it.kind == Kind::Host).map(|it| it.node.id).collect()
}

/// The other nodes whose instance of a formerly unique clone has another name than `key`. The admission check counts
/// those instances, and a second probe there could find the same service twice.
fn nodes_active_under_other_names(key: &Key, state: &ClusterState) -> Vec<NodeId> {
    let resource = rota_types::strip_instance_suffix(&key.name);
    let rows = state.instance_table().rows_of(resource);
    rows.filter(|(other, row)| {
        other.name != key.name && other.node != key.node && row.may_be_active()
    })
    .map(|(other, _)| other.node)
    .collect()
}
