//! The parts of the configuration that the scheduler and the nodes must interpret alike.

use std::collections::BTreeSet;

use rota_cib::constraint::{Constraint, LossPolicy, Role};
use rota_cib::node::NodeKind;
use rota_cib::options::{AUTO_TIE_BREAKER, LAST_MAN_STANDING};
use rota_cib::query::{is_in_maintenance, property_by_aliases, typed_property};
use rota_cib::status::NodeState;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_types::{NodeName, WallTime};

use crate::unpack::{build_working_set, constraints};

/// Further members have no vote, but replace voters that leave.
const VOTERS_MAX: usize = 7;

/// The IDs of the primitives that the configuration makes unmanaged. This includes the name of each remote or guest
/// node whose connection is unmanaged, which puts that node in maintenance.
pub fn unmanaged_resources(cib: &Cib, now: WallTime, zone: &Zone) -> BTreeSet<Text> {
    let world = build_working_set(cib, now.0, zone);
    let primitives = world.rscs.iter().filter(|it| it.is_primitive() && !it.is_managed());
    let hosts =
        world.connections.iter().filter(|it| !it.is_managed).map(|it| &world.nodes[it.node]);
    let guests = world
        .nodes
        .iter()
        .filter(|node| node.container.is_some_and(|it| !world.rscs[it].is_managed()));
    primitives
        .map(|it| &it.conf_id)
        .chain(hosts.chain(guests).map(|node| &node.name))
        .cloned()
        .collect()
}

/// A primitive that a ticket constraint applies to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TicketDependent {
    /// The ticket.
    pub ticket: Text,
    /// The primitive's ID.
    pub resource: Text,
    /// Whether an unpromoted instance may keep running without the ticket.
    pub promoted_only: bool,
    /// Whether active instances are left as they are when the ticket is lost (`loss-policy=freeze`).
    pub freezes: bool,
}

/// The primitives that depend on tickets, directly or through a parent, set, tag or template.
pub fn ticket_dependents(cib: &Cib, now: WallTime, zone: &Zone) -> BTreeSet<TicketDependent> {
    if !cib.config.constraints.iter().any(|it| matches!(it, Constraint::Ticket(_))) {
        return BTreeSet::new();
    }
    let mut world = build_working_set(cib, now.0, zone);
    constraints::unpack(&mut world);
    let mut dependents = BTreeSet::new();
    for need in &world.constraints.tickets {
        dependents.extend(world.leaves(need.rid).into_iter().map(|leaf| TicketDependent {
            ticket: need.ticket.clone(),
            resource: world.rscs[leaf].conf_id.clone(),
            promoted_only: need.role == Some(Role::Promoted)
                && need.loss_policy != LossPolicy::Stop,
            freezes: need.loss_policy == LossPolicy::Freeze,
        }));
    }
    dependents
}

/// Whether a node is in maintenance through its attribute or its connection.
pub(crate) fn is_node_in_maintenance(
    cib: &Cib,
    node: &NodeName,
    unmanaged: &BTreeSet<Text>,
) -> bool {
    let is_remote = |it: &NodeState| it.uname == node.0 && it.is_enrolled_remote();
    is_in_maintenance(cib, node)
        || unmanaged.contains(&node.0) && cib.status.nodes.iter().any(is_remote)
}

/// Whether the requested shutdowns end the cluster: no member remains, or the remaining ones lose quorum and stop
/// their resources. Remote nodes then shut down too, because nothing could stop their resources later.
pub fn is_cluster_stopping(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    let members = cib.config.nodes.iter().filter(|it| it.kind != Some(NodeKind::Remote)).count();
    let online = cib
        .status
        .nodes
        .iter()
        .filter(|it| !it.is_enrolled_remote() && it.crmd.as_deref() == Some("online"));
    let (leaving, staying): (Vec<&NodeState>, Vec<_>) = online.partition(|state| {
        state.attributes.iter().filter_map(|set| set.get("shutdown")).any(|at| at != "0")
    });
    let shrinks = typed_property(cib, &LAST_MAN_STANDING, now, zone);
    let candidates = if shrinks { (leaving.len() + staying.len()).max(3) } else { members };
    let voters = candidates.min(VOTERS_MAX);
    let is_odd = typed_property(cib, &AUTO_TIE_BREAKER, now, zone);
    let loses_quorum = members > 2
        && staying.len() * 2 <= voters - usize::from(is_odd && voters.is_multiple_of(2));
    let stops_without_quorum = || {
        let policy = property_by_aliases(cib, &["no-quorum-policy"], now, zone).unwrap_or_default();
        !["ignore", "freeze", "demote"].iter().any(|it| policy.eq_ignore_ascii_case(it))
    };
    !leaving.is_empty() && (staying.is_empty() || loses_quorum && stops_without_quorum())
}
