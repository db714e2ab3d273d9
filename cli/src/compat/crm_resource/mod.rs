//! `crm_resource`: where resources run, their options, moves, clean-up.

mod agents;
mod before_eyes;
mod constraint;
mod digests;
mod direct;
mod failure;
mod forget;
mod option;
mod query;
mod relations;
mod restart;
mod subject;
mod why;

use std::time::Duration;

use rota_cib::resource::{CloneChild, Resource};
use rota_cib::{Cib, Text};
use rota_ids::leaf;

use super::args::{Args, Spec, Takes::Nothing, Takes::Perhaps, Takes::Value};
use super::cibadmin;
use super::fail::{CONFIG, Failure, NO_SUCH, Outcome, USAGE};
use super::source::Source;
use crate::view::known_name;
use crate::view::{View, meant};

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("list", "L", &["list"], Nothing),
    ("list-raw", "l", &["list-raw"], Nothing),
    ("operations", "O", &["list-operations"], Nothing),
    ("all-operations", "o", &["list-all-operations"], Nothing),
    ("query-xml", "q", &["query-xml"], Nothing),
    ("query-xml-raw", "w", &["query-xml-raw"], Nothing),
    ("metadata", "", &["show-metadata"], Value),
    ("standards", "", &["list-standards"], Nothing),
    ("providers", "", &["list-ocf-providers"], Nothing),
    ("agents", "", &["list-agents"], Value),
    ("alternatives", "", &["list-ocf-alternatives"], Value),
    ("get", "g", &["get-parameter"], Value),
    ("locate", "W", &["locate"], Nothing),
    ("constraints", "a", &["constraints"], Nothing),
    ("stack", "A", &["stack"], Nothing),
    ("remove", "D", &["delete"], Nothing),
    ("cleanup", "C", &["cleanup"], Nothing),
    ("refresh", "R", &["refresh", "reprobe"], Nothing),
    ("set", "p", &["set-parameter"], Value),
    ("delete", "d", &["delete-parameter"], Value),
    ("move", "M", &["move"], Nothing),
    ("ban", "B", &["ban"], Nothing),
    ("clear", "U", &["clear", "un-move"], Nothing),
    ("expired", "e", &["expired"], Nothing),
    ("lifetime", "u", &["lifetime"], Value),
    ("promoted", "", &["promoted", "master"], Nothing),
    ("wait", "", &["wait"], Nothing),
    ("resource", "r", &["resource"], Value),
    ("node", "NH", &["node"], Value),
    ("value", "v", &["parameter-value"], Value),
    ("meta", "m", &["meta"], Nothing),
    ("utilization", "z", &["utilization"], Nothing),
    ("operation", "n", &["operation"], Value),
    ("interval", "I", &["interval"], Value),
    ("timeout", "T", &["timeout"], Value),
    ("set-name", "s", &["set-name"], Value),
    ("nvpair", "i", &["nvpair"], Value),
    ("recursive", "", &["recursive"], Nothing),
    ("force", "f", &["force"], Nothing),
    ("quiet", "Q", &["quiet", "query"], Nothing),
    ("type", "t", &["resource-type"], Value),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("why", "Y", &["why"], Nothing),
    ("restart", "", &["restart"], Nothing),
    ("fail", "F", &["fail"], Nothing),
    ("digests", "", &["digests"], Nothing),
    ("validate", "", &["validate"], Perhaps),
    ("force-start", "", &["force-start"], Nothing),
    ("force-stop", "", &["force-stop"], Nothing),
    ("force-promote", "", &["force-promote"], Nothing),
    ("force-demote", "", &["force-demote"], Nothing),
    ("force-check", "", &["force-check"], Perhaps),
    ("class", "", &["class"], Value),
    ("provider", "", &["provider"], Value),
    ("agent", "", &["agent"], Value),
    ("option", "", &["option"], Value),
    ("text-fancy", "", &["text-fancy"], Nothing),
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
];

const TOOL: &str = "crm_resource";

/// How long `--wait` waits, unless told otherwise.
const PATIENCE: Duration = Duration::from_secs(3600);

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse(TOOL, words, SPECS)?;
    let (command, parameter) = args.last_of(COMMANDS).unwrap_or(("list", None));
    let parameter = parameter.unwrap_or_default();
    if args.has("expired") && command != "clear" {
        return Err(Failure::new(USAGE, format!("{TOOL}: --expired needs --clear")));
    }
    if let Some((key, _)) =
        args.last_of(&["class", "provider", "agent"]).filter(|_| !direct::is_it(command))
    {
        return Err(Failure::new(
            USAGE,
            format!("{TOOL}: --{key} needs --validate or a --force-* command"),
        ));
    }
    // `--cleanup vip`, without -r, would apply to all resources.
    let stray = args.words.first().filter(|_| !direct::is_it(command) && command != "digests");
    if let Some(word) = stray {
        let words = format!("{TOOL}: unexpected argument '{word}'; name a resource with -r");
        return Err(Failure::new(USAGE, words));
    }
    match command {
        "metadata" => query::metadata(parameter),
        "standards" => agents::standards(),
        "providers" => agents::providers(),
        "agents" => agents::list(parameter),
        "alternatives" => agents::alternatives(parameter),
        _ if direct::is_it(command) => direct::run(command, &args, words),
        _ => of_cluster(command, parameter, &args, words),
    }
}

/// The commands for which `-r` is optional.
fn of_cluster(command: &str, parameter: &str, args: &Args, words: &[String]) -> Outcome {
    let mut source = Source::open()?;
    let args = &with_known_node(&mut source, args)?;
    match command {
        "wait" => wait(&mut source, args),
        "list" => query::list(&source.view()?),
        "list-raw" => query::list_raw(&source.view()?),
        "operations" | "all-operations" => {
            let view = source.view()?;
            node_exists(&view, args)?;
            query::operations(&view, args)
        }
        "cleanup" | "refresh" => forget::run(&mut source, args, command == "refresh"),
        "why" => {
            let view = source.view()?;
            exists(&view, args)?;
            why::run(&view, args, words)
        }
        "clear" if args.has("expired") => {
            let view = source.view()?;
            exists(&view, args)?;
            constraint::clear(&mut source, &view.cib, args)
        }
        _ => of_resource(&mut source, command, parameter, args, words),
    }
}

/// The commands that require `-r`.
fn of_resource(
    source: &mut Source,
    command: &str,
    parameter: &str,
    args: &Args,
    words: &[String],
) -> Outcome {
    let Some(id) = args.value("resource") else {
        return Err(Failure::new(USAGE, format!("{TOOL}: Must supply a resource id with -r")));
    };
    let cib = source.cib()?;
    find(&cib, id)?;
    match command {
        "locate" => query::locate(&source.view()?, id, args, words),
        "query-xml" | "query-xml-raw" => {
            let view = source.view()?;
            query::xml(&view, &source.text()?, id, command == "query-xml")
        }
        "constraints" | "stack" => relations::show(&cib, id, args),
        "remove" => remove(source, id, args),
        "get" => option::get(&cib, id, parameter, args, words),
        "set" => {
            // An empty value is probably an unset script variable.
            let value = args.value("value").filter(|value| !value.is_empty()).ok_or_else(|| {
                Failure::new(
                    USAGE,
                    format!("{TOOL}: You need to supply a value with the -v option"),
                )
            })?;
            option::change(source, &cib, id, parameter, Some(value), args)
        }
        "delete" => option::change(source, &cib, id, parameter, None, args),
        "restart" => restart::run(source, &cib, id, args),
        "fail" => failure::run(source, &cib, id, args),
        "digests" => digests::run(&cib, id, args, words),
        "clear" | "move" | "ban" => {
            let view = source.view()?;
            node_exists(&view, args)?;
            if command == "clear" {
                return constraint::clear(source, &view.cib, args);
            }
            constraint::place(source, &view, id, args, command == "ban")
        }
        _ => Err(Failure::new(3, format!("{TOOL}: --{command} is not supported"))),
    }
}

/// The arguments with the node name in its canonical spelling.
fn with_known_node(source: &mut Source, args: &Args) -> Result<Args, Failure> {
    let Some(name) = args.value("node") else { return Ok(args.clone()) };
    Ok(args.with("node", &known_name(&source.cib_without_history()?, name)))
}

/// Refuses an unknown node, since an empty answer would look valid.
fn node_exists(view: &View, args: &Args) -> Outcome {
    match args.value("node") {
        Some(name) if view.node(name).is_none() => Err(no_node(name)),
        Some(_) | None => Ok(()),
    }
}

/// Refuses an unknown resource or node.
fn exists(view: &View, args: &Args) -> Outcome {
    // An orphan is in the status but not in the configuration.
    if let Some(id) = args.value("resource").filter(|id| meant(view, id).is_empty()) {
        find(&view.cib, id)?;
    }
    node_exists(view, args)
}

fn no_node(name: &str) -> Failure {
    let words =
        format!("{TOOL}: Node '{name}' not found\nError performing operation: No such object");
    Failure::new(NO_SUCH, words)
}

/// The top-level resource that contains `id`.
///
/// # Errors
/// With code 105, if there is none.
fn find<'c>(cib: &'c Cib, id: &str) -> Result<&'c Resource, Failure> {
    let holding = cib.config.resource_holding(id);
    holding.or_else(|| cib.config.resource_holding(leaf(id))).ok_or_else(|| {
        let words = format!(
            "{TOOL}: Resource '{id}' not found\nError performing operation: No such object"
        );
        Failure::new(NO_SUCH, words)
    })
}

/// The ids of a clone and of its direct child.
fn cloned(holding: &Resource) -> Option<(&Text, &Text)> {
    let Resource::Clone(clone) = holding else { return None };
    let child = match &clone.child {
        CloneChild::Primitive(primitive) => &primitive.id,
        CloneChild::Group(group) => &group.id,
    };
    Some((&clone.id, child))
}

fn wait(source: &mut Source, args: &Args) -> Outcome {
    let patience = args.duration("timeout")?.unwrap_or(PATIENCE);
    match source.client() {
        Some(client) => Ok(client.wait_idle(patience)?),
        None => Err(Failure::new(
            super::fail::TIMEOUT,
            format!("{TOOL}: --wait needs a running cluster, not a file"),
        )),
    }
}

/// `--delete`: removes the element and nothing else, so references to it make it fail.
fn remove(source: &mut Source, id: &str, args: &Args) -> Outcome {
    let old = cibadmin::document(source)?;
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
            NO_SUCH,
            format!("{TOOL}: give the element name of '{id}' with -t, such as primitive"),
        )
    })?;
    parent.children.remove(*at);
    cibadmin::commit(source, "delete", &old, new)
}

/// A change that the real tool would call an invalid configuration.
fn invalid() -> Failure {
    let words = format!("{TOOL}: Error performing operation: Invalid configuration");
    Failure::new(CONFIG, words)
}
