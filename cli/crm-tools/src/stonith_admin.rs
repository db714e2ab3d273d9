//! `stonith_admin`: manual fencing and fencing history.

pub mod devices;

use std::time::Duration;

use rota_client::host::clock::now;
use rota_client::out;
use rota_status::{FencingReport, Status};
use rota_types::WallTime;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::Unsupported, OptionValue::Value,
};
use super::cib_source::CibSource;
use super::crm_mon::{format_iso8601, history::fence_action_noun, xml::fence_event_element};
use super::failure::{EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::xml_output;
use rota_cib::dom::element;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("fence", "F", &["fence"], Value),
    ("unfence", "U", &["unfence"], Value),
    ("reboot", "B", &["reboot"], Value),
    ("confirm", "C", &["confirm"], Value),
    ("history", "H", &["history"], Value),
    ("last", "h", &["last"], Value),
    ("list", "l", &["list"], Value),
    ("list-registered", "L", &["list-registered"], Flag),
    ("list-installed", "I", &["list-installed"], Flag),
    ("list-targets", "s", &["list-targets"], Value),
    ("metadata", "M", &["metadata"], Flag),
    ("query", "Q", &["query"], Value),
    ("validate", "K", &["validate"], Flag),
    ("agent", "a", &["agent"], Value),
    ("option", "o", &["option"], Value),
    ("cleanup", "c", &["cleanup"], Flag),
    ("broadcast", "b", &["broadcast"], Flag),
    ("tag", "T", &["tag"], Value),
    ("timeout", "t", &["timeout"], Value),
    ("tolerance", "", &["tolerance"], Value),
    ("as-node-id", "n", &["as-node-id"], Flag),
    ("quiet", "q", &["quiet"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
    ("register", "R", &["register"], Unsupported(CIB_ONLY_ADVICE)),
    ("deregister", "D", &["deregister"], Unsupported(CIB_ONLY_ADVICE)),
    ("register-level", "r", &["register-level"], Unsupported(CIB_ONLY_ADVICE)),
    ("deregister-level", "d", &["deregister-level"], Unsupported(CIB_ONLY_ADVICE)),
    ("device", "v", &["device"], Unsupported(CIB_ONLY_ADVICE)),
    ("index", "i", &["index"], Unsupported(CIB_ONLY_ADVICE)),
    ("env-option", "e", &["env-option"], Unsupported("use --option NAME=VALUE")),
    ("delay", "y", &["delay"], Unsupported("set pcmk_delay_base on the device")),
    ("html-cgi", "", &["html-cgi"], Unsupported("there is no HTML output")),
    ("html-stylesheet", "", &["html-stylesheet"], Unsupported("there is no HTML output")),
    ("html-title", "", &["html-title"], Unsupported("there is no HTML output")),
];

const CIB_ONLY_ADVICE: &str =
    "fence devices and fencing levels exist only in the CIB; see 'rota help stonith'";

const COMMANDS: &[&str] = &[
    "fence",
    "unfence",
    "reboot",
    "confirm",
    "history",
    "last",
    "list",
    "list-registered",
    "list-installed",
    "list-targets",
    "metadata",
    "query",
    "validate",
];

/// The default fencing timeout in seconds, as in Pacemaker's `stonith_admin`.
const DEFAULT_TIMEOUT_S: u64 = 120;

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("stonith_admin", argv, OPTION_SPECS)?;
    let Some((command, value)) = args.last_of(COMMANDS) else {
        return Err(Failure::new(EXIT_USAGE, "stonith_admin: No command given"));
    };
    let value = value.unwrap_or_default();
    let agent = || {
        let missing = "Please specify an agent to query using -a,--agent [value]";
        args.value("agent").ok_or_else(|| Failure::new(EXIT_USAGE, missing))
    };
    match command {
        "history" | "last" => print_history(value, &args, argv),
        "list" => devices::list_registered(Some(value), &args, argv),
        "list-registered" => devices::list_registered(None, &args, argv),
        "list-installed" => {
            let names: Vec<String> =
                devices::installed_agents().iter().map(ToString::to_string).collect();
            devices::print_list("fence device", "installed fence devices", &names, &args, argv)
        }
        "list-targets" | "query" => devices::query_device(command, value),
        "metadata" => {
            xml_output::print_metadata(&devices::agent_metadata(agent()?)?);
            Ok(())
        }
        "validate" => devices::validate(agent()?, &args, argv),
        _ => fence(command, value, &args),
    }
}

/// Asks the daemon to fence or unfence a node, or to record a manual fencing confirmation.
fn fence(command: &str, node: &str, args: &Args) -> ToolResult {
    let action = match command {
        "fence" => "off",
        "unfence" => "on",
        other => other,
    };
    let seconds = args.duration("timeout")?;
    let timeout = seconds.unwrap_or(Duration::from_secs(DEFAULT_TIMEOUT_S));
    let mut source = CibSource::connect()?;
    let Some(report) = source.status_report()? else { return Ok(()) };
    let name = resolve_node(node, &report, args)?;
    // Skip a node that was fenced recently. This does not apply to unfencing.
    let tolerance = args.duration("tolerance")?.filter(|_| matches!(command, "fence" | "reboot"));

    let recently_fenced = tolerance
        .is_some_and(|tolerance| was_fenced(&report.fencing_history, &name, now(), tolerance));
    match source.client() {
        Some(client) if !recently_fenced => Ok(client.fence(&name, action, timeout).map(|_| ())?),
        Some(_) | None => Ok(()),
    }
}

/// Whether a node was fenced within `tolerance` of `now`. Timestamps slightly in the future count, to allow for clock
/// skew; those beyond `tolerance` do not.
fn was_fenced(events: &[FencingReport], name: &str, now: WallTime, tolerance: Duration) -> bool {
    let mut result = events.iter().filter(|event| event.proven && event.target.as_str() == name);
    result.any(|event| now.0.abs_diff(event.at.0) <= tolerance.as_secs())
}

/// Resolves a node name, or with `--as-node-id` a node id.
fn resolve_node(node: &str, report: &Status, args: &Args) -> Result<String, Failure> {
    if !args.has("as-node-id") {
        let names = report.all_nodes().map(|known| known.name.as_str());
        return Ok(rota_types::NodeName::resolve(node, names).unwrap_or(node).to_owned());
    }
    let known = report.all_nodes().find(|known| known.id.to_string() == node);
    let missing =
        || Failure::new(EXIT_NOT_FOUND, format!("stonith_admin: no node has the id {node}"));
    Ok(known.ok_or_else(missing)?.name.to_string())
}

/// The time of the last successful fencing, or 0.
fn last_fenced_at(events: &[&FencingReport]) -> i64 {
    events.iter().filter(|event| event.proven).map(|event| event.at.0).max().unwrap_or(0)
}

fn print_history(node: &str, args: &Args, argv: &[String]) -> ToolResult {
    if args.has("cleanup") {
        // Set-up scripts clear the history as a routine step, and nothing depends on it.
        CibSource::connect()?;
        // pcs shows only standard output.
        out!("warning: the fencing history was kept: it is replicated, and old events expire");
        return Ok(());
    }
    let Some(report) = CibSource::connect()?.status_report()? else { return Ok(()) };
    let all = matches!(node, "*" | "all" | "");
    let name = if all { String::new() } else { resolve_node(node, &report, args)? };
    let events = report.fencing_history.iter().rev();
    let events: Vec<_> = events.filter(|e| all || e.target.as_str() == name).collect();
    if args.has("last") && !args.has("quiet") {
        match last_fenced_at(&events) {
            0 => out!("Node {node} has never been fenced"),
            at => {
                out!("Node {node} last fenced at: {}", rota_client::host::clock::ctime(at));
                xml_output::push_element(element(
                    "last-fenced",
                    &[("target", node), ("when", &format_iso8601(at))],
                ));
            }
        }
        return Ok(());
    }
    if args.value("output-as") == Some("xml") {
        let mut root = xml_output::new_envelope("stonith_admin", argv);
        let count = events.len().to_string();
        let mut list = element("list", &[("name", "fencing history"), ("count", &count)]);
        list.children =
            events.iter().map(|event| fence_event_element(event, report.via.as_str())).collect();
        root.children.push(list);
        return xml_output::print_envelope(root, 0, "");
    }
    if args.has("quiet") {
        out!("{}", last_fenced_at(&events));
        return Ok(());
    }
    for event in &events {
        let at = format_iso8601(event.at.0);
        let via = &report.via;
        if event.proven {
            let verb = match event.action.as_str() {
                "off" => "turn off",
                "on" => "unfence",
                _ => "reboot",
            };
            let result =
                format!("{} was able to {verb} node {} on behalf of rota", via, event.target);
            out!("{result} from {via} at {at} ({})", event.outcome);
        } else {
            let (action, target, outcome) =
                (fence_action_noun(event), &event.target, &event.outcome);
            out!("{action} of {target} ended: {outcome}, completed='{at}'");
        }
    }
    let noun = if events.len() == 1 { "event" } else { "events" };
    out!("{} {noun} found", events.len());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fencing_event(at: i64, succeeded: bool) -> FencingReport {
        let (target, action, outcome) = ("n1".into(), "off".into(), "x".into());
        FencingReport { target, at: WallTime(at), action, outcome, proven: succeeded }
    }

    #[test]
    fn tolerance_applies_only_to_recent_successful_fencing() {
        let recently_fenced =
            |event| was_fenced(&[event], "n1", WallTime(100), Duration::from_secs(5));
        assert!(
            recently_fenced(fencing_event(100, true)) && recently_fenced(fencing_event(95, true))
        );
        assert!(
            !recently_fenced(fencing_event(94, true)) && !recently_fenced(fencing_event(99, false))
        );
        assert!(!recently_fenced(fencing_event(106, true)), "a clock was set back");
    }

    #[test]
    fn last_fencing_ignores_failed_attempts() {
        let (first, last) = (fencing_event(5, true), fencing_event(9, false));
        assert_eq!(last_fenced_at(&[&last, &first]), 5);
        assert_eq!(last_fenced_at(&[&last]), 0);
    }
}
