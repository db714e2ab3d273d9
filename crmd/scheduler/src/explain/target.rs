//! Resolves a resource id to the primitives to explain.

use rota_cib::Text;
use rota_cib::constraint::Role;

use super::ActionExplanation;
use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx, ResourceKind};

/// The subject of an explanation: a primitive, or all instances of a primitive in an anonymous clone.
#[derive(Clone, Debug)]
pub(super) struct ExplainTarget {
    /// The resource name shown in the explanation.
    pub name: Text,
    /// The primitive, or the clone instances, that this target represents.
    pub primitives: Vec<ResourceIdx>,
    /// The clone or bundle that the primitives are instances of, if any.
    pub clone_or_bundle: Option<ResourceIdx>,
}

impl ExplainTarget {
    fn for_primitive(world: &Assignment<'_>, rid: ResourceIdx) -> Self {
        Self {
            name: world.rscs[rid].id.clone(),
            primitives: vec![rid],
            clone_or_bundle: instance_owner(world, rid),
        }
    }

    /// The instance to explain for a node: the one assigned to it, else one active on it, else an unassigned one.
    pub fn instance_on(&self, world: &Assignment<'_>, nid: NodeIdx) -> ResourceIdx {
        let find = |wanted: &dyn Fn(ResourceIdx) -> bool| {
            self.primitives.iter().copied().find(|&l| wanted(l))
        };
        let next = |l: ResourceIdx| world.placement[l].next_role.unwrap_or(Role::Stopped);
        find(&|l| world.placement[l].assigned == Some(nid) && next(l) > Role::Stopped)
            .or_else(|| find(&|l| world.rscs[l].running_on.contains(&nid)))
            .or_else(|| find(&|l| world.placement[l].assigned.is_none()))
            .or_else(|| self.primitives.last().copied())
            .unwrap_or_default()
    }

    /// Whether an explained action belongs to one of this target's primitives.
    pub fn owns_action(&self, world: &Assignment<'_>, explained: &ActionExplanation) -> bool {
        explained.resource.as_ref().is_some_and(|id| {
            self.primitives
                .iter()
                .any(|&l| world.rscs[l].id == *id || world.rscs[l].history_id == *id)
        })
    }
}

fn instance_owner(world: &Assignment<'_>, rid: ResourceIdx) -> Option<ResourceIdx> {
    world.instance_owner(rid)
}

/// Resolves a resource ID to the targets to explain; `None` if no resource has that ID.
pub(super) fn find(world: &Assignment<'_>, id: &str) -> Option<Vec<ExplainTarget>> {
    if let Some(&rid) = world.rsc_by_id.get(id) {
        return Some(targets_of(world, rid));
    }
    // Fall back to the configured ID of a primitive or group inside a clone.
    let inside: Vec<ResourceIdx> =
        world.rscs.ids().filter(|&r| world.rscs[r].conf_id == id).collect();
    let &first = inside.first()?;
    if world.rscs[first].is_primitive() {
        return Some(instance_targets(world, &inside));
    }
    let owner = world.instance_owner(first)?;
    Some(targets_of(world, owner))
}

fn targets_of(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<ExplainTarget> {
    let leaves = world.leaves(rid);
    match world.rscs[rid].kind {
        ResourceKind::Primitive => vec![ExplainTarget::for_primitive(world, rid)],
        ResourceKind::Group { .. } => {
            leaves.iter().map(|&l| ExplainTarget::for_primitive(world, l)).collect()
        }
        ResourceKind::Bundle(_) => {
            let of = |wanted: bool| {
                leaves
                    .iter()
                    .copied()
                    .filter(move |&l| world.rscs[l].remote_node.is_none() == wanted)
            };
            of(true).map(|l| ExplainTarget::for_primitive(world, l)).collect()
        }
        ResourceKind::Clone(_) => {
            let mut names: Vec<&Text> = Vec::new();
            for &leaf in &leaves {
                if !names.contains(&&world.rscs[leaf].conf_id) {
                    names.push(&world.rscs[leaf].conf_id);
                }
            }
            let of = |name: &Text| -> Vec<ResourceIdx> {
                leaves.iter().copied().filter(|&l| world.rscs[l].conf_id == *name).collect()
            };
            names.iter().flat_map(|name| instance_targets(world, &of(name))).collect()
        }
    }
}

/// One target per unique instance, or one for all anonymous instances.
fn instance_targets(world: &Assignment<'_>, leaves: &[ResourceIdx]) -> Vec<ExplainTarget> {
    match leaves.first() {
        Some(&first) if world.rscs[first].anonymous => {
            let name = world.rscs[first].conf_id.clone();
            vec![ExplainTarget {
                name,
                primitives: leaves.to_vec(),
                clone_or_bundle: instance_owner(world, first),
            }]
        }
        _ => leaves.iter().map(|&l| ExplainTarget::for_primitive(world, l)).collect(),
    }
}

/// All resource IDs for which an explanation can be requested.
pub(super) fn resource_ids(world: &Assignment<'_>) -> Vec<Text> {
    let mut names: Vec<Text> = Vec::new();
    for rsc in world.rscs.iter() {
        if !names.contains(&rsc.conf_id) {
            names.push(rsc.conf_id.clone());
        }
    }
    names.extend(world.connections.iter().map(|it| world.nodes[it.node].name.clone()));
    names
}
