//! Reasons that apply to a resource on every node.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::query::is_in_maintenance;
use rota_cib::resource::{CloneChild, Resource};
use rota_cib::value::lenient_integer;
use rota_types::NodeName;
use smol_str::format_smolstr;

use super::encoding::UnmanagedBy;
use super::failure;
use super::reason::{PlacementFactor, Reason};
use super::render::RenderContext;
use crate::assign::Assignment;
use crate::model::{MultipleActive, NoQuorumPolicy, NodeIdx, ResourceIdx, RoleLimitReason};

/// The configured id of a resource's parent.
pub(super) fn parent_name(world: &Assignment<'_>, rid: ResourceIdx) -> Text {
    let named = world.rscs[rid].parent.unwrap_or(rid);
    world.rscs[named].conf_id.clone()
}

/// The node-independent reasons why a resource is stopped, blocked or unmanaged.
pub(super) fn factors(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<PlacementFactor> {
    let rsc = &world.rscs[rid];
    let name = if rsc.anonymous { &rsc.conf_id } else { &rsc.id };
    let context = RenderContext { resource: name, node: "" };
    let mut reasons = Vec::new();
    if rsc.orphan {
        reasons.push(Reason::Removed);
    }
    match rsc.meta.target_role {
        Some(Role::Stopped) => {
            reasons.push(Reason::Disabled { by: meta_attribute_source(world, rid, "target-role") });
        }
        Some(Role::Unpromoted) => {
            reasons.push(Reason::NotToPromote {
                by: meta_attribute_source(world, rid, "target-role"),
            });
        }
        Some(Role::Started | Role::Promoted) | None => {}
    }
    if world.props.stop_all && !world.is_fence_device(rid) {
        reasons.push(Reason::StopAll);
    }
    if rsc.is_blocked()
        && rsc.running_on.len() > 1
        && rsc.meta.multiple_active == MultipleActive::Block
    {
        let nodes = rsc.running_on.iter().map(|&n| world.nodes[n].name.clone()).collect();
        reasons.push(Reason::MultiplyActive { nodes });
    } else if rsc.is_blocked() {
        let why = rsc.management.why_not_fenced().into();
        reasons.push(Reason::Blocked { failure: failure::on_any_node(world, rid), why });
    } else if !rsc.is_managed() {
        reasons.push(unmanaged_reason(world, rid));
    }
    add_role_limit_reason(world, rid, &mut reasons);
    if !world.quorum
        && let Some(policy) = quorum_policy(world.props.no_quorum)
    {
        reasons.push(Reason::NoQuorum { policy: policy.into() });
    }
    for need in &world.constraints.tickets {
        let is_granted = world.tickets.get(&need.ticket).is_some_and(|t| t.granted && !t.standby);
        if !is_granted && is_within(world, need.rid, rid) {
            let (constraint, ticket) = (need.id.clone(), need.ticket.clone());
            reasons.push(Reason::Ticket { constraint, ticket });
        }
    }
    let fact =
        |reason| PlacementFactor { decisive: true, ..PlacementFactor::new(reason, None, context) };
    reasons.into_iter().map(fact).collect()
}

/// Adds the reason if the history ruled out running the resource before placement began.
fn add_role_limit_reason(world: &Assignment<'_>, rid: ResourceIdx, reasons: &mut Vec<Reason>) {
    let rsc = &world.rscs[rid];
    let settled =
        world.placement[rid].next_role == Some(Role::Stopped) && rsc.meta.target_role.is_none();
    match rsc.role_limit.map(|(_, why)| why) {
        Some(RoleLimitReason::Failure) if settled => {
            let failure = failure::on_any_node(world, rid);
            reasons.push(Reason::Failed { failure, consequence: "on-fail=stop".into() });
        }
        Some(RoleLimitReason::MultiplyActive) if rsc.running_on.len() < 2 => {
            let words = format!(
                "it was active on several nodes (multiple-active=stop_only); run 'rota resource cleanup {}'",
                rsc.conf_id
            );
            reasons.push(Reason::Other { words: words.into() });
        }
        Some(RoleLimitReason::MultiplyActive) if settled => {
            let nodes = rsc.running_on.iter().map(|&n| world.nodes[n].name.clone()).collect();
            reasons.push(Reason::MultiplyActive { nodes });
        }
        Some(RoleLimitReason::RemoteShutdown) if settled => {
            reasons.push(Reason::Other {
                words: "the resource's remote node is shutting down".into(),
            });
        }
        Some(RoleLimitReason::RemoteReset) if settled => {
            let words = "the connection resource waits until the remote node is fenced".into();
            reasons.push(Reason::Other { words });
        }
        _ => {}
    }
}

fn is_within(world: &Assignment<'_>, outer: ResourceIdx, rid: ResourceIdx) -> bool {
    let mut at = Some(rid);
    while let Some(here) = at {
        if here == outer {
            return true;
        }
        at = world.rscs[here].parent;
    }
    false
}

fn quorum_policy(policy: NoQuorumPolicy) -> Option<&'static str> {
    match policy {
        NoQuorumPolicy::Ignore => None,
        NoQuorumPolicy::Freeze => Some("freeze"),
        NoQuorumPolicy::Stop => Some("stop"),
        NoQuorumPolicy::Demote => Some("demote"),
        NoQuorumPolicy::Fence => Some("fence"),
    }
}

/// Finds the setting that makes a resource unmanaged.
pub(super) fn unmanaged_reason(world: &Assignment<'_>, rid: ResourceIdx) -> Reason {
    let rsc = &world.rscs[rid];
    let by = if world.props.maintenance {
        UnmanagedBy::ClusterMaintenance.encode()
    } else if !rsc.meta.managed {
        meta_attribute_source(world, rid, "is-managed")
    } else if rsc.maintenance {
        meta_attribute_source(world, rid, "maintenance")
    } else {
        let node = rsc.running_on.iter().find(|&&n| world.nodes[n].maintenance);
        node.map_or_else(|| rsc.id.clone(), |&nid| maintenance_source(world, nid))
    };
    Reason::Unmanaged { by }
}

/// Why the scheduler leaves a node alone. A setting comes before the node's absence, which it makes harmless.
fn maintenance_source(world: &Assignment<'_>, nid: NodeIdx) -> Text {
    let node = &world.nodes[nid];
    if is_in_maintenance(world.cib, &NodeName(node.name.clone())) {
        UnmanagedBy::NodeMaintenance(&node.name).encode()
    } else if world.connections.iter().any(|it| it.node == nid && !it.is_managed) {
        node.name.clone()
    } else if node.is_fencing_withheld() {
        UnmanagedBy::UnreachableNode(&node.name).encode()
    } else {
        UnmanagedBy::NodeMaintenance(&node.name).encode()
    }
}

/// The resource or nearest ancestor that sets a meta attribute.
pub(super) fn meta_attribute_source(world: &Assignment<'_>, rid: ResourceIdx, name: &str) -> Text {
    let mut at = rid;
    loop {
        let rsc = &world.rscs[at];
        if has_meta(world, &rsc.conf_id, name) {
            return rsc.conf_id.clone();
        }
        match rsc.parent {
            Some(parent) => at = parent,
            None => return world.rscs[rid].conf_id.clone(),
        }
    }
}

fn has_meta(world: &Assignment<'_>, id: &str, name: &str) -> bool {
    world.cib.config.resources.iter().any(|resource| {
        let (own, meta, inner) = match resource {
            Resource::Primitive(p) => (&p.id, &p.meta, Vec::new()),
            Resource::Group(g) => (&g.id, &g.meta, g.members.iter().collect()),
            Resource::Clone(c) => {
                let inner = match &c.child {
                    CloneChild::Primitive(p) => vec![p],
                    CloneChild::Group(g) if g.id == id => {
                        return g.meta.iter().any(|set| set.get(name).is_some());
                    }
                    CloneChild::Group(g) => g.members.iter().collect(),
                };
                (&c.id, &c.meta, inner)
            }
            Resource::Bundle(b) => (&b.id, &b.meta, b.primitive.iter().collect()),
        };
        let is_set = |sets: &[rota_cib::nvset::NvSet]| sets.iter().any(|s| s.get(name).is_some());
        (own == id && is_set(meta)) || inner.iter().any(|p| p.id == id && is_set(&p.meta))
    })
}

/// Reports a resource's utilization and a node's capacity.
pub(super) fn utilization_reason(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> Reason {
    let pair = |name: &Text, value: i64| format_smolstr!("{name}={value}");
    let needs = world.conf(rid).map_or_else(Vec::new, |conf| {
        let number = |value: &Text| lenient_integer(value).unwrap_or(0);
        conf.utilization.iter().map(|(n, v)| pair(n, number(v))).collect()
    });
    let has = world.nodes[nid].capacity.iter().map(|(n, v)| pair(n, *v)).collect();
    Reason::Utilization { needs, has }
}

/// The resource and node names to use in an explanation.
pub(super) fn render_context<'w>(
    world: &'w Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
) -> RenderContext<'w> {
    let rsc = &world.rscs[rid];
    let resource = if rsc.anonymous { &rsc.conf_id } else { &rsc.id };
    RenderContext { resource, node: &world.nodes[nid].name }
}
