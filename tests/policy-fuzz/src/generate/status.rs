//! Generates the status section: node states, attributes and operation histories.

use std::collections::BTreeMap;

use super::nodes::NodeState;
use super::operation_history::{InstanceState, lrm_resource_element};
use super::{CibGenerator, CloneSettings, Feature, NOW, PrimitiveSpec, pair};
use crate::xml::Element;

/// The histories and attributes collected for one node.
#[derive(Default)]
struct NodeStatus {
    histories: Vec<Element>,
    attributes: Vec<(String, String)>,
    last_call_id: usize,
}

/// The whole status.
pub(crate) fn status_section(generator: &mut CibGenerator) -> Element {
    let mut statuses: BTreeMap<usize, NodeStatus> = BTreeMap::new();
    // The cluster's stage: 0 is unprobed, 1 is all stopped, 2 is running.
    let age = *generator.rng.pick(&[0, 1, 2, 2, 2, 2]);
    let mut locations: BTreeMap<String, usize> = BTreeMap::new();
    let leaves = generator.primitives.clone();
    for primitive in &leaves {
        let states = match (age, primitive.clone) {
            (0, _) => Vec::new(),
            (1, _) => generator
                .nodes
                .iter()
                .map(|n| (n.id, primitive.id.clone(), InstanceState::ProbedStopped))
                .collect(),
            (_, Some(cloned)) => clone_states(generator, primitive, cloned, &mut locations),
            (_, None) => primitive_states(generator, primitive, &mut locations),
        };
        for (node, name, instance_state) in states {
            add_instance_history(
                generator,
                primitive,
                node,
                &name,
                instance_state,
                statuses.entry(node).or_default(),
            );
        }
    }
    if age == 2 && generator.is_enabled(Feature::Orphans) {
        add_orphan(generator, &mut statuses);
    }
    let mut section = Element::new("status").with_children(tickets_section(generator));
    for at in 0..generator.nodes.len() {
        let node_status = statuses.remove(&generator.nodes[at].id).unwrap_or_default();
        let state = node_state_element(generator, at, node_status);
        section.children.extend(state);
    }
    section
}

fn tickets_section(generator: &mut CibGenerator) -> Option<Element> {
    let mut section = Element::new("tickets");
    for name in generator.tickets.clone() {
        if generator.rng.chance(70) {
            let granted = generator.rng.chance(60);
            let mut ticket =
                Element::new("ticket_state").with_attr("id", name).with_attr("granted", granted);
            if generator.rng.chance(20) {
                ticket = ticket.with_attr("standby", "true");
            }
            section.children.push(ticket);
        }
    }
    (!section.children.is_empty()).then_some(section)
}

fn node_state_element(
    generator: &mut CibGenerator,
    at: usize,
    node_status: NodeStatus,
) -> Option<Element> {
    let node = generator.nodes[at].clone();
    if node.state == NodeState::Unseen {
        return None;
    }
    let [in_ccm, crmd, join, expected] = node.state.status_attributes();
    let mut element =
        Element::new("node_state").with_attr("id", node.id).with_attr("uname", &node.name);
    element = element.with_attr("in_ccm", in_ccm).with_attr("crmd", crmd).with_attr("join", join);
    element = element.with_attr("expected", expected);
    let mut attributes = node_status.attributes;
    if node.state == NodeState::Leaving {
        attributes.push(pair("shutdown", NOW - 10));
    }
    if generator.chance_if_enabled(Feature::Standby, 10) {
        attributes.push(pair("standby", "on"));
    }
    if let Some(set) = generator.nvset("instance_attributes", &attributes) {
        let holder = Element::new("transient_attributes").with_attr("id", node.id);
        element = element.with_child(holder.with_child(set));
    }
    // A node that shut down gracefully may or may not keep its history.
    let keeps = match node.state {
        NodeState::Online | NodeState::Unclean | NodeState::Leaving => true,
        NodeState::Offline | NodeState::Joining => generator.rng.chance(30),
        NodeState::Unseen => false,
    };
    if keeps {
        let lrm = Element::new("lrm").with_attr("id", node.id);
        element = element.with_child(
            lrm.with_child(Element::new("lrm_resources").with_children(node_status.histories)),
        );
    }
    Some(element)
}

fn add_instance_history(
    generator: &mut CibGenerator,
    primitive: &PrimitiveSpec,
    node: usize,
    name: &str,
    instance_state: InstanceState,
    node_status: &mut NodeStatus,
) {
    let named = format!("node{node}");
    let changed = instance_state.is_active() && generator.chance_if_enabled(Feature::Changed, 25);
    node_status.histories.push(lrm_resource_element(
        primitive,
        name,
        &named,
        instance_state,
        changed,
        &mut node_status.last_call_id,
    ));
    if let Some((task, interval)) = instance_state.failed_operation(primitive)
        && generator.rng.chance(85)
    {
        let fatal =
            matches!(instance_state, InstanceState::FailedStart | InstanceState::FailedStop);
        let count =
            if fatal { "INFINITY".to_owned() } else { generator.rng.between(1, 3).to_string() };
        node_status.attributes.push(pair(&format!("fail-count-{name}#{task}_{interval}"), count));
        node_status
            .attributes
            .push(pair(&format!("last-failure-{name}#{task}_{interval}"), NOW - 60));
    }
    if primitive.clone.is_some_and(|c| c.promotable)
        && instance_state.is_active()
        && generator.rng.chance(75)
    {
        let score = generator.rng.pick(&["5", "10", "10", "100", "-INFINITY"]);
        node_status.attributes.push(pair(&format!("master-{name}"), score));
    }
}

/// A random history for an inactive instance.
fn random_inactive_state(generator: &mut CibGenerator) -> Option<InstanceState> {
    if generator.rng.chance(4) {
        return None;
    }
    if generator.chance_if_enabled(Feature::Failures, 6) {
        return Some(
            *generator.rng.pick(&[InstanceState::NotInstalled, InstanceState::FailedProbe]),
        );
    }
    if generator.chance_if_enabled(Feature::Pending, 8) {
        return Some(InstanceState::Probing);
    }
    Some(*generator.rng.pick(&[
        InstanceState::ProbedStopped,
        InstanceState::ProbedStopped,
        InstanceState::Stopped,
    ]))
}

/// A random history for an active instance.
fn random_active_state(
    generator: &mut CibGenerator,
    promotable: bool,
    promoted: bool,
) -> InstanceState {
    if generator.chance_if_enabled(Feature::Failures, 25) {
        let states = [
            InstanceState::FailedStart,
            InstanceState::FailedStop,
            InstanceState::FailedMonitor(1),
            InstanceState::FailedMonitor(7),
            InstanceState::FailedMonitor(1),
            InstanceState::FailedPromote,
            InstanceState::FailedDemote,
        ];
        return states[generator.rng.below(if promotable { 7 } else { 5 })];
    }
    if generator.chance_if_enabled(Feature::Pending, 25) {
        let states = [InstanceState::Starting, InstanceState::Stopping, InstanceState::Promoting];
        return states[generator.rng.below(if promotable { 3 } else { 2 })];
    }
    if promoted {
        return InstanceState::Promoted;
    }
    if promotable && generator.rng.chance(10) {
        return InstanceState::Demoted;
    }
    if generator.rng.chance(6) { InstanceState::ProbedRunning } else { InstanceState::Running }
}

/// A random node that can have active resources.
fn pick_active_node(generator: &mut CibGenerator) -> usize {
    for _ in 0..4 {
        let at = generator.rng.below(generator.nodes.len());
        let node = &generator.nodes[at];
        match node.state {
            NodeState::Online | NodeState::Unclean | NodeState::Leaving => return node.id,
            NodeState::Offline | NodeState::Joining | NodeState::Unseen => {}
        }
    }
    generator.nodes[0].id
}

type InstanceStates = Vec<(usize, String, InstanceState)>;

fn primitive_states(
    generator: &mut CibGenerator,
    primitive: &PrimitiveSpec,
    locations: &mut BTreeMap<String, usize>,
) -> InstanceStates {
    let fresh = pick_active_node(generator);
    // Members of a group are together, mostly.
    let mut at = *locations.entry(primitive.top_level_id.clone()).or_insert(fresh);
    if generator.rng.chance(4) {
        at = fresh;
    }
    let runs = generator.rng.chance(85);
    let second =
        generator.chance_if_enabled(Feature::Twice, 20).then(|| pick_active_node(generator));
    let mut states = Vec::new();
    for node in 1..=generator.nodes.len() {
        let here = runs && (node == at || second == Some(node));
        let instance_state = if here {
            Some(random_active_state(generator, false, false))
        } else {
            random_inactive_state(generator)
        };
        states.extend(
            instance_state.map(|instance_state| (node, primitive.id.clone(), instance_state)),
        );
    }
    states
}

fn clone_states(
    generator: &mut CibGenerator,
    primitive: &PrimitiveSpec,
    cloned: CloneSettings,
    locations: &mut BTreeMap<String, usize>,
) -> InstanceStates {
    let mut states = Vec::new();
    let fresh = pick_active_node(generator);
    let promoted = *locations.entry(primitive.top_level_id.clone()).or_insert(fresh);
    let has_promoted = cloned.promotable && generator.rng.chance(75);
    if cloned.unique {
        for number in 0..cloned.max {
            // Members of one instance of a group are together.
            let key = format!("{}:{number}", primitive.top_level_id);
            let fresh = pick_active_node(generator);
            let at = *locations.entry(key).or_insert(fresh);
            let name = format!("{}:{number}", primitive.id);
            for node in 1..=generator.nodes.len() {
                let here = node == at && generator.rng.chance(85);
                let leads = has_promoted && number == 0;
                let instance_state = if here {
                    Some(random_active_state(generator, cloned.promotable, leads))
                } else {
                    random_inactive_state(generator)
                };
                states.extend(
                    instance_state.map(|instance_state| (node, name.clone(), instance_state)),
                );
            }
        }
        return states;
    }
    let mut left = cloned.max;
    for node in 1..=generator.nodes.len() {
        let here = left > 0 && generator.rng.chance(80);
        left -= usize::from(here);
        let instance_state = if here {
            Some(random_active_state(
                generator,
                cloned.promotable,
                has_promoted && node == promoted,
            ))
        } else {
            random_inactive_state(generator)
        };
        states.extend(
            instance_state.map(|instance_state| (node, primitive.id.clone(), instance_state)),
        );
    }
    states
}

/// Adds the history of a resource that is no longer configured.
fn add_orphan(generator: &mut CibGenerator, statuses: &mut BTreeMap<usize, NodeStatus>) {
    let primitive = PrimitiveSpec {
        id: "gone".into(),
        top_level_id: "gone".into(),
        clone: None,
        params: Vec::new(),
        monitors: vec![(10, None)],
        stonith: false,
    };
    let at = pick_active_node(generator);
    for node in 1..=generator.nodes.len() {
        let instance_state =
            if node == at { InstanceState::Running } else { InstanceState::ProbedStopped };
        add_instance_history(
            generator,
            &primitive,
            node,
            "gone",
            instance_state,
            statuses.entry(node).or_default(),
        );
    }
}
