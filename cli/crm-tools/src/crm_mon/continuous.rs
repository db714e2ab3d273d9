//! Continuous `crm_mon`: on a terminal, or as a daemon that writes a file or runs a program.

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::super::args::Args;
use super::super::cib_source::CibSource;
use super::super::failure::{EXIT_ERROR, EXIT_USAGE, Failure, ToolResult};
use super::history::rc_text;
use super::{OutputFormat, write_output};

/// The default refresh interval.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(5);

/// The environment variable that marks the background process of `crm_mon --daemonize`.
const DAEMON_ENV_VAR: &str = "ROTA_CRM_MON_DAEMON";

fn is_daemon() -> bool {
    std::env::var_os(DAEMON_ENV_VAR).is_some()
}

/// Whether to refresh continuously.
pub fn is_continuous(args: &Args, format: OutputFormat) -> bool {
    let on_terminal = format == OutputFormat::Text
        && !args.has("one-shot")
        && !args.has("output-to")
        && std::io::stdout().is_terminal();
    is_daemon() || on_terminal
}

/// Restarts this `crm_mon` command as a background process, and writes its pid file.
pub fn spawn_daemon(args: &Args, argv: &[String]) -> ToolResult {
    if !["output-to", "as-html", "agent"].iter().any(|key| args.has(key)) {
        let argv = "crm_mon: --daemonize requires at least one of --output-to and \
                     --external-agent";
        return Err(Failure::new(EXIT_USAGE, argv));
    }
    let failed = |context: &str, error: std::io::Error| {
        Failure::new(EXIT_ERROR, format!("crm_mon: {context}: {error}"))
    };
    let program = rota_system::version::program_path()
        .map_err(|error| failed("could not find the path of the running executable", error))?;
    let mut command = Command::new(program);
    command.args(["compat", "crm_mon"]).args(without_daemonize(argv)).env(DAEMON_ENV_VAR, "1");
    // Use a new process group, so that signals to the caller's group do not reach the child.
    command.process_group(0);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child =
        command.spawn().map_err(|error| failed("could not start the background process", error))?;
    if let Some(path) = args.value("pid-file") {
        std::fs::write(path, format!("{}\n", child.id())).map_err(|error| {
            // Kill the child, because the caller could not stop it without a pid file.
            let _ = child.kill();
            failed(path, error)
        })?;
    }
    Ok(())
}

/// The arguments without `--daemonize` or `-d`, even when bundled (`-di5`).
fn without_daemonize(argv: &[String]) -> Vec<String> {
    let each = argv.iter().filter(|word| *word != "--daemonize" && *word != "-d");
    each.map(|word| match word.strip_prefix("-d").filter(|rest| !rest.starts_with('-')) {
        Some(rest) => format!("-{rest}"),
        None => word.clone(),
    })
    .collect()
}

/// Refreshes until killed. Errors from `render` are displayed, since they may be temporary.
pub fn run_refresh_loop(
    args: &Args,
    render: &dyn Fn() -> Result<(String, u8), Failure>,
) -> ToolResult {
    let interval = args.duration("interval")?.unwrap_or(DEFAULT_INTERVAL);
    let mut previous_events = None;
    loop {
        let text = render().map_or_else(|failure| failure.message, |(text, _)| text);
        if is_daemon() {
            if ["output-to", "as-html"].iter().any(|key| args.has(key)) {
                write_output(args, &text)?;
            }
            if let Some(agent) = args.value("agent") {
                notify_external_agent(
                    agent,
                    args.value("recipient").unwrap_or_default(),
                    &mut previous_events,
                );
            }
        } else if rota_client::output::redraw_screen(&text.clone().into()).is_err() {
            return Ok(());
        }
        std::thread::sleep(interval.max(Duration::from_secs(1)));
    }
}

/// An operation for the external agent: node, resource, action, interval, exit code, expected code and call id.
type OperationEvent = (String, String, String, u32, i32, i32, i64);

/// Runs the external agent for each operation that completed since the last poll.
fn notify_external_agent(
    agent: &str,
    recipient: &str,
    previous_events: &mut Option<BTreeSet<OperationEvent>>,
) {
    let Ok(cib) = CibSource::open().and_then(|mut source| source.cib()) else { return };
    let mut current = BTreeSet::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            for op in
                history.operations.iter().filter(|op| op.op_status != rota_cib::status::PENDING)
            {
                current.insert((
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
    let known = previous_events.replace(current.clone()).unwrap_or_else(|| current.clone());
    for (node, resource, task, interval, rc, expected, _) in current.difference(&known) {
        let result = Command::new(agent)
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
        if let Err(error) = result {
            eprintln!("crm_mon: {agent}: {error}");
        }
    }
}
