//! `--list-options` of `crm_attribute` and `crm_resource`: the option tables as agent metadata.

use rota_cib::dom::Element;
use rota_cib::options::{CLUSTER, FENCE_DEVICE, META, OptionSpec, OptionType};
use rota_client::out;
use rota_edit::ignored_options::IGNORED_OPTIONS;

use super::args::Args;
use super::daemon_metadata::{metadata_element, parameter_element};
use super::failure::{EXIT_USAGE, Failure, ToolResult};
use super::xml_output;

/// The options of one kind.
pub(super) struct OptionList {
    /// The value of `--list-options`.
    keyword: &'static str,
    /// The name under which clients expect the list.
    name: &'static str,
    title: &'static str,
    options: &'static [OptionSpec],
}

/// The lists of `crm_attribute`.
pub(super) const CLUSTER_LISTS: &[OptionList] = &[OptionList {
    keyword: "cluster",
    name: "cluster-options",
    title: "Cluster properties",
    options: CLUSTER,
}];

/// The lists of `crm_resource`.
pub(super) const RESOURCE_LISTS: &[OptionList] = &[
    OptionList {
        keyword: "primitive",
        name: "primitive-meta",
        title: "Meta attributes of primitive resources",
        options: META,
    },
    OptionList {
        keyword: "fencing",
        name: "fence-attributes",
        title: "Parameters of all fence devices",
        options: FENCE_DEVICE,
    },
];

/// The meta attributes that do not apply to primitives.
const CLONE_OPTIONS: [&str; 10] = [
    "clone-max",
    "clone-min",
    "clone-node-max",
    "globally-unique",
    "interleave",
    "notify",
    "ordered",
    "promotable",
    "promoted-max",
    "promoted-node-max",
];

/// The options that the cluster or its tools set.
const GENERATED_OPTIONS: [&str; 5] =
    ["cluster-infrastructure", "container", "dc-version", "have-watchdog", "last-lrm-refresh"];

/// Prints the list that `--list-options` selects. Text omits the ignored options, except with `--all`.
pub(super) fn run(tool: &str, lists: &[OptionList], args: &Args) -> ToolResult {
    let keyword = args.value("list-options").unwrap_or_default();
    let Some(list) = lists.iter().find(|list| list.keyword == keyword) else {
        let known: Vec<&str> = lists.iter().map(|list| list.keyword).collect();
        let message = format!("{tool}: --list-options {keyword}: give {}", known.join(" or "));
        return Err(Failure::new(EXIT_USAGE, message));
    };
    let options = list.options.iter().filter(|option| !CLONE_OPTIONS.contains(&option.name));
    let parameters = options.clone().map(option_element).collect();
    xml_output::push_element(metadata_element(list.name, list.title, parameters));
    out!("{}", list.title);
    for option in options.filter(|option| args.has("all") || !is_ignored(option)) {
        let default = if option.default.is_empty() { "none" } else { option.default };
        out!("\n  * {}: {}", option.name, option.meaning);
        out!("    * Possible values: {} (default: {default})", option.kind.expected());
    }
    Ok(())
}

fn is_ignored(option: &OptionSpec) -> bool {
    IGNORED_OPTIONS.iter().any(|(name, _)| *name == option.name)
}

fn option_element(option: &OptionSpec) -> Element {
    let digit = |value: bool| if value { "1" } else { "0" };
    let mut parameter = parameter_element(option);
    parameter.set("advanced", digit(is_ignored(option)));
    parameter.set("generated", digit(GENERATED_OPTIONS.contains(&option.name)));
    // These lists have more precise types than the daemons' metadata.
    let kind = match option.kind {
        OptionType::Duration => Some("duration"),
        OptionType::Score => Some("score"),
        _ => None,
    };
    for content in parameter.children.iter_mut().filter(|child| child.name == "content") {
        if let Some(kind) = kind {
            content.set("type", kind);
        }
        content.attributes.retain(|(_, value)| !value.is_empty());
    }
    parameter
}
