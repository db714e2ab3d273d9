//! Continuous `crm_mon`: on a terminal, or as a daemon that writes a file or runs a program.

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::super::args::Args;
use super::super::fail::{ERROR, Failure, Outcome, USAGE};
use super::super::source::Source;
use super::history::rc_text;
use super::{Format, put};

/// The default refresh interval.
const INTERVAL: Duration = Duration::from_secs(5);

/// Set in the background process.
const DAEMON: &str = "ROTA_CRM_MON_DAEMON";

fn is_daemon() -> bool {
    std::env::var_os(DAEMON).is_some()
}

/// Whether to refresh continuously.
pub fn is_wanted(args: &Args, format: Format) -> bool {
    let on_terminal = format == Format::Text
        && !args.has("one-shot")
        && !args.has("output-to")
        && std::io::stdout().is_terminal();
    is_daemon() || on_terminal
}

/// Starts the same command in the background, and writes its pid file.
pub fn begin_daemon(args: &Args, words: &[String]) -> Outcome {
    if !["output-to", "as-html", "agent"].iter().any(|key| args.has(key)) {
        let words = "crm_mon: --daemonize requires at least one of --output-to and \
                     --external-agent";
        return Err(Failure::new(USAGE, words));
    }
    let failed = |what: &str, error: std::io::Error| {
        Failure::new(ERROR, format!("crm_mon: {what}: {error}"))
    };
    let program = std::env::current_exe()
        .map_err(|error| failed("could not find the path of the running executable", error))?;
    let mut command = Command::new(program);
    command.args(["compat", "crm_mon"]).args(without_daemonize(words)).env(DAEMON, "1");
    // A separate process group, so that signals to the caller's do not reach it.
    command.process_group(0);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child =
        command.spawn().map_err(|error| failed("could not start the background process", error))?;
    if let Some(path) = args.value("pid-file") {
        std::fs::write(path, format!("{}\n", child.id())).map_err(|error| {
            // Without a pid file, the caller could not stop it.
            let _ = child.kill();
            failed(path, error)
        })?;
    }
    Ok(())
}

/// The arguments without `--daemonize` or `-d`, even when bundled (`-di5`).
fn without_daemonize(words: &[String]) -> Vec<String> {
    let each = words.iter().filter(|word| *word != "--daemonize" && *word != "-d");
    each.map(|word| match word.strip_prefix("-d").filter(|rest| !rest.starts_with('-')) {
        Some(rest) => format!("-{rest}"),
        None => word.clone(),
    })
    .collect()
}

/// Refreshes until killed. Errors from `show` are displayed, since they may be temporary.
pub fn run(args: &Args, show: &dyn Fn() -> Result<(String, u8), Failure>) -> Outcome {
    let interval = args.duration("interval")?.unwrap_or(INTERVAL);
    let mut seen = None;
    loop {
        let text = show().map_or_else(|failure| failure.words, |(text, _)| text);
        if is_daemon() {
            if ["output-to", "as-html"].iter().any(|key| args.has(key)) {
                put(args, &text)?;
            }
            if let Some(agent) = args.value("agent") {
                tell(agent, args.value("recipient").unwrap_or_default(), &mut seen);
            }
        } else if crate::output::screen(&text.clone().into()).is_err() {
            return Ok(());
        }
        std::thread::sleep(interval.max(Duration::from_secs(1)));
    }
}

/// An operation for the external agent: node, resource, action, interval, exit code, expected code and call id.
type Event = (String, String, String, u32, i32, i32, i64);

/// Runs the external agent for each operation that completed since the last poll.
fn tell(agent: &str, recipient: &str, seen: &mut Option<BTreeSet<Event>>) {
    let Ok(cib) = Source::open().and_then(|mut source| source.cib()) else { return };
    let mut now = BTreeSet::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            for op in
                history.operations.iter().filter(|op| op.op_status != rota_cib::status::PENDING)
            {
                now.insert((
                    state.uname.to_string(),
                    history.id.to_string(),
                    op.operation.to_string(),
                    op.interval_ms,
                    op.rc,
                    op.expected_rc(),
                    op.call_id,
                ));
            }
        }
    }
    // The first poll only sets the baseline.
    let known = seen.replace(now.clone()).unwrap_or_else(|| now.clone());
    for (node, resource, task, interval, rc, expected, _) in now.difference(&known) {
        let ended = Command::new(agent)
            .env("CRM_notify_recipient", recipient)
            .env("CRM_notify_node", node)
            .env("CRM_notify_rsc", resource)
            .env("CRM_notify_task", task)
            .env("CRM_notify_interval", interval.to_string())
            .env("CRM_notify_desc", rc_text(*rc))
            .env("CRM_notify_rc", rc.to_string())
            .env("CRM_notify_target_rc", expected.to_string())
            .env("CRM_notify_status", "0")
            .status();
        if let Err(error) = ended {
            eprintln!("crm_mon: {agent}: {error}");
        }
    }
}
