//! Turns action requests into Raft log entries, with the limits for the admission check.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::remote::Kind;
use rota_cib::zone::Zone;
use rota_executor::Definition;
use rota_executor::order::{Order, OrderTask};
use rota_ids::{NodeId, Text, leaf};
use rota_instance::{ActiveLimit, Limits, Op};
use rota_transition::ResourceOp;

use super::limits::Configured;
use super::{Desk, limits};
use crate::cib;
use crate::protocol::entry::{Entry, Member, Request};
use crate::state::{ClusterState, Remote};

#[derive(Default)]
pub(super) struct Dispatcher {
    /// The epochs of the configuration that `configured` was read from.
    epochs: Option<(u64, u64)>,
    configured: BTreeMap<Text, Configured>,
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

    pub fn record_refusal(&mut self, resource: Text, message: Text) {
        self.refusals.insert(resource, message);
    }

    fn configured(&mut self, state: &ClusterState, resource: &str) -> Option<Configured> {
        let header = &state.cib.header;
        let epochs = (header.version.admin_epoch, header.edited.unwrap_or(header.version.epoch));
        if self.epochs.replace(epochs) != Some(epochs) {
            self.configured = limits::read(&state.cib.config);
        }
        self.configured.get(leaf(resource)).copied()
    }

    /// The log entry for a request; `None` if it has to be sent as a message. `migrate_from` completes a migration.
    pub fn log_entry(
        &mut self,
        member: &Member,
        order: &Order,
        migrate_from: Option<&ResourceOp>,
        zone: &Zone,
        desk: &Desk<'_>,
    ) -> Option<Entry> {
        Some(match &order.task {
            _ if desk.state.table().is_none() => return None,
            OrderTask::Leave => return None,
            OrderTask::Cancel { resource, operation, interval } => Entry::Cancelled {
                node: member.name.clone(),
                order: order.id,
                resource: resource.clone(),
                operation: operation.clone(),
                interval: *interval,
            },
            OrderTask::Run(_) => {
                match self.build_request(member.id, order, migrate_from, zone, desk) {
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
        order: &Order,
        migrate_from: Option<&ResourceOp>,
        zone: &Zone,
        desk: &Desk<'_>,
    ) -> Option<Request> {
        let state = desk.state;
        let mut request =
            Request::parse(node, order.clone(), |name| Some(state.node_named(name)?.id))?;
        let configured = match order.operation()?.is_connection() {
            true => Some(Configured::CONNECTION),
            false => self.configured(state, &request.key.name),
        };
        if let Op::MigrateTo(_) = request.intent.op {
            let call = order.operation()?;
            request.intent.definition =
                Some(Arc::new(Definition::of(migrate_from.unwrap_or(call))));
        }
        if let Some(configured) =
            configured.filter(|it| it.is_fence_device || !state.is_witness(node))
        {
            request.limits = Self::admission_limits(configured, &request, zone, desk);
        }
        Some(request)
    }

    fn admission_limits(
        configured: Configured,
        request: &Request,
        zone: &Zone,
        desk: &Desk<'_>,
    ) -> Limits {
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
            && rota_policy::fences(&state.cib, desk.now.wall, zone)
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
