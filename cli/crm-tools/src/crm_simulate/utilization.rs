//! Node capacities before and after placement.

use rota_cib::Cib;
use rota_cib::nvset::NvSet;
use rota_scheduler::Plan;
use rota_types::strip_instance_suffix;

/// Utilization attributes, each as a name and an amount.
type Capacities = Vec<(String, i64)>;

fn parse_capacities(sets: &[NvSet]) -> Capacities {
    let mut found = Capacities::new();
    for pair in sets.iter().flat_map(|set| &set.pairs) {
        let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
        if !found.iter().any(|(known, _)| name == known) {
            found.push((name.to_string(), value.parse().unwrap_or(0)));
        }
    }
    found.sort();
    found
}

fn capacity_line(label: &str, node: &str, amounts: &Capacities) -> String {
    let shown: String = amounts.iter().map(|(name, amount)| format!(" {name}={amount}")).collect();
    format!("{label}: {node} capacity:{shown}")
}

/// The original and the remaining capacity of each node.
pub fn utilization_lines(cib: &Cib, plan: &Plan) -> Vec<String> {
    let mut nodes: Vec<(&str, Capacities)> = cib
        .config
        .nodes
        .iter()
        .map(|n| (n.uname.as_str(), parse_capacities(&n.utilization)))
        .collect();
    nodes.sort();
    let mut lines: Vec<String> =
        nodes.iter().map(|(n, capacities)| capacity_line("Original", n, capacities)).collect();
    let primitives: Vec<_> = cib.config.resources.iter().flat_map(|r| r.primitives()).collect();
    for placed in &plan.placements {
        let id = strip_instance_suffix(&placed.resource);
        let primitive = primitives.iter().find(|primitive| primitive.id == id);
        let host = nodes
            .iter_mut()
            .find(|(name, _)| placed.node.as_ref().is_some_and(|node| node.as_str() == *name));
        let (Some(primitive), Some((_, capacities))) = (primitive, host) else { continue };
        for (name, required) in parse_capacities(&primitive.utilization) {
            let capacity = capacities.iter_mut().find(|(known, _)| *known == name);
            capacity.into_iter().for_each(|(_, amount)| *amount -= required);
        }
    }
    lines.extend(nodes.iter().map(|(node, remaining)| capacity_line("Remaining", node, remaining)));
    lines
}
