//! Exports properties, node attributes, fencing levels, tags and defaults as commands.

use rota_cib::Config;
use rota_cib::fencing::Level;
use rota_cib::nvset::{NvSet, is_owners_set};

use super::super::stonith::format_target;
use super::super::temporary::remove_rolling_state;
use super::alerts_and_acls::{export_acls, export_alerts};
use super::{
    command_line, command_line_with_secrets, conditional_set_comments, export_constraint,
    export_resources, is_unconditional, name_value_args, not_exported_comment, optional_arg,
    rule_expression, with_keyword,
};

fn owned_args<const N: usize>(args: [&str; N]) -> Vec<String> {
    args.map(str::to_owned).to_vec()
}

/// The commands that set the cluster properties.
pub(in super::super) fn export_properties(config: &Config, show_secrets: bool) -> Vec<String> {
    let set = |set: &NvSet| {
        let args = [owned_args(["property", "set", "--force", "--"]), set_args(set)].concat();
        command_line_with_secrets("property", &args, show_secrets)
    };
    let plain = config
        .properties
        .iter()
        .filter(is_unconditional)
        .filter(|set| !set.pairs.is_empty() && !is_owners_set(set));
    plain.map(set).chain(conditional_set_comments("properties", &[&config.properties])).collect()
}

fn set_args(set: &NvSet) -> Vec<String> {
    name_value_args(std::slice::from_ref(set))
}

/// A set's `name=value` arguments, ignoring its rule, which the caller exports separately.
fn set_args_ignoring_rule(set: &NvSet) -> Vec<String> {
    set_args(&NvSet { rule: None, ..set.clone() })
}

/// The commands that set node attributes and utilization.
pub(in super::super) fn export_nodes(config: &Config, show_secrets: bool) -> Vec<String> {
    let mut lines = Vec::new();
    for mut node in config.nodes.iter().cloned() {
        remove_rolling_state(&mut node);
        for (verb, sets) in [("attribute", &node.attributes), ("utilization", &node.utilization)] {
            let pairs = name_value_args(sets);
            if !pairs.is_empty() {
                let args = [owned_args(["node", verb, &node.uname]), pairs].concat();
                lines.push(command_line_with_secrets(&node.uname, &args, show_secrets));
            }
            lines.extend(conditional_set_comments(&node.uname, &[sets]));
        }
    }
    lines
}

/// The commands that recreate the fencing levels.
pub(in super::super) fn export_fencing_levels(config: &Config) -> Vec<String> {
    let one = |level: &Level| {
        let prefix = owned_args(["stonith", "level", "add", "--force", "--"]);
        let target = [level.index.to_string(), format_target(&level.target)].to_vec();
        let devices = level.devices.iter().map(ToString::to_string).collect();
        command_line([prefix, target, devices, vec![format!("id={}", level.id)]].concat())
    };
    config.fencing_topology.iter().map(one).collect()
}

/// The commands that recreate the tags.
pub(in super::super) fn export_tags(config: &Config) -> Vec<String> {
    let one = |tag: &rota_cib::tag::Tag| {
        let members = tag.references.iter().map(ToString::to_string).collect();
        command_line([owned_args(["tag", "create", &tag.id]), members].concat())
    };
    config.tags.iter().map(one).collect()
}

/// The commands that recreate resource or operation defaults. `command_prefix` holds the words before `defaults`.
pub(in super::super) fn export_defaults(
    command_prefix: &[&str],
    sets: &[NvSet],
    show_secrets: bool,
) -> Vec<String> {
    let one = |set: &NvSet| {
        let rule = set.rule.as_ref().map(rule_expression);
        if set.id_ref.is_some() || rule == Some(None) {
            return conditional_set_comments("defaults", &[std::slice::from_ref(set)]).concat();
        }
        let prefix: Vec<String> = command_prefix.iter().map(|word| (*word).to_owned()).collect();
        let options = [optional_arg("id", set.id.as_ref()), optional_arg("score", set.score)];
        let rule = rule.flatten().into_iter().collect();
        command_line_with_secrets(
            set.id.as_deref().unwrap_or("defaults"),
            &[
                prefix,
                owned_args(["defaults", "set", "create", "--force", "--"]),
                options.into_iter().flatten().collect(),
                with_keyword("meta", set_args_ignoring_rule(set)),
                with_keyword("rule", rule),
            ]
            .concat(),
            show_secrets,
        )
    };
    sets.iter().map(one).collect()
}

/// The commands that recreate the whole configuration, in dependency order.
pub(in super::super) fn export_config(config: &Config, show_secrets: bool) -> Vec<String> {
    [
        export_properties(config, show_secrets),
        export_nodes(config, show_secrets),
        export_defaults(&["resource"], &config.rsc_defaults, show_secrets),
        export_defaults(&["resource", "op"], &config.op_defaults, show_secrets),
        config.templates.iter().map(|one| not_exported_comment(&one.id, "a template")).collect(),
        export_resources(config.resources.iter(), show_secrets),
        export_fencing_levels(config),
        export_tags(config),
        config.constraints.iter().flat_map(export_constraint).collect(),
        export_alerts(config, show_secrets),
        export_acls(config),
    ]
    .concat()
}
