//! Generates nodes with their states and attributes.

use super::{CibGenerator, Feature, pair};
use crate::xml::Element;

/// A node's membership state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeState {
    /// A full member.
    Online,
    /// Shut down gracefully.
    Offline,
    /// Lost.
    Unclean,
    /// In the membership, but not yet in the process group.
    Joining,
    /// About to leave.
    Leaving,
    /// Never seen.
    Unseen,
}

/// A node of the document.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// Number and name.
    pub id: usize,
    pub name: String,
    pub state: NodeState,
}

/// The nodes of the configuration.
pub(crate) fn nodes_section(generator: &mut CibGenerator) -> Element {
    let count = *generator.rng.pick(&[2, 3, 3, 3, 4, 4, 5]);
    let mut section = Element::new("nodes");
    for id in 1..=count {
        let state = if id == 1 { NodeState::Online } else { random_state(generator) };
        let name = format!("node{id}");
        let mut node = Element::new("node").with_attr("id", id).with_attr("uname", &name);
        let attributes = random_attributes(generator);
        node = node.with_children(generator.nvset("instance_attributes", &attributes));
        if generator.is_enabled(Feature::Utilization) {
            let capacity = [pair("cpu", generator.rng.between(0, 6)), pair("ram", 10)];
            let named = generator.rng.between(1, 2);
            node = node.with_children(generator.nvset("utilization", &capacity[..named]));
        }
        generator.nodes.push(Node { id, name, state });
        section.children.push(node);
    }
    section
}

fn random_state(generator: &mut CibGenerator) -> NodeState {
    if generator.chance_if_enabled(Feature::Unclean, 30) {
        NodeState::Unclean
    } else if generator.chance_if_enabled(Feature::Offline, 30) {
        if generator.rng.chance(15) { NodeState::Unseen } else { NodeState::Offline }
    } else if generator.chance_if_enabled(Feature::Passage, 40) {
        if generator.rng.chance(50) { NodeState::Joining } else { NodeState::Leaving }
    } else {
        NodeState::Online
    }
}

fn random_attributes(generator: &mut CibGenerator) -> Vec<(String, String)> {
    let mut pairs = Vec::new();
    if generator.chance_if_enabled(Feature::Standby, 30) {
        pairs.push(pair("standby", "on"));
    }
    if generator.chance_if_enabled(Feature::Maintenance, 15) {
        pairs.push(pair("maintenance", "true"));
    }
    if generator.chance_if_enabled(Feature::Rules, 60) {
        pairs.push(pair("site", generator.rng.pick(&["north", "south"])));
    }
    if generator.chance_if_enabled(Feature::Rules, 30) {
        pairs.push(pair("load", generator.rng.between(1, 3) * 10));
    }
    pairs
}

impl NodeState {
    /// What the status says: `in_ccm`, `crmd`, `join`, `expected`.
    pub(crate) const fn status_attributes(self) -> [&'static str; 4] {
        match self {
            Self::Online | Self::Leaving => ["true", "online", "member", "member"],
            Self::Offline | Self::Unseen => ["false", "offline", "down", "down"],
            Self::Unclean => ["false", "offline", "down", "member"],
            Self::Joining => ["true", "offline", "down", "down"],
        }
    }
}
