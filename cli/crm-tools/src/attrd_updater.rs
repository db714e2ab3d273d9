//! `attrd_updater`: sets and queries transient node attributes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::change::{AttributeKind, Lifetime, NewValue};
use rota_cib::pattern::Pattern;
use rota_cib::value::parse_duration;
use rota_cib::{Cib, Text};
use rota_client::client::Client;
use rota_client::out;
use rota_client::status_view::{canonical_node_name, node_id};
use rota_rpc::admin::PrivateReply;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::attribute::{
    self, AttributeFilter, AttributeScope, ignore_no_quorum_for_agents, parse_new_value,
};
use super::cib_source::CibSource;
use super::failure::{EXIT_BAD_CONFIG, EXIT_USAGE, Failure, ToolResult};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("name", "n", &["name", "attr-name"], Value),
    ("update", "Uv", &["update", "attr-value"], Value),
    ("update-both", "B", &["update-both"], Value),
    ("update-delay", "Y", &["update-delay"], Flag),
    ("query", "Q", &["query"], Flag),
    ("delete", "D", &["delete"], Flag),
    ("refresh", "R", &["refresh"], Flag),
    ("delay", "d", &["delay"], Value),
    ("set", "s", &["set"], Value),
    ("node", "N", &["node"], Value),
    ("all", "A", &["all"], Flag),
    ("lifetime", "lS", &["lifetime", "section"], Value),
    ("private", "p", &["private"], Flag),
    ("pattern", "P", &["pattern"], Value),
    ("utilization", "z", &["utilization"], Flag),
    ("wait", "W", &["wait"], Value),
    ("quiet", "q", &["quiet"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
];

const COMMANDS: &[&str] = &["update", "update-both", "update-delay", "query", "delete", "refresh"];

const TOOL_NAME: &str = "attrd_updater";

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse(TOOL_NAME, argv, OPTION_SPECS)?;

    match args.value("lifetime") {
        None | Some("reboot" | "status" | "forever" | "nodes") => {}
        Some(other) => {
            let argv = format!("{TOOL_NAME}: Unknown value for --lifetime: {other}");
            return Err(Failure::new(EXIT_USAGE, argv));
        }
    }
    attribute::check_wait_option(TOOL_NAME, &args)?;
    let usage = |problem| Err(Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: {problem}")));
    let command = args.last_of(COMMANDS).map_or("query", |(command, _)| command);
    match (command, args.has("name"), args.has("pattern")) {
        ("refresh", ..) => return warn_about_dampened(),
        (_, true, true) => return usage("give --name or --pattern, not both"),
        ("query", false, _) | (_, false, false) => {
            return usage("Command requires --name argument");
        }
        _ => args.reject_empty_values(TOOL_NAME, &["pattern"])?,
    }
    if args.has("utilization") && (args.has("delay") || args.has("private")) {
        return usage("a utilization attribute cannot be dampened or private");
    }
    // Always use the daemon, even if `CIB_file` is set.
    let mut source = CibSource::connect()?;
    source.prefetch_attributes()?;
    let cib = source.cib_without_history()?;
    // An empty name means the local node.
    let given = args.value("node").filter(|name| !name.is_empty());
    let node = canonical_node_name(&cib, &source.node_or_local(given)?);
    let Some(pattern) = args.value("pattern") else {
        let name = args.value("name").unwrap_or_default();
        return run_command(&mut source, &cib, (node, name.into()), &args);
    };
    let pattern = Pattern::new(pattern)
        .map_err(|error| Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: --pattern: {error}")))?;
    let in_daemon = daemon_attributes(&mut source)?;
    let names = attribute_names(&cib, &in_daemon);
    for name in names.into_iter().filter(|name| pattern.find(name).is_some()) {
        run_command(&mut source, &cib, (node.clone(), name.into()), &args)?;
    }
    Ok(())
}

/// Runs the command for one attribute of one node.
fn run_command(
    source: &mut CibSource,
    cib: &Cib,
    (node, name): (Text, Text),
    args: &Args,
) -> ToolResult {
    let value = match args.last_of(COMMANDS) {
        Some(("query", _)) | None => {
            let in_daemon = daemon_attributes(source)?;
            return query(cib, &in_daemon, &name, (!args.has("all")).then_some(&node));
        }
        Some(("delete", _)) => NewValue::Unset,
        Some(("update-delay", _)) => {
            if let Some(delay) = dampening_delay(args, "Y")?
                && let Some(client) = source.client()
            {
                client.set_dampened_attribute(&name, delay, true, None)?;
            }
            return Ok(());
        }
        Some((_, value)) => parse_new_value(&name, value.unwrap_or_default()),
    };
    let result = write_attribute(source, cib, (node, name), args, &value);
    // Always report a failed private update, because other agents may be waiting for the attribute.
    if args.has("private") { result } else { ignore_no_quorum_for_agents(TOOL_NAME, result) }
}

/// The private and the still dampened attributes, which are not in the CIB.
fn daemon_attributes(source: &mut CibSource) -> Result<PrivateReply, Failure> {
    Ok(source.client().map(Client::private_attributes).transpose()?.unwrap_or_default())
}

/// The names of the transient attributes that any node has.
fn attribute_names<'a>(cib: &'a Cib, in_daemon: &'a PrivateReply) -> BTreeSet<&'a str> {
    let sets = cib.status.nodes.iter().flat_map(|it| it.attributes.iter().chain(&it.utilization));
    let in_cib = sets.flat_map(|set| &set.pairs).filter_map(|pair| pair.name.as_deref());
    let dampened = in_daemon.waiting.iter().map(|it| it.name.as_str());
    in_cib.chain(dampened).chain(in_daemon.attributes.iter().map(|it| it.name.as_str())).collect()
}

/// Whether a node has a transient utilization attribute of this name.
fn is_utilization(cib: &Cib, name: &str) -> bool {
    cib.status.nodes.iter().flat_map(|it| &it.utilization).any(|set| set.get(name).is_some())
}

/// Implements `--refresh`, which only warns about pending dampened values: all others are already in the CIB.
fn warn_about_dampened() -> ToolResult {
    let daemon_attributes = daemon_attributes(&mut CibSource::connect()?)?;
    for name in
        daemon_attributes.waiting.iter().map(|dampened| &dampened.name).collect::<BTreeSet<_>>()
    {
        eprintln!(
            "Warning: {name} is not written until its dampening delay has passed; to \
                 write it now: {TOOL_NAME} -n {name} -Y -d 0"
        );
    }
    Ok(())
}

fn write_attribute(
    source: &mut CibSource,
    cib: &Cib,
    (node, name): (Text, Text),
    args: &Args,
    value: &NewValue,
) -> ToolResult {
    attribute::require_configuration(TOOL_NAME, source, cib)?;
    if args.has("private")
        && let Some(client) = source.client()
    {
        // A private attribute's host need not be a node: fence_compute uses the name that Nova has for it.
        let id = node_id(cib, &node);
        let known = cib.config.nodes.iter().find(|known| Some(&known.id) == id.as_ref());
        client.set_private_attribute(known.map_or(&node, |known| &known.uname), &name, value)?;
        return Ok(());
    }
    let sets_delay = args.last_of(COMMANDS).is_some_and(|(command, _)| command == "update-both");
    if (sets_delay || args.has("delay"))
        && let Some(delay) = dampening_delay(args, "B")?
        && let Some(client) = source.client()
    {
        attribute::require_node_id(TOOL_NAME, cib, &node)?;
        if sets_delay && delay.is_zero() {
            // Clear the delay first: that flushes pending values, which must not overwrite the new value.
            client.set_dampened_attribute(&name, delay, true, None)?;
        }
        client.set_dampened_attribute(&name, delay, sets_delay, Some((&node, value)))?;
        return Ok(());
    }
    // An existing attribute keeps its kind.
    let is_new = || !attribute_names(cib, &PrivateReply::default()).contains(name.as_str());
    let kind = match is_utilization(cib, &name) || args.has("utilization") && is_new() {
        true => AttributeKind::Utilization,
        false => AttributeKind::Plain,
    };
    let scope = AttributeScope::Node { node, lifetime: Lifetime::UntilReboot, kind };
    let filter = AttributeFilter {
        set_id: args.value("set").map(Into::into),
        ..AttributeFilter::named(name)
    };
    attribute::set_attribute(TOOL_NAME, source, cib, &scope, &filter, value)
}

/// The dampening delay. As in Pacemaker, a missing `--delay` is only a warning.
fn dampening_delay(args: &Args, command: &str) -> Result<Option<Duration>, Failure> {
    let Some(word) = args.value("delay") else {
        eprintln!("Warning: '{command}' command given without required --delay");
        return Ok(None);
    };
    let delay = parse_duration(word);
    let invalid =
        || Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: --delay {word} is not a valid duration"));
    delay.map(Some).ok_or_else(invalid)
}

fn query(
    cib: &Cib,
    daemon_attributes: &PrivateReply,
    name: &Text,
    node: Option<&Text>,
) -> ToolResult {
    let mut known: BTreeMap<&str, &str> = BTreeMap::new();
    for state in &cib.status.nodes {
        let pairs = state.attributes.iter().chain(&state.utilization).flat_map(|set| &set.pairs);
        for pair in pairs.filter(|pair| pair.name.as_ref() == Some(name)) {
            known.insert(&state.uname, pair.value.as_deref().unwrap_or_default());
        }
    }
    for dampened in
        daemon_attributes.waiting.iter().filter(|dampened| name.as_str() == dampened.name)
    {
        match &dampened.value {
            Some(value) => known.insert(&dampened.node, value),
            None => known.remove(dampened.node.as_str()),
        };
    }
    let private =
        daemon_attributes.attributes.iter().filter(|private| name.as_str() == private.name);
    known.extend(private.map(|private| (private.node.as_str(), private.value.as_str())));
    known.retain(|host, _| node.is_none_or(|node| node.as_str() == *host));
    for (host, value) in &known {
        super::xml_output::push_element(rota_cib::dom::element(
            "attribute",
            &[("name", name), ("value", value), ("host", host)],
        ));
        out!("name=\"{name}\" host=\"{host}\" value=\"{value}\"");
    }
    if !known.is_empty() {
        return Ok(());
    }
    Err(Failure::new(
        EXIT_BAD_CONFIG,
        format!("{TOOL_NAME}: Could not query value of {name}: attribute does not exist"),
    ))
}
