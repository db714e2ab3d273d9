//! `attrd_updater`: sets and queries transient node attributes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::change::{AttributeKind, Lifetime, NewValue};
use rota_cib::value::parse_duration;
use rota_cib::{Cib, Text};
use rota_wire::admin::PrivateReply;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::attribute::{self, Filter, Scope, but_agents_go_on, new_value};
use super::fail::{CONFIG, Failure, Outcome, USAGE};
use super::source::Source;
use crate::client::Client;
use crate::view::known_name;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("name", "n", &["name", "attr-name"], Value),
    ("update", "Uv", &["update", "attr-value"], Value),
    ("update-both", "B", &["update-both"], Value),
    ("update-delay", "Y", &["update-delay"], Nothing),
    ("query", "Q", &["query"], Nothing),
    ("delete", "D", &["delete"], Nothing),
    ("refresh", "R", &["refresh"], Nothing),
    ("delay", "d", &["delay"], Value),
    ("set", "s", &["set"], Value),
    ("node", "N", &["node"], Value),
    ("all", "A", &["all"], Nothing),
    ("lifetime", "lS", &["lifetime", "section"], Value),
    ("private", "p", &["private"], Nothing),
    ("quiet", "q", &["quiet"], Nothing),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Nothing),
];

const COMMANDS: &[&str] = &["update", "update-both", "update-delay", "query", "delete", "refresh"];

const TOOL: &str = "attrd_updater";

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse(TOOL, words, SPECS)?;

    match args.value("lifetime") {
        None | Some("reboot" | "status" | "forever" | "nodes") => {}
        Some(other) => {
            let words = format!("{TOOL}: Unknown value for --lifetime: {other}");
            return Err(Failure::new(USAGE, words));
        }
    }
    let command = args.last_of(COMMANDS);
    if let Some(("refresh", _)) = command {
        return refresh();
    }
    let name: Text = args
        .value("name")
        .map(Into::into)
        .ok_or_else(|| Failure::new(USAGE, format!("{TOOL}: Command requires --name argument")))?;
    // Always use the daemon, even if `CIB_file` is set.
    let mut source = Source::cluster()?;
    let cib = source.cib_without_history()?;
    // An empty name means the local node.
    let given = args.value("node").filter(|name| !name.is_empty());
    let value = match command {
        Some(("query", _)) | None => {
            let node = known_name(&cib, &source.node_or_local(given)?);
            let private = source.client().map(Client::private).transpose()?.unwrap_or_default();
            return query(&cib, &private, &name, (!args.has("all")).then_some(&node));
        }
        Some(("delete", _)) => NewValue::Unset,
        Some(("update-delay", _)) => {
            if let Some(delay) = delay(&args, "Y")?
                && let Some(client) = source.client()
            {
                client.set_delayed(&name, delay, true, None)?;
            }
            return Ok(());
        }
        Some((_, value)) => new_value(&name, value.unwrap_or_default()),
    };
    let node = known_name(&cib, &source.node_or_local(given)?);
    let done = write(&mut source, &cib, (node, name), &args, &value);
    // Other agents may be waiting for a private attribute, so its failure is not ignored.
    if args.has("private") { done } else { but_agents_go_on(TOOL, done) }
}

/// Only warns about dampened values: all others are already in the CIB.
fn refresh() -> Outcome {
    let kept = Source::cluster()?.client().map(Client::private).transpose()?.unwrap_or_default();
    for name in kept.waiting.iter().map(|waits| &waits.name).collect::<BTreeSet<_>>() {
        eprintln!(
            "Warning: {name} is not written until its dampening delay has passed; to \
                 write it now: {TOOL} -n {name} -Y -d 0"
        );
    }
    Ok(())
}

fn write(
    source: &mut Source,
    cib: &Cib,
    (node, name): (Text, Text),
    args: &Args,
    value: &NewValue,
) -> Outcome {
    attribute::require_configuration(TOOL, source, cib)?;
    if args.has("private")
        && let Some(client) = source.client()
    {
        let id = attribute::known_node(TOOL, cib, &node)?;
        let known = cib.config.nodes.iter().find(|known| known.id == id);
        client.set_private(known.map_or(&node, |known| &known.uname), &name, value)?;
        return Ok(());
    }
    let sets_delay = args.last_of(COMMANDS).is_some_and(|(command, _)| command == "update-both");
    if (sets_delay || args.has("delay"))
        && let Some(delay) = delay(args, "B")?
        && let Some(client) = source.client()
    {
        attribute::known_node(TOOL, cib, &node)?;
        if sets_delay && delay.is_zero() {
            // Clearing the delay flushes pending values, which must not overwrite the new one.
            client.set_delayed(&name, delay, true, None)?;
        }
        client.set_delayed(&name, delay, sets_delay, Some((&node, value)))?;
        return Ok(());
    }
    let scope = transient(node);
    let filter = Filter { set: args.value("set").map(Into::into), ..Filter::named(name) };
    attribute::set(TOOL, source, cib, &scope, &filter, value)
}

/// The dampening delay. As in Pacemaker, a missing `--delay` is only a warning.
fn delay(args: &Args, command: &str) -> Result<Option<Duration>, Failure> {
    let Some(word) = args.value("delay") else {
        eprintln!("Warning: '{command}' command given without required --delay");
        return Ok(None);
    };
    let delay = parse_duration(word);
    let odd = || Failure::new(USAGE, format!("{TOOL}: --delay {word} is not a valid duration"));
    delay.map(Some).ok_or_else(odd)
}

/// The transient attributes of a node.
pub fn transient(node: Text) -> Scope {
    Scope::Node { node, lifetime: Lifetime::UntilReboot, kind: AttributeKind::Plain }
}

fn query(cib: &Cib, kept: &PrivateReply, name: &Text, node: Option<&Text>) -> Outcome {
    let mut known: BTreeMap<&str, &str> = BTreeMap::new();
    for state in &cib.status.nodes {
        let scope = transient(state.uname.clone());
        for pair in attribute::find(cib, &scope, &Filter::named(name.clone())) {
            known.insert(&state.uname, pair.value.as_deref().unwrap_or_default());
        }
    }
    for waits in kept.waiting.iter().filter(|waits| name.as_str() == waits.name) {
        match &waits.value {
            Some(value) => known.insert(&waits.node, value),
            None => known.remove(waits.node.as_str()),
        };
    }
    let private = kept.attributes.iter().filter(|private| name.as_str() == private.name);
    known.extend(private.map(|private| (private.node.as_str(), private.value.as_str())));
    known.retain(|host, _| node.is_none_or(|node| node.as_str() == *host));
    for (host, value) in &known {
        super::result::add(rota_tree::element(
            "attribute",
            &[("name", name), ("value", value), ("host", host)],
        ));
        out!("name=\"{name}\" host=\"{host}\" value=\"{value}\"");
    }
    if !known.is_empty() {
        return Ok(());
    }
    Err(Failure::new(
        CONFIG,
        format!("{TOOL}: Could not query value of {name}: attribute does not exist"),
    ))
}
