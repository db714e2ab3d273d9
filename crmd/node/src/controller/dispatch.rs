//! Turns action requests into Raft log entries that include the instance limits to check when they are applied.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::remote::Kind;
use rota_cib::zone::Zone;
use rota_executor::Definition;
use rota_executor::action_request::{ActionRequest, RequestedAction};
use rota_ids::{NodeId, Text, strip_instance_suffix};
use rota_instance::{ActiveLimit, Limits, Op};
use rota_transition::ResourceOp;

use super::admission_limits::ConfiguredLimits;
use super::{ControllerContext, admission_limits};
use crate::cib;
use crate::protocol::entry::{DispatchRequest, Entry, Member};
use crate::state::{ClusterState, RemoteNode};

#[derive(Default)]
pub(super) struct Dispatcher {
    /// The epochs of the configuration that `configured_limits` was read from.
    config_epochs: Option<(u64, u64)>,
    configured_limits: BTreeMap<Text, ConfiguredLimits>,
    /// For each resource, why the instance safety check last refused one of its actions.
    admission_refusals: BTreeMap<Text, Text>,
}

impl Dispatcher {
    pub fn admission_refusals(&self) -> impl Iterator<Item = &Text> {
        self.admission_refusals.values()
    }

    pub fn clear_refusals(&mut self) {
        self.admission_refusals.clear();
    }

    pub fn record_refusal(&mut self, resource: Text, message: Text) {
        self.admission_refusals.insert(resource, message);
    }

    fn configured_limits(
        &mut self,
        state: &ClusterState,
        resource: &str,
    ) -> Option<ConfiguredLimits> {
        let header = &state.cib.header;
        let epochs = (header.version.admin_epoch, header.edited.unwrap_or(header.version.epoch));
        if self.config_epochs.replace(epochs) != Some(epochs) {
            self.configured_limits = admission_limits::read_limits(&state.cib.config);
        }
        self.configured_limits.get(strip_instance_suffix(resource)).copied()
    }

    /// Builds the Raft log entry for a request; `None` if it must be sent as a peer message. For a `migrate_to`,
    /// `migrate_from` is the matching operation on the target.
    pub fn log_entry(
        &mut self,
        member: &Member,
        action_request: &ActionRequest,
        migrate_from: Option<&ResourceOp>,
        zone: &Zone,
        context: &ControllerContext<'_>,
    ) -> Option<Entry> {
        Some(match &action_request.task {
            _ if context.state.instance_table().is_none() => return None,
            RequestedAction::Leave => return None,
            RequestedAction::Cancel { resource, operation, interval } => Entry::Cancelled {
                node: member.name.clone(),
                order: action_request.id,
                resource: resource.clone(),
                operation: operation.clone(),
                interval: *interval,
            },
            RequestedAction::Run(_) => {
                match self.build_request(member.id, action_request, migrate_from, zone, context) {
                    Some(request) => Entry::Dispatch(Box::new(request)),
                    None => Entry::Rejected {
                        why: "the action names an unknown node or operation".into(),
                    },
                }
            }
        })
    }

    fn build_request(
        &mut self,
        node: NodeId,
        action_request: &ActionRequest,
        migrate_from: Option<&ResourceOp>,
        zone: &Zone,
        context: &ControllerContext<'_>,
    ) -> Option<DispatchRequest> {
        let state = context.state;
        let mut request = DispatchRequest::parse(node, action_request.clone(), |name| {
            Some(state.node_named(name)?.id)
        })?;
        let configured = match action_request.operation()?.is_connection() {
            true => Some(ConfiguredLimits::CONNECTION),
            false => self.configured_limits(state, &request.key.name),
        };
        if let Op::MigrateTo(_) = request.intent.op {
            let call = action_request.operation()?;
            request.intent.definition =
                Some(Arc::new(Definition::from_op(migrate_from.unwrap_or(call))));
        }
        if let Some(configured) =
            configured.filter(|it| it.is_fence_device || !state.is_witness(node))
        {
            request.limits = Self::admission_limits(configured, &request, zone, context);
        }
        Some(request)
    }

    fn admission_limits(
        configured: ConfiguredLimits,
        request: &DispatchRequest,
        zone: &Zone,
        context: &ControllerContext<'_>,
    ) -> Limits {
        let (state, op) = (context.state, request.intent.op);
        let ConfiguredLimits { active_limit, promoted_max, .. } = configured;
        let is_exclusive =
            op == Op::Promote || op.is_activation() && active_limit != ActiveLimit::OnePerNode;
        let absent =
            state.roster.keys().copied().filter(|node| !state.view.members.contains_key(node));
        // A remote node whose fencing is withheld is probably still running its resources.
        let is_absent = |it: &&RemoteNode| {
            !state.is_online(it.node.id) && (it.is_being_recovered() || !state.is_lost(it.node.id))
        };
        let remotes = state.remotes().take_while(|_| is_exclusive).filter(is_absent);
        let remotes = remotes
            .map(|it| it.node.id)
            .filter(|it| state.instance_table().is_some_and(|table| table.has_host(*it)));
        let mut disregarded: Vec<NodeId> = absent.filter(|_| is_exclusive).chain(remotes).collect();
        if !disregarded.is_empty()
            && (configured.requires_fencing || op == Op::Promote)
            && rota_policy::is_fencing_enabled(&state.cib, context.now.wall, zone)
        {
            disregarded.clear();
        }
        let is_probed = |node: &NodeId| {
            configured.is_probed_everywhere
                && (is_exclusive || *node == request.key.node)
                && state.instance_table().is_some_and(|table| table.is_present(*node))
                && !state.is_witness(*node)
                && !disregarded.contains(node)
        };
        let members = state.roster.keys().copied().filter(is_probed);
        let remotes = probed_remotes(request.key.node, is_exclusive, state).into_iter();
        let probed_on = members.chain(remotes.filter(is_probed)).collect();
        Limits { active: active_limit, promoted: promoted_max, probed_on, disregarded }
    }
}

/// The remote hosts that the scheduler probes: all of them, or only the target of the action. A guest
/// is not probed before its first start.
fn probed_remotes(target: NodeId, all_hosts: bool, state: &ClusterState) -> Vec<NodeId> {
    const DISCOVERY_ATTRIBUTE: &str = "resource-discovery-enabled";
    let hosts: Vec<&RemoteNode> = match all_hosts {
        true => state.remotes().collect(),
        false => state.remote(target).into_iter().collect(),
    };
    let is_probed = |it: &&RemoteNode| {
        it.kind == Kind::Host
            && cib::node_attribute_by_id(&state.cib, it.node.id, DISCOVERY_ATTRIBUTE).is_none()
    };
    hosts.into_iter().filter(is_probed).map(|it| it.node.id).collect()
}
