//! The limits on each resource as the scheduler interprets them. The admission check counts instances against them.

use std::collections::BTreeMap;

use rota_cib::{Text, options};
use rota_instance::identity::{Access, DefinitionStatus};
use rota_instance::management::Management;
use rota_types::strip_instance_suffix;

use crate::assign::Assignment;
use crate::model::{FenceTrigger, NodeIdx, NodeType, Requires, ResourceIdx};
use crate::schedule::probe::is_discovery_enabled;

/// The limits of all configured primitives in one scheduler run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConfiguredLimits {
    by_resource: BTreeMap<Text, ResourceLimits>,
    /// Each node's index in `ResourceLimits::probed_nodes`.
    node_positions: BTreeMap<Text, usize>,
    /// The definitions in use that the configuration no longer has, by instance, node and digest.
    retired: BTreeMap<(Text, Text, Text), DefinitionStatus>,
    fence_triggers: BTreeMap<Text, FenceTrigger>,
    management: Management,
}

/// The limits of a primitive, or of one instance of a globally unique clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResourceLimits {
    /// How many instances may be active in the cluster; `None` allows one on each node.
    pub active_max: Option<u32>,
    /// Whether instances with other numbers are different services.
    pub is_unique: bool,
    /// How many instances may be promoted.
    pub promoted_max: u32,
    /// Whether the resource is a fence device.
    pub is_fence_device: bool,
    /// Whether a start waits until lost nodes are fenced.
    pub requires_fencing: bool,
    probed_nodes: Vec<bool>,
}

impl ConfiguredLimits {
    pub(crate) fn from_assignment(world: &Assignment<'_>) -> Self {
        // Members come first: each of thousands of remote nodes may have a fence device, and only members probe those.
        let mut nodes: Vec<NodeIdx> = world.nodes.ids().collect();
        nodes.sort_by_key(|&nid| world.nodes[nid].is_remote());
        let members = &nodes[..nodes.partition_point(|&nid| !world.nodes[nid].is_remote())];
        let mut by_resource = BTreeMap::new();
        for (rid, rsc) in world.rscs.enumerate().filter(|(_, it)| it.is_primitive() && !it.orphan) {
            let name = if rsc.anonymous { &rsc.conf_id } else { &rsc.id };
            let runs_on_members = world.is_fence_device(rid) || rsc.remote_node.is_some();
            let nodes = if runs_on_members { members } else { &nodes };
            by_resource.entry(name.clone()).or_insert_with(|| resource_limits(world, rid, nodes));
        }
        let names = nodes.iter().map(|&nid| world.nodes[nid].name.clone());
        let retired = world.retired_definitions.iter().map(|(it, status)| {
            ((it.instance.clone(), it.node.clone(), it.digest.clone()), *status)
        });
        let triggers = nodes.iter().filter_map(|&nid| {
            Some((world.nodes[nid].name.clone(), world.presence[nid].fence_trigger.clone()?))
        });
        Self {
            by_resource,
            node_positions: names.zip(0..).collect(),
            retired: retired.collect(),
            fence_triggers: triggers.collect(),
            management: crate::management::read(world),
        }
    }

    /// What the cluster manages according to this scheduler run.
    pub const fn management(&self) -> &Management {
        &self.management
    }

    /// The nodes that this scheduler run fences for a reason other than their loss.
    pub const fn fence_triggers(&self) -> &BTreeMap<Text, FenceTrigger> {
        &self.fence_triggers
    }

    /// The names and nodes of the instances that may be running with a deleted or superseded definition.
    pub fn retired_instances(&self) -> impl Iterator<Item = (&Text, &Text)> {
        self.retired.keys().map(|(instance, node, _)| (instance, node))
    }

    /// How the definition with this digest, which an instance may be running with, relates to the configuration.
    pub fn definition_status(
        &self,
        instance: &Text,
        node: &Text,
        digest: &Text,
    ) -> DefinitionStatus {
        let retired = self.retired.get(&(instance.clone(), node.clone(), digest.clone()));
        retired.copied().unwrap_or(DefinitionStatus::Current)
    }

    /// The limits for an instance name; `None` if the configuration has no such instance.
    pub fn get(&self, instance: &str) -> Option<&ResourceLimits> {
        let by_primitive = || self.by_resource.get(strip_instance_suffix(instance));
        self.by_resource.get(instance).or_else(by_primitive)
    }

    /// Whether a resource must be probed on a node. That holds for any node added since the scheduler ran.
    pub fn requires_probe(&self, resource: &ResourceLimits, node: &str) -> bool {
        let position = self.node_positions.get(node);
        position.is_none_or(|&position| resource.probed_nodes.get(position) == Some(&true))
    }
}

impl ResourceLimits {
    /// What a start of the resource does with its service.
    pub const fn start_access(&self) -> Access {
        if self.active_max.is_some() { Access::Start } else { Access::LocalStart }
    }
}

pub(crate) fn resource_limits(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nodes: &[NodeIdx],
) -> ResourceLimits {
    let (rsc, is_fence_device) = (&world.rscs[rid], world.is_fence_device(rid));
    let owner = world.instance_owner(rid).map(|owner| &world.rscs[owner]);
    let clone = owner.and_then(|owner| Some((owner.clone_conf()?, &owner.meta.pairs)));
    let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
    let active_max = match clone {
        // Starting a device or a connection only tests it.
        _ if is_fence_device || rsc.remote_node.is_some() => None,
        // The containers limit a bundled resource.
        Some(_) if world.in_bundle(rid) => None,
        Some((conf, meta)) if !conf.unique => options::CLONE_MAX.get(meta).map(|_| count(conf.max)),
        _ => Some(1),
    };
    let is_probed = |&nid: &NodeIdx| {
        let node = &world.nodes[nid];
        world.props.startup_probes
            && node.discovery_enabled
            && node.kind != NodeType::Ping
            && is_discovery_enabled(world, rid, nid)
    };
    ResourceLimits {
        active_max,
        is_unique: clone.is_some_and(|(conf, _)| conf.unique),
        promoted_max: clone.map_or(0, |(conf, _)| count(conf.promoted_max)),
        is_fence_device,
        requires_fencing: matches!(rsc.meta.requires, Requires::Fencing | Requires::Unfencing),
        probed_nodes: nodes.iter().map(is_probed).collect(),
    }
}
