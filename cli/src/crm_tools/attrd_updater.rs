//! `attrd_updater`: sets and queries transient node attributes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::change::{AttributeKind, Lifetime, NewValue};
use rota_cib::value::parse_duration;
use rota_cib::{Cib, Text};
use rota_wire::admin::PrivateReply;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::attribute::{
    self, AttributeFilter, AttributeScope, ignore_no_quorum_for_agents, parse_new_value,
};
use super::cib_source::CibSource;
use super::failure::{EXIT_BAD_CONFIG, EXIT_USAGE, Failure, ToolResult};
use crate::client::Client;
use crate::status_view::canonical_node_name;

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
    let command = args.last_of(COMMANDS);
    if let Some(("refresh", _)) = command {
        return warn_about_dampened();
    }
    let name: Text = args.value("name").map(Into::into).ok_or_else(|| {
        Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: Command requires --name argument"))
    })?;
    // Always use the daemon, even if `CIB_file` is set.
    let mut source = CibSource::connect()?;
    source.prefetch_attributes()?;
    let cib = source.cib_without_history()?;
    // An empty name means the local node.
    let given = args.value("node").filter(|name| !name.is_empty());
    let value = match command {
        Some(("query", _)) | None => {
            let node = canonical_node_name(&cib, &source.node_or_local(given)?);
            let private =
                source.client().map(Client::private_attributes).transpose()?.unwrap_or_default();
            return query(&cib, &private, &name, (!args.has("all")).then_some(&node));
        }
        Some(("delete", _)) => NewValue::Unset,
        Some(("update-delay", _)) => {
            if let Some(delay) = dampening_delay(&args, "Y")?
                && let Some(client) = source.client()
            {
                client.set_dampened_attribute(&name, delay, true, None)?;
            }
            return Ok(());
        }
        Some((_, value)) => parse_new_value(&name, value.unwrap_or_default()),
    };
    let node = canonical_node_name(&cib, &source.node_or_local(given)?);
    let result = write_attribute(&mut source, &cib, (node, name), &args, &value);
    // Always report a failed private update, because other agents may be waiting for the attribute.
    if args.has("private") { result } else { ignore_no_quorum_for_agents(TOOL_NAME, result) }
}

/// Implements `--refresh`, which only warns about pending dampened values: all others are already in the CIB.
fn warn_about_dampened() -> ToolResult {
    let daemon_attributes = CibSource::connect()?
        .client()
        .map(Client::private_attributes)
        .transpose()?
        .unwrap_or_default();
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
        let id = attribute::require_node_id(TOOL_NAME, cib, &node)?;
        let known = cib.config.nodes.iter().find(|known| known.id == id);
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
    let scope = transient_scope(node);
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

/// The scope that selects a node's transient attributes.
pub fn transient_scope(node: Text) -> AttributeScope {
    AttributeScope::Node { node, lifetime: Lifetime::UntilReboot, kind: AttributeKind::Plain }
}

fn query(
    cib: &Cib,
    daemon_attributes: &PrivateReply,
    name: &Text,
    node: Option<&Text>,
) -> ToolResult {
    let mut known: BTreeMap<&str, &str> = BTreeMap::new();
    for state in &cib.status.nodes {
        let scope = transient_scope(state.uname.clone());
        for pair in attribute::find_pairs(cib, &scope, &AttributeFilter::named(name.clone())) {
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
        super::xml_output::push_element(rota_xml::element(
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
