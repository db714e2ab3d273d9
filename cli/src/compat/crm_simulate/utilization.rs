//! Node capacities before and after placement.

use rota_cib::Cib;
use rota_cib::nvset::NvSet;
use rota_ids::leaf;
use rota_policy::Plan;

/// Names with amounts.
type Amounts = Vec<(String, i64)>;

fn amounts(sets: &[NvSet]) -> Amounts {
    let mut found = Amounts::new();
    for pair in sets.iter().flat_map(|set| &set.pairs) {
        let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
        if !found.iter().any(|(known, _)| name == known) {
            found.push((name.to_string(), value.parse().unwrap_or(0)));
        }
    }
    found.sort();
    found
}

fn line(word: &str, node: &str, amounts: &Amounts) -> String {
    let shown: String = amounts.iter().map(|(name, amount)| format!(" {name}={amount}")).collect();
    format!("{word}: {node} capacity:{shown}")
}

/// The original and the remaining capacity of each node.
pub fn lines(cib: &Cib, plan: &Plan) -> Vec<String> {
    let mut nodes: Vec<(&str, Amounts)> =
        cib.config.nodes.iter().map(|n| (n.uname.as_str(), amounts(&n.utilization))).collect();
    nodes.sort();
    let mut lines: Vec<String> = nodes.iter().map(|(n, has)| line("Original", n, has)).collect();
    let primitives: Vec<_> = cib.config.resources.iter().flat_map(|r| r.primitives()).collect();
    for placed in &plan.placements {
        let id = leaf(&placed.resource);
        let primitive = primitives.iter().find(|primitive| primitive.id == id);
        let place = nodes
            .iter_mut()
            .find(|(name, _)| placed.node.as_ref().is_some_and(|node| node.as_str() == *name));
        let (Some(primitive), Some((_, has))) = (primitive, place) else { continue };
        for (name, wanted) in amounts(&primitive.utilization) {
            let room = has.iter_mut().find(|(known, _)| *known == name);
            room.into_iter().for_each(|(_, amount)| *amount -= wanted);
        }
    }
    lines.extend(nodes.iter().map(|(node, left)| line("Remaining", node, left)));
    lines
}
