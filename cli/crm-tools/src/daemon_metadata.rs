//! `pacemaker-based metadata` and similar commands: cluster options in agent metadata format.

use rota_cib::options::{CLUSTER, FENCE_DEVICE, OptionSpec, OptionType};
use rota_client::out;

use super::args::FlagSpec;
use super::failure::{EXIT_USAGE, Failure, ToolResult};
use super::{PACEMAKER_BUILD, PACEMAKER_VERSION};
use rota_cib::dom::{Element, element};

/// An empty option list: the emulated Pacemaker daemons accept only commands.
pub const OPTION_SPECS: &[FlagSpec] = &[];

/// The options that `pacemaker-based` lists.
const BASED_PROPERTIES: &[&str] = &["enable-acl", "cluster-ipc-limit"];

/// The options that `pacemaker-controld` lists.
const CONTROLD_PROPERTIES: &[&str] = &[
    "dc-version",
    "cluster-infrastructure",
    "cluster-name",
    "dc-deadtime",
    "cluster-recheck-interval",
    "load-threshold",
    "node-action-limit",
    "fence-reaction",
    "election-timeout",
    "shutdown-escalation",
    "join-integration-timeout",
    "join-finalization-timeout",
    "transition-delay",
    "stonith-watchdog-timeout",
    "stonith-max-attempts",
];

/// Emulates `pacemaker-based metadata`, which lists the CIB manager's options.
pub fn run_pacemaker_based(argv: &[String]) -> ToolResult {
    let options = CLUSTER.iter().filter(|option| BASED_PROPERTIES.contains(&option.name));
    print_metadata("pacemaker-based", "Options of the CIB manager", options, argv)
}

/// Emulates `pacemaker-controld metadata`, which lists the controller's options.
pub fn run_pacemaker_controld(argv: &[String]) -> ToolResult {
    let options = CLUSTER.iter().filter(|option| CONTROLD_PROPERTIES.contains(&option.name));
    print_metadata("pacemaker-controld", "Options of the controller", options, argv)
}

/// Emulates `pacemaker-schedulerd metadata`, which lists the scheduler's options.
pub fn run_pacemaker_schedulerd(argv: &[String]) -> ToolResult {
    let belongs_to_other_daemon =
        |name| BASED_PROPERTIES.contains(&name) || CONTROLD_PROPERTIES.contains(&name);
    let options = CLUSTER.iter().filter(|option| !belongs_to_other_daemon(option.name));
    print_metadata("pacemaker-schedulerd", "Options of the scheduler", options, argv)
}

/// Emulates `pacemaker-fenced metadata`, which lists the parameters common to all fence devices.
pub fn run_pacemaker_fenced(argv: &[String]) -> ToolResult {
    print_metadata("pacemaker-fenced", "Parameters of all fence devices", FENCE_DEVICE.iter(), argv)
}

fn text_element(name: &str, text: &str) -> Element {
    Element { text: text.to_owned(), ..element(name, &[("lang", "en")]) }
}

fn print_metadata(
    daemon: &str,
    title: &str,
    options: impl Iterator<Item = &'static OptionSpec>,
    argv: &[String],
) -> ToolResult {
    if argv == ["version"] {
        out!("CRM Version: {PACEMAKER_VERSION} ({PACEMAKER_BUILD})");
        return Ok(());
    }
    if argv != ["metadata"] {
        let argv = format!("{daemon}: give 'metadata'; the cluster is started by 'rota cluster'");
        return Err(Failure::new(EXIT_USAGE, argv));
    }
    let root = metadata_element(daemon, title, options.map(parameter_element).collect());
    out!("<?xml version=\"1.0\"?>\n{}", root.text().trim_end());
    Ok(())
}

/// The `resource-agent` element that describes a list of options.
pub(super) fn metadata_element(name: &str, title: &str, parameters: Vec<Element>) -> Element {
    let children = vec![
        Element { text: "1.1".to_owned(), ..element("version", &[]) },
        text_element("longdesc", title),
        text_element("shortdesc", title),
        Element { children: parameters, ..element("parameters", &[]) },
    ];
    let root = element("resource-agent", &[("name", name), ("version", PACEMAKER_VERSION)]);
    Element { children, ..root }
}

/// The `parameter` element that describes one option.
pub(super) fn parameter_element(option: &OptionSpec) -> Element {
    let (kind, choices): (_, &[&str]) = match option.kind {
        OptionType::Truth => ("boolean", &[]),
        OptionType::Integer | OptionType::Score => ("integer", &[]),
        OptionType::Duration => ("time", &[]),
        OptionType::Percentage => ("percentage", &[]),
        OptionType::Choice(values) => ("select", values),
        OptionType::Text => ("string", &[]),
    };
    let mut content = element("content", &[("type", kind), ("default", option.default)]);
    content.children = choices.iter().map(|value| element("option", &[("value", value)])).collect();
    let mut parameter = element("parameter", &[("name", option.name)]);
    parameter.children = vec![
        text_element("longdesc", option.meaning),
        text_element("shortdesc", option.meaning),
        content,
    ];
    parameter
}
