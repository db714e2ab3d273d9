//! Cluster options and defaults.

use super::{CibGenerator, Feature, pair};
use crate::xml::Element;

/// Whether there is quorum, and the options.
pub(crate) fn crm_config_section(generator: &mut CibGenerator) -> (bool, Element) {
    let fencing = generator.primitives.iter().any(|leaf| leaf.stonith);
    let mut pairs = vec![pair("stonith-enabled", fencing)];
    let quorum = !generator.is_enabled(Feature::NoQuorum);
    if !quorum || generator.rng.chance(20) {
        let policy = *generator.rng.pick(&["stop", "ignore", "freeze", "demote"]);
        pairs.push(pair("no-quorum-policy", policy));
    }
    if generator.is_enabled(Feature::OptIn) {
        pairs.push(pair("symmetric-cluster", "false"));
    }
    if generator.is_enabled(Feature::Utilization) {
        let strategy = *generator.rng.pick(&["utilization", "minimal", "balanced", "default"]);
        pairs.push(pair("placement-strategy", strategy));
    }
    if generator.chance_if_enabled(Feature::Maintenance, 20) {
        pairs.push(pair("maintenance-mode", "true"));
    }
    if generator.is_enabled(Feature::Options) {
        for (name, value, percent) in UNCOMMON_OPTIONS {
            if generator.rng.chance(percent) {
                pairs.push(pair(name, value));
            }
        }
    }
    let set = generator.nvset_with_id("cluster_property_set", "options", &pairs);
    (quorum, Element::new("crm_config").with_child(set))
}

/// Uncommon options, with their probability in percent.
const UNCOMMON_OPTIONS: [(&str, &str, usize); 10] = [
    ("stop-all-resources", "true", 5),
    ("stop-orphan-resources", "false", 20),
    ("stop-orphan-actions", "false", 20),
    ("startup-fencing", "false", 20),
    ("start-failure-is-fatal", "false", 30),
    ("enable-startup-probes", "false", 15),
    ("remove-after-stop", "true", 10),
    ("stonith-action", "off", 20),
    ("concurrent-fencing", "false", 20),
    ("priority-fencing-delay", "30s", 15),
];

/// Defaults of resources and operations.
pub(crate) fn defaults_sections(generator: &mut CibGenerator) -> Vec<Element> {
    let mut sections = Vec::new();
    let mut pairs = Vec::new();
    if generator.chance_if_enabled(Feature::Stickiness, 60) {
        pairs.push(pair("resource-stickiness", generator.rng.pick(&["1", "100", "INFINITY"])));
    }
    if generator.chance_if_enabled(Feature::Failures, 30) {
        pairs.push(pair("migration-threshold", generator.rng.between(1, 3)));
    }
    if let Some(set) = generator.nvset("meta_attributes", &pairs) {
        sections.push(Element::new("rsc_defaults").with_child(set));
    }
    if generator.chance_if_enabled(Feature::OnFail, 20) {
        let pairs = [pair("on-fail", generator.rng.pick(&["restart", "block", "ignore"]))];
        let set = generator.nvset("meta_attributes", &pairs);
        sections.push(Element::new("op_defaults").with_children(set));
    }
    sections
}
