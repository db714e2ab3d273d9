//! Resources: primitives, groups, clones of both.

use super::{CibGenerator, CloneSettings, Feature, PrimitiveSpec, TopLevelResource, pair};
use crate::xml::Element;

/// All resources, a fence device among them in half of the documents.
pub(crate) fn resources_section(generator: &mut CibGenerator) -> Element {
    let mut section = Element::new("resources");
    let wants_fencing = if generator.is_enabled(Feature::Unclean) { 85 } else { 45 };
    if generator.rng.chance(wants_fencing) {
        section.children.push(fence_device(generator));
    }
    for number in 1..=generator.rng.between(1, 6) {
        let top_level_id = format!("r{number}");
        let element = if generator.chance_if_enabled(Feature::Promotable, 35) {
            random_clone(generator, &top_level_id, true)
        } else if (generator.is_enabled(Feature::Clones) || generator.is_enabled(Feature::Unique))
            && generator.rng.chance(35)
        {
            random_clone(generator, &top_level_id, false)
        } else if generator.chance_if_enabled(Feature::Groups, 40) {
            random_group(generator, &top_level_id, &top_level_id, None)
        } else {
            random_primitive(generator, &top_level_id, &top_level_id, None)
        };
        let promotable = element.name == "clone" && element_is_promotable(&element);
        generator.top_level.push(TopLevelResource { id: top_level_id, promotable });
        section.children.push(element);
    }
    section
}

fn element_is_promotable(clone: &Element) -> bool {
    clone
        .children
        .iter()
        .flat_map(|set| &set.children)
        .any(|nv| nv.get("name") == Some("promotable") && nv.get("value") == Some("true"))
}

fn fence_device(generator: &mut CibGenerator) -> Element {
    generator.primitives.push(PrimitiveSpec {
        id: "fencing".into(),
        top_level_id: "fencing".into(),
        clone: None,
        params: Vec::new(),
        monitors: Vec::new(),
        stonith: true,
    });
    Element::new("primitive")
        .with_attr("id", "fencing")
        .with_attr("class", "stonith")
        .with_attr("type", "fence_x")
}

fn random_clone(generator: &mut CibGenerator, id: &str, promotable: bool) -> Element {
    let unique = generator.chance_if_enabled(Feature::Unique, 60);
    let nodes = generator.nodes.len();
    let mut meta = Vec::new();
    let mut clone_settings = CloneSettings { unique, promotable, max: nodes, node_max: 1 };
    if unique {
        meta.push(pair("globally-unique", "true"));
    }
    if generator.rng.chance(if unique { 80 } else { 25 }) {
        clone_settings.max = generator.rng.between(1, nodes + 1);
        meta.push(pair("clone-max", clone_settings.max));
    }
    if unique && generator.rng.chance(50) {
        clone_settings.node_max = generator.rng.between(1, 3);
        meta.push(pair("clone-node-max", clone_settings.node_max));
    }
    if promotable {
        meta.push(pair("promotable", "true"));
        if generator.rng.chance(25) {
            meta.push(pair("promoted-max", generator.rng.between(1, 2)));
        }
    }
    for (name, percent) in [("interleave", 40), ("ordered", 25)] {
        if generator.rng.chance(percent) {
            meta.push(pair(name, "true"));
        }
    }
    if generator.chance_if_enabled(Feature::Notify, 60) {
        meta.push(pair("notify", "true"));
    }
    if generator.rng.chance(8) {
        meta.push(pair("clone-min", generator.rng.between(1, 2)));
    }
    meta.extend(common_meta_attributes(generator, promotable));
    let inner = format!("{id}m");
    let element = Element::new("clone").with_attr("id", id);
    let meta = generator.nvset("meta_attributes", &meta);
    let child = if generator.chance_if_enabled(Feature::GroupClones, 40) {
        random_group(generator, &inner, id, Some(clone_settings))
    } else {
        random_primitive(generator, &inner, id, Some(clone_settings))
    };
    element.with_children(meta).with_child(child)
}

fn random_group(
    generator: &mut CibGenerator,
    id: &str,
    top_level_id: &str,
    clone_settings: Option<CloneSettings>,
) -> Element {
    let meta = if clone_settings.is_none() {
        common_meta_attributes(generator, false)
    } else {
        Vec::new()
    };
    let mut element = Element::new("group")
        .with_attr("id", id)
        .with_children(generator.nvset("meta_attributes", &meta));
    for number in 0..generator.rng.between(1, 3) {
        let member = format!("{id}{}", char::from(b'a' + u8::try_from(number).unwrap_or(0)));
        let member = random_primitive(generator, &member, top_level_id, clone_settings);
        element.children.push(member);
    }
    element
}

fn random_primitive(
    generator: &mut CibGenerator,
    id: &str,
    top_level_id: &str,
    clone_settings: Option<CloneSettings>,
) -> Element {
    let promotable = clone_settings.is_some_and(|c| c.promotable);
    let agent = if promotable { "Stateful" } else { "Dummy" };
    let mut element = Element::new("primitive").with_attr("id", id);
    element = element
        .with_attr("class", "ocf")
        .with_attr("provider", "pacemaker")
        .with_attr("type", agent);
    let mut params = Vec::new();
    if generator.rng.chance(15) {
        params.push(pair("state", format!("/run/{id}")));
    }
    element = element.with_children(generator.nvset("instance_attributes", &params));
    let alone = id == top_level_id;
    let mut meta = if alone || generator.rng.chance(10) {
        common_meta_attributes(generator, promotable)
    } else {
        Vec::new()
    };
    if !alone {
        meta.retain(|(name, _)| name != "target-role" || generator.rng.chance(30));
    }
    if generator.chance_if_enabled(Feature::Migrate, 50) && !promotable {
        meta.push(pair("allow-migrate", "true"));
    }
    element = element.with_children(generator.nvset("meta_attributes", &meta));
    if generator.chance_if_enabled(Feature::Utilization, 70) {
        let needs = [pair("cpu", generator.rng.between(1, 3))];
        element = element.with_children(generator.nvset("utilization", &needs));
    }
    let (operations, monitors) = random_operations(generator, promotable);
    element = element.with_children(operations);
    generator.primitives.push(PrimitiveSpec {
        id: id.into(),
        top_level_id: top_level_id.into(),
        clone: clone_settings,
        params,
        monitors,
        stonith: false,
    });
    element
}

/// Meta-attributes that anything may have.
fn common_meta_attributes(generator: &mut CibGenerator, promotable: bool) -> Vec<(String, String)> {
    let mut meta = Vec::new();
    if generator.chance_if_enabled(Feature::Stickiness, 40) {
        meta.push(pair("resource-stickiness", generator.rng.pick(&["0", "1", "50", "INFINITY"])));
    }
    if generator.chance_if_enabled(Feature::Priority, 50) {
        meta.push(pair("priority", generator.rng.pick(&["1", "5", "10", "-1"])));
    }
    if generator.chance_if_enabled(Feature::Failures, 40) {
        meta.push(pair("migration-threshold", generator.rng.between(1, 3)));
    }
    if generator.chance_if_enabled(Feature::Failures, 25) {
        meta.push(pair("failure-timeout", generator.rng.pick(&["30s", "600s"])));
    }
    if generator.chance_if_enabled(Feature::TargetRole, 40) {
        let roles: &[&str] = if promotable {
            &["Stopped", "Slave", "Master", "Started"]
        } else {
            &["Stopped", "Started"]
        };
        meta.push(pair("target-role", generator.rng.pick(roles)));
    }
    if generator.chance_if_enabled(Feature::Maintenance, 30) {
        let name = *generator.rng.pick(&["is-managed", "maintenance"]);
        meta.push(pair(name, name == "maintenance"));
    }
    if generator.chance_if_enabled(Feature::Twice, 40) {
        let how = generator.rng.pick(&["stop_start", "stop_only", "block", "stop_unexpected"]);
        meta.push(pair("multiple-active", how));
    }
    meta
}

type Monitors = Vec<(usize, Option<&'static str>)>;

fn random_operations(
    generator: &mut CibGenerator,
    promotable: bool,
) -> (Option<Element>, Monitors) {
    let mut monitors = Vec::new();
    if generator.rng.chance(60) {
        monitors.push((10, if promotable { Some("Slave") } else { None }));
        if promotable {
            monitors.push((11, Some("Master")));
        } else if generator.rng.chance(5) {
            monitors.push((13, Some("Stopped")));
        }
    }
    let mut element = Element::new("operations");
    for (seconds, role) in &monitors {
        let id = generator.next_id("op");
        let mut op = Element::new("op").with_attr("id", id).with_attr("name", "monitor");
        op = op.with_attr("interval", format!("{seconds}s"));
        if let Some(role) = role {
            op = op.with_attr("role", role);
        }
        if generator.chance_if_enabled(Feature::OnFail, 50) {
            let ways = ["ignore", "block", "stop", "restart", "standby", "fence", "demote"];
            let way = *generator.rng.pick(&ways);
            if way != "demote" || *role == Some("Master") {
                op = op.with_attr("on-fail", way);
            }
        }
        element.children.push(op);
    }
    for name in ["start", "stop"] {
        if generator.chance_if_enabled(Feature::OnFail, 15) {
            let id = generator.next_id("op");
            let way = *generator.rng.pick(&["ignore", "block", "fence"]);
            let op = Element::new("op")
                .with_attr("id", id)
                .with_attr("name", name)
                .with_attr("interval", "0s");
            element.children.push(op.with_attr("on-fail", way));
        }
    }
    (if element.children.is_empty() { None } else { Some(element) }, monitors)
}
