//! Generates constraints of all kinds.

use super::{CibGenerator, Feature, TopLevelResource};
use crate::xml::Element;

const ROLES: [&str; 3] = ["Master", "Slave", "Started"];

/// Generates one constraint, if suitable resources exist.
type ConstraintGenerator = fn(&mut CibGenerator) -> Option<Element>;

/// All constraints.
pub(crate) fn constraints_section(generator: &mut CibGenerator) -> Element {
    let mut section = Element::new("constraints");
    let makers: [(Feature, usize, ConstraintGenerator); 7] = [
        (Feature::Location, 3, random_location),
        (Feature::Rules, 2, random_location_rule),
        (Feature::Colocation, 3, random_colocation),
        (Feature::ColocationSets, 1, colocation_sets),
        (Feature::Order, 3, random_order),
        (Feature::OrderSets, 1, order_sets),
        (Feature::Tickets, 2, random_ticket),
    ];
    for (feature, max_count, make) in makers {
        if generator.is_enabled(feature) {
            for _ in 0..generator.rng.between(1, max_count) {
                let made = make(generator);
                section.children.extend(made);
            }
        }
    }
    if generator.is_enabled(Feature::OptIn) {
        let tops: Vec<String> = generator.top_level.iter().map(|top| top.id.clone()).collect();
        for top in tops {
            if generator.rng.chance(80) {
                let id = generator.next_id("optin");
                let element =
                    Element::new("rsc_location").with_attr("id", id).with_attr("rsc", top);
                section.children.push(element.with_children(Some(all_nodes_rule(generator))));
            }
        }
    }
    section
}

fn all_nodes_rule(generator: &mut CibGenerator) -> Element {
    let (rule, test) = (generator.next_id("rule"), generator.next_id("expr"));
    Element::new("rule").with_attr("id", rule).with_attr("score", 0).with_child(
        Element::new("expression")
            .with_attr("id", test)
            .with_attr("attribute", "#uname")
            .with_attr("operation", "defined"),
    )
}

fn pick_top_level(generator: &mut CibGenerator) -> TopLevelResource {
    let at = generator.rng.below(generator.top_level.len());
    generator.top_level[at].clone()
}

/// A resource for a constraint: usually a top-level one, sometimes a group member.
fn pick_resource(generator: &mut CibGenerator) -> TopLevelResource {
    if generator.rng.chance(12) {
        let members: Vec<String> = generator
            .primitives
            .iter()
            .filter(|leaf| leaf.clone.is_none() && !leaf.stonith)
            .map(|leaf| leaf.id.clone())
            .collect();
        if !members.is_empty() {
            let id = generator.rng.pick(&members).clone();
            return TopLevelResource { id, promotable: false };
        }
    }
    pick_top_level(generator)
}

fn pick_resource_pair(
    generator: &mut CibGenerator,
) -> Option<(TopLevelResource, TopLevelResource)> {
    let first = pick_resource(generator);
    let second = (0..5).map(|_| pick_resource(generator)).find(|t| {
        t.id != first.id && !t.id.starts_with(&first.id) && !first.id.starts_with(&t.id)
    })?;
    Some((first, second))
}

fn pick_role(generator: &mut CibGenerator, resource: &TopLevelResource) -> Option<&'static str> {
    (resource.promotable && generator.rng.chance(60)).then(|| *generator.rng.pick(&ROLES))
}

fn random_location(generator: &mut CibGenerator) -> Option<Element> {
    let top = pick_resource(generator);
    let node = generator.rng.below(generator.nodes.len());
    let id = generator.next_id("location");
    let mut element = Element::new("rsc_location").with_attr("id", id).with_attr("rsc", &top.id);
    if let Some(role) = pick_role(generator, &top) {
        element = element.with_attr("role", role);
    }
    element = element
        .with_attr("score", generator.random_score())
        .with_attr("node", &generator.nodes[node].name);
    if generator.rng.chance(10) {
        let how = *generator.rng.pick(&["never", "exclusive"]);
        element = element.with_attr("resource-discovery", how);
    }
    Some(element)
}

fn random_location_rule(generator: &mut CibGenerator) -> Option<Element> {
    let top = pick_top_level(generator);
    let (id, rule, test) =
        (generator.next_id("location"), generator.next_id("rule"), generator.next_id("expr"));
    let mut made =
        Element::new("rule").with_attr("id", rule).with_attr("score", generator.random_score());
    if let Some(role) = pick_role(generator, &top) {
        made = made.with_attr("role", role);
    }
    let mut test = Element::new("expression").with_attr("id", test);
    test = match generator.rng.below(3) {
        0 => test
            .with_attr("attribute", "site")
            .with_attr("operation", "eq")
            .with_attr("value", "north"),
        1 => test.with_attr("attribute", "site").with_attr("operation", "not_defined"),
        _ => test
            .with_attr("attribute", "load")
            .with_attr("operation", "gt")
            .with_attr("type", "number")
            .with_attr("value", 10),
    };
    made = made.with_child(test);
    Some(
        Element::new("rsc_location").with_attr("id", id).with_attr("rsc", &top.id).with_child(made),
    )
}

fn random_colocation(generator: &mut CibGenerator) -> Option<Element> {
    let (dependent, primary) = pick_resource_pair(generator)?;
    let id = generator.next_id("colocation");
    let mut element =
        Element::new("rsc_colocation").with_attr("id", id).with_attr("rsc", &dependent.id);
    element =
        element.with_attr("with-rsc", &primary.id).with_attr("score", generator.random_score());
    if let Some(role) = pick_role(generator, &dependent) {
        element = element.with_attr("rsc-role", role);
    }
    if let Some(role) = pick_role(generator, &primary) {
        element = element.with_attr("with-rsc-role", role);
    }
    if generator.rng.chance(5) {
        element = element.with_attr("node-attribute", "site");
    }
    if generator.rng.chance(5) {
        element = element.with_attr("influence", "false");
    }
    Some(element)
}

/// At least `min_count` distinct top-level resources in random order.
fn pick_resources(generator: &mut CibGenerator, min_count: usize) -> Option<Vec<TopLevelResource>> {
    let mut rest = generator.top_level.clone();
    let wanted = generator.rng.between(min_count, 4).min(rest.len());
    let mut taken = Vec::new();
    while taken.len() < wanted {
        let at = generator.rng.below(rest.len());
        taken.push(rest.remove(at));
    }
    (taken.len() >= min_count).then_some(taken)
}

fn random_resource_sets(generator: &mut CibGenerator, order: bool) -> Option<Vec<Element>> {
    let members = pick_resources(generator, 2)?;
    let cut = if generator.rng.chance(50) { members.len() } else { 1 };
    let mut sets = Vec::new();
    for part in [&members[..cut], &members[cut..]] {
        if part.is_empty() {
            continue;
        }
        let id = generator.next_id("set");
        let mut set = Element::new("resource_set").with_attr("id", id);
        if generator.rng.chance(30) {
            set = set.with_attr("sequential", "false");
            if order && generator.rng.chance(40) {
                set = set.with_attr("require-all", "false");
            }
        }
        if part.iter().all(|top| top.promotable) && generator.rng.chance(50) {
            if order {
                set = set.with_attr("action", "promote");
            } else {
                set = set.with_attr("role", "Master");
            }
        }
        let named = part.iter().map(|top| Element::new("resource_ref").with_attr("id", &top.id));
        sets.push(set.with_children(named));
    }
    Some(sets)
}

fn colocation_sets(generator: &mut CibGenerator) -> Option<Element> {
    let sets = random_resource_sets(generator, false)?;
    let id = generator.next_id("colocation");
    let score = *generator.rng.pick(&["INFINITY", "INFINITY", "100"]);
    Some(
        Element::new("rsc_colocation")
            .with_attr("id", id)
            .with_attr("score", score)
            .with_children(sets),
    )
}

fn order_sets(generator: &mut CibGenerator) -> Option<Element> {
    let sets = random_resource_sets(generator, true)?;
    let id = generator.next_id("order");
    let kind = *generator.rng.pick(&["Mandatory", "Mandatory", "Optional"]);
    Some(Element::new("rsc_order").with_attr("id", id).with_attr("kind", kind).with_children(sets))
}

fn random_order(generator: &mut CibGenerator) -> Option<Element> {
    let (first, then) = pick_resource_pair(generator)?;
    let id = generator.next_id("order");
    let mut element = Element::new("rsc_order").with_attr("id", id).with_attr("first", &first.id);
    element = element.with_attr("then", &then.id);
    let kinds = ["Mandatory", "Mandatory", "Mandatory", "Optional", "Optional", "Serialize"];
    let kind = *generator.rng.pick(&kinds);
    element = element.with_attr("kind", kind);
    if kind != "Serialize" && generator.rng.chance(15) {
        element = element.with_attr("symmetrical", "false");
    }
    if first.promotable && generator.rng.chance(60) {
        element =
            element.with_attr("first-action", *generator.rng.pick(&["promote", "start", "demote"]));
    } else if generator.rng.chance(4) {
        element = element.with_attr("first-action", "stop");
    }
    if then.promotable && generator.rng.chance(30) {
        element = element.with_attr("then-action", "promote");
    } else if element.get("first-action").is_some_and(|a| a == "promote" || a == "demote") {
        element = element.with_attr("then-action", "start");
    }
    if first.id != then.id && generator.rng.chance(3) {
        element = element.with_attr("require-all", "false");
    }
    Some(element)
}

fn random_ticket(generator: &mut CibGenerator) -> Option<Element> {
    let top = pick_top_level(generator);
    let name = *generator.rng.pick(&["ticketA", "ticketB"]);
    if !generator.tickets.iter().any(|t| t == name) {
        generator.tickets.push(name.to_owned());
    }
    let id = generator.next_id("ticket");
    let mut element = Element::new("rsc_ticket").with_attr("id", id).with_attr("rsc", &top.id);
    if top.promotable && generator.rng.chance(40) {
        element = element.with_attr("rsc-role", "Master");
    }
    let losses = ["stop", "freeze", "demote", "fence"];
    let loss = losses[generator.rng.below(if top.promotable { 4 } else { 2 })];
    Some(element.with_attr("ticket", name).with_attr("loss-policy", loss))
}
