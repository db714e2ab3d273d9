//! `--digests`: the hashes used to detect parameter changes.

use std::collections::BTreeMap;

use rota_cib::{Cib, Text};
use rota_client::out;
use rota_types::strip_instance_suffix;

use super::super::args::Args;
use super::super::failure::{EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::super::xml_output;
use super::resolved_agent::resolve_parameters;
use super::{TOOL_NAME, find_top_level};
use rota_cib::dom::element;

/// Runs `--digests`. Positional `NAME=VALUE` arguments override the resource's parameters.
pub fn run(cib: &Cib, id: &str, args: &Args, argv: &[String]) -> ToolResult {
    let node = args.value("node").ok_or_else(|| {
        Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: --digests needs a node: --node NAME"))
    })?;
    let inner =
        find_top_level(cib, id)?.primitives().iter().find(|p| p.id == strip_instance_suffix(id));
    let primitive = inner.ok_or_else(|| {
        Failure::new(EXIT_NOT_FOUND, format!("{TOOL_NAME}: --digests needs a primitive resource"))
    })?;
    let mut all = resolve_parameters(cib, primitive, node);
    for (name, value) in args.positionals.iter().filter_map(|word| word.split_once('=')) {
        all.insert(name.into(), value.into());
    }
    // The node's operation history records which parameters are private.
    let state = cib.status.nodes.iter().find(|state| state.uname == node);
    let history =
        state.and_then(|s| s.history.iter().find(|h| strip_instance_suffix(&h.id) == primitive.id));
    let operations = history.map(|history| history.operations.as_slice()).unwrap_or_default();
    let secrets: Vec<&str> = operations
        .iter()
        .filter_map(|op| op.secure_params.as_deref())
        .flat_map(str::split_whitespace)
        .collect();
    let public: BTreeMap<Text, Text> =
        all.clone().into_iter().filter(|(name, _)| !secrets.contains(&name.as_str())).collect();
    let kinds = [("all", "all", &all), ("nonprivate", "non-private", &public)];
    let hash = |pairs: &BTreeMap<Text, Text>| {
        let pairs: Vec<(Text, Text)> = pairs.clone().into_iter().collect();
        rota_scheduler::parameters_digest(&pairs)
    };
    if args.value("output-as") != Some("xml") {
        kinds.iter().for_each(|(_, word, params)| out!("{} ({word} parameters)", hash(params)));
        return Ok(());
    }
    let mut digests = element(
        "digests",
        &[("resource", id), ("node", node), ("task", "start"), ("interval", "0ms")],
    );
    for (kind, _, pairs) in kinds {
        let mut digest = element("digest", &[("type", kind), ("hash", &hash(pairs))]);
        let mut shown = element("parameters", &[]);
        pairs.iter().for_each(|(name, value)| shown.set(name, value));
        digest.children.push(shown);
        digests.children.push(digest);
    }
    let mut root = xml_output::new_envelope(TOOL_NAME, argv);
    root.children.push(digests);
    xml_output::print_envelope(root, 0, "")
}
