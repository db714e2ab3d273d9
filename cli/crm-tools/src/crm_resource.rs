//! `crm_resource`: where resources run, their options, moves, clean-up.

mod agents;
mod cleanup;
mod constraint_tree;
mod digests;
mod element_attribute;
mod force_action;
mod foreground;
mod inject_failure;
mod move_and_ban;
mod parameters;
mod query;
mod resolved_agent;
mod restart;
mod why;

use std::time::Duration;

use rota_cib::resource::{CloneChild, Resource};
use rota_cib::{Cib, Text};
use rota_client::status_view::canonical_node_name;
use rota_client::status_view::{StatusView, matching_instances};
use rota_types::strip_instance_suffix;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::OptionalValue, OptionValue::Value,
};
use super::cib_source::CibSource;
use super::failure::{EXIT_BAD_CONFIG, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::{cibadmin, list_options};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("list", "L", &["list"], Flag),
    ("list-raw", "l", &["list-raw"], Flag),
    ("operations", "O", &["list-operations"], Flag),
    ("all-operations", "o", &["list-all-operations"], Flag),
    ("query-xml", "q", &["query-xml"], Flag),
    ("query-xml-raw", "w", &["query-xml-raw"], Flag),
    ("metadata", "", &["show-metadata"], Value),
    ("standards", "", &["list-standards"], Flag),
    ("providers", "", &["list-ocf-providers"], Flag),
    ("agents", "", &["list-agents"], Value),
    ("alternatives", "", &["list-ocf-alternatives"], Value),
    ("list-options", "", &["list-options"], Value),
    ("all", "", &["all"], Flag),
    ("element", "", &["element"], Flag),
    ("get", "g", &["get-parameter"], Value),
    ("locate", "W", &["locate"], Flag),
    ("constraints", "a", &["constraints"], Flag),
    ("stack", "A", &["stack"], Flag),
    ("remove", "D", &["delete"], Flag),
    ("cleanup", "C", &["cleanup"], Flag),
    ("refresh", "R", &["refresh", "reprobe"], Flag),
    ("set", "p", &["set-parameter"], Value),
    ("delete", "d", &["delete-parameter"], Value),
    ("move", "M", &["move"], Flag),
    ("ban", "B", &["ban"], Flag),
    ("clear", "U", &["clear", "un-move"], Flag),
    ("expired", "e", &["expired"], Flag),
    ("lifetime", "u", &["lifetime"], Value),
    ("promoted", "", &["promoted", "master"], Flag),
    ("wait", "", &["wait"], Flag),
    ("resource", "r", &["resource"], Value),
    ("node", "NH", &["node"], Value),
    ("value", "v", &["parameter-value"], Value),
    ("meta", "m", &["meta"], Flag),
    ("utilization", "z", &["utilization"], Flag),
    ("operation", "n", &["operation"], Value),
    ("interval", "I", &["interval"], Value),
    ("timeout", "T", &["timeout"], Value),
    ("set-name", "s", &["set-name"], Value),
    ("nvpair", "i", &["nvpair"], Value),
    ("recursive", "", &["recursive"], Flag),
    ("force", "f", &["force"], Flag),
    ("quiet", "Q", &["quiet", "query"], Flag),
    ("type", "t", &["resource-type"], Value),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("why", "Y", &["why"], Flag),
    ("restart", "", &["restart"], Flag),
    ("fail", "F", &["fail"], Flag),
    ("digests", "", &["digests"], Flag),
    ("validate", "", &["validate"], OptionalValue),
    ("force-start", "", &["force-start"], Flag),
    ("force-stop", "", &["force-stop"], Flag),
    ("force-promote", "", &["force-promote"], Flag),
    ("force-demote", "", &["force-demote"], Flag),
    ("force-check", "", &["force-check"], OptionalValue),
    ("class", "", &["class"], Value),
    ("provider", "", &["provider"], Value),
    ("agent", "", &["agent"], Value),
    ("option", "", &["option"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
];

const COMMANDS: &[&str] = &[
    "list",
    "list-raw",
    "operations",
    "query-xml",
    "query-xml-raw",
    "metadata",
    "get",
    "locate",
    "constraints",
    "stack",
    "remove",
    "all-operations",
    "cleanup",
    "refresh",
    "set",
    "delete",
    "move",
    "ban",
    "clear",
    "wait",
    "why",
    "restart",
    "fail",
    "digests",
    "validate",
    "force-start",
    "force-stop",
    "force-promote",
    "force-demote",
    "force-check",
    "standards",
    "providers",
    "agents",
    "alternatives",
    "list-options",
];

const TOOL_NAME: &str = "crm_resource";

/// The timeout of `--wait` when `--timeout` is not given.
const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(3600);

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse(TOOL_NAME, argv, OPTION_SPECS)?;
    let (command, parameter) = args.last_of(COMMANDS).unwrap_or(("list", None));
    let parameter = parameter.unwrap_or_default();
    if args.has("expired") && command != "clear" {
        return Err(Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: --expired needs --clear")));
    }
    if let Some((key, _)) = args
        .last_of(&["class", "provider", "agent"])
        .filter(|_| !force_action::is_agent_command(command))
    {
        return Err(Failure::new(
            EXIT_USAGE,
            format!("{TOOL_NAME}: --{key} needs --validate or a --force-* command"),
        ));
    }
    // Reject stray arguments: `--cleanup vip`, without -r, would apply to all resources.
    let stray = args
        .positionals
        .first()
        .filter(|_| !force_action::is_agent_command(command) && command != "digests");
    if let Some(word) = stray {
        let argv = format!("{TOOL_NAME}: unexpected argument '{word}'; name a resource with -r");
        return Err(Failure::new(EXIT_USAGE, argv));
    }
    match command {
        "metadata" => query::print_metadata(parameter),
        "list-options" => list_options::run(TOOL_NAME, list_options::RESOURCE_LISTS, &args),
        "standards" => agents::list_standards(),
        "providers" => agents::list_providers(),
        "agents" => agents::list_agents(parameter),
        "alternatives" => agents::list_alternatives(parameter),
        _ if force_action::is_agent_command(command) => force_action::run(command, &args, argv),
        _ => run_cluster_command(command, parameter, &args, argv),
    }
}

/// Runs a command for which `-r` is optional, or else delegates to `run_resource_command`.
fn run_cluster_command(command: &str, parameter: &str, args: &Args, argv: &[String]) -> ToolResult {
    let mut source = CibSource::open()?;
    let args = &with_canonical_node(&mut source, args)?;
    match command {
        "wait" => wait_until_idle(&mut source, args),
        "list" => query::list_resources(&source.status_view()?),
        "list-raw" => query::list_raw(&source.status_view()?),
        "operations" | "all-operations" => {
            let view = source.status_view()?;
            check_node_exists(&view, args)?;
            query::list_operations(&view, args)
        }
        "cleanup" | "refresh" => cleanup::run(&mut source, args, command == "refresh"),
        "why" => {
            let view = source.status_view()?;
            check_targets_exist(&view, args)?;
            why::run(&view, args, argv)
        }
        "clear" if args.has("expired") => {
            let view = source.status_view()?;
            check_targets_exist(&view, args)?;
            move_and_ban::clear_constraints(&mut source, &view.cib, args)
        }
        _ => run_resource_command(&mut source, command, parameter, args, argv),
    }
}

/// Runs a command that requires a resource to be named with `-r`.
fn run_resource_command(
    source: &mut CibSource,
    command: &str,
    parameter: &str,
    args: &Args,
    argv: &[String],
) -> ToolResult {
    let Some(id) = args.value("resource") else {
        return Err(Failure::new(
            EXIT_USAGE,
            format!("{TOOL_NAME}: Must supply a resource id with -r"),
        ));
    };
    let cib = source.cib()?;
    find_top_level(&cib, id)?;
    match command {
        "locate" => query::locate(&source.status_view()?, id, args, argv),
        "query-xml" | "query-xml-raw" => {
            let view = source.status_view()?;
            query::print_resource_xml(&view, &source.cib_xml()?, id, command == "query-xml")
        }
        "constraints" | "stack" => constraint_tree::print_constraints(&cib, id, args),
        "remove" => delete_resource(source, id, args),
        "get" => parameters::get_parameter(&cib, id, parameter, args, argv),
        "set" => {
            // Reject an empty value, which probably comes from an unset script variable.
            let value = args.value("value").filter(|value| !value.is_empty()).ok_or_else(|| {
                Failure::new(
                    EXIT_USAGE,
                    format!("{TOOL_NAME}: You need to supply a value with the -v option"),
                )
            })?;
            parameters::change_parameter(source, &cib, id, parameter, Some(value), args)
        }
        "delete" => parameters::change_parameter(source, &cib, id, parameter, None, args),
        "restart" => restart::run(source, &cib, id, args),
        "fail" => inject_failure::run(source, &cib, id, args),
        "digests" => digests::run(&cib, id, args, argv),
        "clear" | "move" | "ban" => {
            let view = source.status_view()?;
            check_node_exists(&view, args)?;
            if command == "clear" {
                return move_and_ban::clear_constraints(source, &view.cib, args);
            }
            move_and_ban::move_or_ban(source, &view, id, args, command == "ban")
        }
        _ => Err(Failure::new(3, format!("{TOOL_NAME}: --{command} is not supported"))),
    }
}

/// The arguments with the node name in its canonical spelling.
fn with_canonical_node(source: &mut CibSource, args: &Args) -> Result<Args, Failure> {
    let Some(name) = args.value("node") else { return Ok(args.clone()) };
    Ok(args.with_option("node", &canonical_node_name(&source.cib_without_history()?, name)))
}

/// Refuses an unknown node, since an empty answer would look valid.
fn check_node_exists(view: &StatusView, args: &Args) -> ToolResult {
    match args.value("node") {
        Some(name) if view.node(name).is_none() => Err(unknown_node_failure(name)),
        Some(_) | None => Ok(()),
    }
}

/// Refuses an unknown resource or node.
fn check_targets_exist(view: &StatusView, args: &Args) -> ToolResult {
    // Check the status first, to accept orphaned resources, which are not in the configuration.
    if let Some(id) = args.value("resource").filter(|id| matching_instances(view, id).is_empty()) {
        find_top_level(&view.cib, id)?;
    }
    check_node_exists(view, args)
}

fn unknown_node_failure(name: &str) -> Failure {
    let message =
        format!("{TOOL_NAME}: Node '{name}' not found\nError performing operation: No such object");
    Failure::new(EXIT_NOT_FOUND, message)
}

/// The top-level resource that contains `id`.
///
/// # Errors
/// With exit code 105, if the resource does not exist.
fn find_top_level<'c>(cib: &'c Cib, id: &str) -> Result<&'c Resource, Failure> {
    let top_level = cib.config.top_level_resource(id);
    top_level.or_else(|| cib.config.top_level_resource(strip_instance_suffix(id))).ok_or_else(
        || {
            let message = format!(
                "{TOOL_NAME}: Resource '{id}' not found\nError performing operation: No such object"
            );
            Failure::new(EXIT_NOT_FOUND, message)
        },
    )
}

/// The ids of a clone and of its direct child.
fn clone_and_child_ids(top_level: &Resource) -> Option<(&Text, &Text)> {
    let Resource::Clone(clone) = top_level else { return None };
    let child = match &clone.child {
        CloneChild::Primitive(primitive) => &primitive.id,
        CloneChild::Group(group) => &group.id,
    };
    Some((&clone.id, child))
}

fn wait_until_idle(source: &mut CibSource, args: &Args) -> ToolResult {
    let timeout = args.duration("timeout")?.unwrap_or(DEFAULT_WAIT_TIMEOUT);
    match source.client() {
        Some(client) => Ok(client.wait_idle(timeout)?),
        None => Err(Failure::new(
            super::failure::EXIT_TIMEOUT,
            format!("{TOOL_NAME}: --wait needs a running cluster, not a file"),
        )),
    }
}

/// `--delete`: removes only the resource's XML element, and so fails if anything still refers to the resource.
fn delete_resource(source: &mut CibSource, id: &str, args: &Args) -> ToolResult {
    let old = cibadmin::load_document(source)?;
    let mut new = old.clone();
    let path = old.find(&|element| {
        Some(element.name.as_str()) == args.value("type") && element.get("id") == Some(id)
    });
    let found = path
        .as_deref()
        .and_then(<[_]>::split_last)
        .and_then(|(at, parent)| Some((new.at_mut(parent)?, at)));
    let (parent, at) = found.ok_or_else(|| {
        Failure::new(
            EXIT_NOT_FOUND,
            format!("{TOOL_NAME}: give the element name of '{id}' with -t, such as primitive"),
        )
    })?;
    parent.children.remove(*at);
    cibadmin::commit(source, "delete", &old, new)
}

/// The "Invalid configuration" failure, in the wording of Pacemaker's `crm_resource`.
fn invalid_config_failure() -> Failure {
    let message = format!("{TOOL_NAME}: Error performing operation: Invalid configuration");
    Failure::new(EXIT_BAD_CONFIG, message)
}
