//! Promotion scores.

use std::collections::BTreeSet;

use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{Operation, Primitive};
use rota_cib::status::{NodeState, ResourceHistory};
use rota_cib::value::lenient_score;
use rota_cib::{Cib, Config, Score};
use rota_types::{NodeName, OpKind, Text, duration, strip_instance_suffix};

/// The promotion score of a newly promoted instance: above agents' scores, but below an administrator's INFINITY.
const NEW_PRIMARY_SCORE: &str = "500000";

/// Raises the promotion score of each newly promoted instance that still awaits its first monitor, as decided by
/// `awaits_monitor(node id, history)`. Returns these instances.
///
/// Agents such as PAF write all instances' scores one by one in the first monitor after a promotion, with the local
/// score last. A transition computed between two writes would demote the new primary.
pub fn favour_new_primaries(
    cib: &mut Cib,
    awaits_monitor: impl Fn(&Text, &ResourceHistory) -> bool,
) -> BTreeSet<(NodeName, Text)> {
    let monitored = resources_with_promoted_monitor(&cib.config);
    let mut favoured = BTreeSet::new();
    for state in &mut cib.status.nodes {
        let is_new = |history: &&ResourceHistory| {
            monitored.contains(strip_instance_suffix(&history.id))
                && awaits_monitor(&state.id, history)
        };
        let new: Vec<Text> =
            state.history.iter().filter(is_new).map(|history| history.id.clone()).collect();
        for id in new {
            let name = Text::from(format!("master-{id}"));
            if find_score(&state.attributes, &name).is_some_and(|score| score.starts_with('-')) {
                continue;
            }
            let pair = NvPair {
                name: Some(name.clone()),
                value: Some(NEW_PRIMARY_SCORE.into()),
                ..NvPair::default()
            };
            for set in &mut state.attributes {
                set.pairs.retain(|pair| pair.name.as_ref() != Some(&name));
            }
            match state.attributes.first_mut() {
                Some(set) => set.pairs.push(pair),
                None => state.attributes.push(NvSet { pairs: vec![pair], ..NvSet::default() }),
            }
            favoured.insert((NodeName(state.uname.clone()), id));
        }
    }
    favoured
}

/// Resources that have a monitor for the promoted role, directly or through their template.
fn resources_with_promoted_monitor(config: &Config) -> BTreeSet<Text> {
    let defines_monitor = |resource: &Primitive| {
        let interval = |op: &Operation| {
            duration::parse(&op.interval)
                .filter(|interval| op.kind() == OpKind::Monitor && !interval.is_zero())
        };
        let ops = &resource.operations.ops;
        ops.iter().any(|op| {
            let is_role = |(name, value): &(Text, Text)| {
                name == "role" && matches!(value.as_str(), "Promoted" | "Master")
            };
            let is_off = |(name, value): &(Text, Text)| {
                name == "enabled" && rota_cib::value::parse_bool(value) == Some(false)
            };
            // Monitors that share an interval are not run.
            let alike = ops.iter().filter(|other| interval(other) == interval(op)).count();
            interval(op).is_some()
                && alike == 1
                && op.attributes.iter().any(is_role)
                && !op.attributes.iter().any(is_off)
        })
    };
    let has_monitor = |resource: &&Primitive| {
        let mut templates = config.templates.iter();
        let template = templates.find(|template| Some(&template.id) == resource.template.as_ref());
        defines_monitor(resource) || template.is_some_and(defines_monitor)
    };
    let resources = config.resources.iter().flat_map(|resource| resource.primitives());
    resources.filter(has_monitor).map(|resource| resource.id.clone()).collect()
}

fn find_score<'s>(sets: &'s [NvSet], name: &str) -> Option<&'s Text> {
    sets.iter().find_map(|set| set.get(name))
}

/// Whether an instance has no negative promotion score. Some agents set one only when the primary is gone.
pub fn is_promotion_candidate(cib: &Cib, state: &NodeState, instance: &str) -> bool {
    let name = format!("master-{instance}");
    let permanent = cib.config.nodes.iter().filter(|node| node.id == state.id);
    let sets = permanent.flat_map(|node| &node.attributes).chain(&state.attributes);
    sets.filter_map(|set| lenient_score(set.get(&name)?))
        .max()
        .is_none_or(|score| score >= Score::ZERO)
}

/// The highest `promoted-max` under any rule.
pub fn promoted_max(config: &Config, clone: &rota_cib::resource::Clone_) -> usize {
    let values = config.clone_meta_sets(clone).flat_map(|set| {
        ["promoted-max", "master-max"].into_iter().filter_map(|name| set.get(name)?.parse().ok())
    });
    values.max().unwrap_or(1)
}
