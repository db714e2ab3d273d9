//! Exports properties, node attributes, fencing levels, tags and defaults as commands.

use rota_cib::Config;
use rota_cib::fencing::Level;
use rota_cib::nvset::NvSet;

use super::super::stonith::target_words;
use super::people::{acls, alerts};
use super::{
    after, conditional, constraint, expression, is_plain, line, not_written, option, pairs,
    resources,
};

fn words<const N: usize>(words: [&str; N]) -> Vec<String> {
    words.map(str::to_owned).to_vec()
}

/// Options of the cluster.
pub(in super::super) fn properties(config: &Config) -> Vec<String> {
    let set = |set: &NvSet| line([words(["property", "set", "--force", "--"]), one(set)].concat());
    let plain = config.properties.iter().filter(is_plain).filter(|set| !set.pairs.is_empty());
    plain.map(set).chain(conditional("properties", &[&config.properties])).collect()
}

fn one(set: &NvSet) -> Vec<String> {
    pairs(std::slice::from_ref(set))
}

/// The values of a set whose rule is written, too.
fn pairs_in(set: &NvSet) -> Vec<String> {
    one(&NvSet { rule: None, ..set.clone() })
}

/// Node attributes and utilization.
pub(in super::super) fn nodes(config: &Config) -> Vec<String> {
    let mut lines = Vec::new();
    for node in &config.nodes {
        for (verb, sets) in [("attribute", &node.attributes), ("utilization", &node.utilization)] {
            let pairs = pairs(sets);
            if !pairs.is_empty() {
                lines.push(line([words(["node", verb, &node.uname]), pairs].concat()));
            }
            lines.extend(conditional(&node.uname, &[sets]));
        }
    }
    lines
}

/// Levels of fencing.
pub(in super::super) fn levels(config: &Config) -> Vec<String> {
    let one = |level: &Level| {
        let begin = words(["stonith", "level", "add", "--force", "--"]);
        let target = [level.index.to_string(), target_words(&level.target)].to_vec();
        let devices = level.devices.iter().map(ToString::to_string).collect();
        line([begin, target, devices, vec![format!("id={}", level.id)]].concat())
    };
    config.fencing_topology.iter().map(one).collect()
}

/// Tags.
pub(in super::super) fn tags(config: &Config) -> Vec<String> {
    let one = |tag: &rota_cib::tag::Tag| {
        let members = tag.references.iter().map(ToString::to_string).collect();
        line([words(["tag", "create", &tag.id]), members].concat())
    };
    config.tags.iter().map(one).collect()
}

/// Sets of defaults. `area` is the command prefix before `defaults`.
pub(in super::super) fn defaults(area: &[&str], sets: &[NvSet]) -> Vec<String> {
    let one = |set: &NvSet| {
        let rule = set.rule.as_ref().map(expression);
        if set.id_ref.is_some() || rule == Some(None) {
            return conditional("defaults", &[std::slice::from_ref(set)]).concat();
        }
        let begin: Vec<String> = area.iter().map(|word| (*word).to_owned()).collect();
        let options = [option("id", set.id.as_ref()), option("score", set.score)];
        let rule = rule.flatten().into_iter().collect();
        line(
            [
                begin,
                words(["defaults", "set", "create", "--force", "--"]),
                options.into_iter().flatten().collect(),
                after("meta", pairs_in(set)),
                after("rule", rule),
            ]
            .concat(),
        )
    };
    sets.iter().map(one).collect()
}

/// The whole configuration, in dependency order.
pub(in super::super) fn all(config: &Config, secrets: bool) -> Vec<String> {
    [
        properties(config),
        nodes(config),
        defaults(&["resource"], &config.rsc_defaults),
        defaults(&["resource", "op"], &config.op_defaults),
        config.templates.iter().map(|one| not_written(&one.id, "a template")).collect(),
        resources(config.resources.iter(), secrets),
        levels(config),
        tags(config),
        config.constraints.iter().flat_map(constraint).collect(),
        alerts(config, secrets),
        acls(config),
    ]
    .concat()
}
