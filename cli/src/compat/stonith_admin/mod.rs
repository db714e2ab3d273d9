//! `stonith_admin`: manual fencing and fencing history.

pub mod devices;

use std::time::Duration;

use rota_ids::WallTime;
use rota_status::{FencingReport, StatusReport};

use super::args::{Args, Spec, Takes::Nothing, Takes::Refused, Takes::Value};
use super::crm_mon::{history::what_was_done, iso, xml::fence_event};
use super::fail::{Failure, NO_SUCH, Outcome, USAGE};
use super::result;
use super::source::Source;
use crate::host::clock::now;
use rota_tree::element;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("fence", "F", &["fence"], Value),
    ("unfence", "U", &["unfence"], Value),
    ("reboot", "B", &["reboot"], Value),
    ("confirm", "C", &["confirm"], Value),
    ("history", "H", &["history"], Value),
    ("last", "h", &["last"], Value),
    ("list", "l", &["list"], Value),
    ("list-registered", "L", &["list-registered"], Nothing),
    ("list-installed", "I", &["list-installed"], Nothing),
    ("list-targets", "s", &["list-targets"], Value),
    ("metadata", "M", &["metadata"], Nothing),
    ("query", "Q", &["query"], Value),
    ("validate", "K", &["validate"], Nothing),
    ("agent", "a", &["agent"], Value),
    ("option", "o", &["option"], Value),
    ("cleanup", "c", &["cleanup"], Nothing),
    ("broadcast", "b", &["broadcast"], Nothing),
    ("tag", "T", &["tag"], Value),
    ("timeout", "t", &["timeout"], Value),
    ("tolerance", "", &["tolerance"], Value),
    ("as-node-id", "n", &["as-node-id"], Nothing),
    ("quiet", "q", &["quiet"], Nothing),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Nothing),
    ("register", "R", &["register"], Refused(IN_CIB)),
    ("deregister", "D", &["deregister"], Refused(IN_CIB)),
    ("register-level", "r", &["register-level"], Refused(IN_CIB)),
    ("deregister-level", "d", &["deregister-level"], Refused(IN_CIB)),
    ("device", "v", &["device"], Refused(IN_CIB)),
    ("index", "i", &["index"], Refused(IN_CIB)),
    ("env-option", "e", &["env-option"], Refused("use --option NAME=VALUE")),
    ("delay", "y", &["delay"], Refused("set pcmk_delay_base on the device")),
    ("html-cgi", "", &["html-cgi"], Refused("there is no HTML output")),
    ("html-stylesheet", "", &["html-stylesheet"], Refused("there is no HTML output")),
    ("html-title", "", &["html-title"], Refused("there is no HTML output")),
];

const IN_CIB: &str =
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

/// How long fencing is waited for, as the real tool does.
const PATIENCE_S: u64 = 120;

/// The exit code for unsupported features.
const UNIMPLEMENTED: u8 = 3;

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("stonith_admin", words, SPECS)?;
    let Some((command, value)) = args.last_of(COMMANDS) else {
        return Err(Failure::new(USAGE, "stonith_admin: No command given"));
    };
    let value = value.unwrap_or_default();
    let agent = || {
        let missing = "Please specify an agent to query using -a,--agent [value]";
        args.value("agent").ok_or_else(|| Failure::new(USAGE, missing))
    };
    match command {
        "history" | "last" => history(value, &args, words),
        "list" => devices::registered(Some(value), &args, words),
        "list-registered" => devices::registered(None, &args, words),
        "list-installed" => {
            let names: Vec<String> = devices::installed().iter().map(ToString::to_string).collect();
            devices::list("fence device", "installed fence devices", &names, &args, words)
        }
        "list-targets" | "query" => devices::ask(command, value),
        "metadata" => {
            result::metadata(&devices::metadata(agent()?)?);
            Ok(())
        }
        "validate" => devices::validate(agent()?, &args, words),
        _ => fence(command, value, &args),
    }
}

/// Has a node fenced, unfenced or confirmed as off.
fn fence(command: &str, node: &str, args: &Args) -> Outcome {
    let action = match command {
        "fence" => "off",
        "unfence" => "on",
        other => other,
    };
    let seconds = args.duration("timeout")?;
    let patience = seconds.unwrap_or(Duration::from_secs(PATIENCE_S));
    let mut source = Source::cluster()?;
    let Some(report) = source.report()? else { return Ok(()) };
    let name = name_of(node, &report, args)?;
    // Skip a node that was fenced recently. This does not apply to unfencing.
    let tolerance = args.duration("tolerance")?.filter(|_| matches!(command, "fence" | "reboot"));

    let is_done = tolerance
        .is_some_and(|tolerance| was_fenced(&report.fencing_history, &name, now(), tolerance));
    match source.client() {
        Some(client) if !is_done => Ok(client.fence(&name, action, patience).map(|_| ())?),
        Some(_) | None => Ok(()),
    }
}

/// Whether a node was fenced within `tolerance`. The event's clock may be slightly ahead, but a time far in the future
/// says nothing about its age.
fn was_fenced(events: &[FencingReport], name: &str, now: WallTime, tolerance: Duration) -> bool {
    let mut done = events.iter().filter(|event| event.proven && event.target.as_str() == name);
    done.any(|event| now.0.abs_diff(event.at.0) <= tolerance.as_secs())
}

/// Resolves a node name, or with `--as-node-id` a node id.
fn name_of(node: &str, report: &StatusReport, args: &Args) -> Result<String, Failure> {
    if !args.has("as-node-id") {
        let names = report.each_node().map(|known| known.name.as_str());
        return Ok(rota_ids::NodeName::resolve(node, names).unwrap_or(node).to_owned());
    }
    let known = report.each_node().find(|known| known.id.to_string() == node);
    let missing = || Failure::new(NO_SUCH, format!("stonith_admin: no node has the id {node}"));
    Ok(known.ok_or_else(missing)?.name.to_string())
}

/// The time of the last successful fencing, or 0.
fn last_proven(events: &[&FencingReport]) -> i64 {
    events.iter().filter(|event| event.proven).map(|event| event.at.0).max().unwrap_or(0)
}

fn history(node: &str, args: &Args, words: &[String]) -> Outcome {
    if args.has("cleanup") {
        let words = "stonith_admin: the fencing history is replicated and cannot be deleted; old events expire \
             automatically";
        return Err(Failure::new(UNIMPLEMENTED, words));
    }
    let Some(report) = Source::cluster()?.report()? else { return Ok(()) };
    let all = matches!(node, "*" | "all" | "");
    let name = if all { String::new() } else { name_of(node, &report, args)? };
    let events = report.fencing_history.iter().rev();
    let events: Vec<_> = events.filter(|e| all || e.target.as_str() == name).collect();
    if args.has("last") && !args.has("quiet") {
        match last_proven(&events) {
            0 => out!("Node {node} has never been fenced"),
            at => {
                out!("Node {node} last fenced at: {}", crate::host::clock::ctime(at));
                result::add(element("last-fenced", &[("target", node), ("when", &iso(at))]));
            }
        }
        return Ok(());
    }
    if args.value("output-as") == Some("xml") {
        let mut root = result::begin("stonith_admin", words);
        let count = events.len().to_string();
        let mut list = element("list", &[("name", "fencing history"), ("count", &count)]);
        list.children =
            events.iter().map(|event| fence_event(event, report.via.as_str())).collect();
        root.children.push(list);
        return result::end(root, 0, "");
    }
    if args.has("quiet") {
        out!("{}", last_proven(&events));
        return Ok(());
    }
    for event in &events {
        let at = iso(event.at.0);
        let via = &report.via;
        if event.proven {
            let did = match event.action.as_str() {
                "off" => "turn off",
                "on" => "unfence",
                _ => "reboot",
            };
            let done = format!("{} was able to {did} node {} on behalf of rota", via, event.target);
            out!("{done} from {via} at {at} ({})", event.outcome);
        } else {
            let (what, target, outcome) = (what_was_done(event), &event.target, &event.outcome);
            out!("{what} of {target} ended: {outcome}, completed='{at}'");
        }
    }
    let noun = if events.len() == 1 { "event" } else { "events" };
    out!("{} {noun} found", events.len());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(at: i64, proven: bool) -> FencingReport {
        let (target, action, outcome) = ("n1".into(), "off".into(), "x".into());
        FencingReport { target, at: WallTime(at), action, outcome, proven }
    }

    #[test]
    fn tolerance_applies_only_to_recent_successful_fencing() {
        let is_done = |event| was_fenced(&[event], "n1", WallTime(100), Duration::from_secs(5));
        assert!(is_done(event(100, true)) && is_done(event(95, true)));
        assert!(!is_done(event(94, true)) && !is_done(event(99, false)));
        assert!(!is_done(event(106, true)), "a clock was set back");
    }

    #[test]
    fn last_fencing_ignores_failed_attempts() {
        let (first, last) = (event(5, true), event(9, false));
        assert_eq!(last_proven(&[&last, &first]), 5);
        assert_eq!(last_proven(&[&last]), 0);
    }
}
