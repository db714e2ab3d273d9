//! `rota health`, which follows the conventions of a Nagios plugin.

use std::ffi::OsString;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use rota_cib::value::parse_duration;
use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_status::evaluation::{HealthLevel, HealthReport, NodeLoss};
use serde_json::json;

use super::history::wants_json;
use super::stonith::check::test_from_all_nodes;

pub(super) const COMMANDS: &[Command] = &[Command::with_exit_code(
    "health",
    "[--check-devices] [--no-forecast] [--timeout TIME] [--output-format FORMAT] [--nagios]",
    "Check that all services are available and would survive the loss of any node\n\nThe exit code is 0 for OK, 1 \
     for WARNING, 2 for CRITICAL and 3 for UNKNOWN.",
    run,
)];

/// How long to continue an unfinished forecast. Nagios stops a plugin after 60 s by default.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// Reports an error of `rota health --nagios` as UNKNOWN. Returns `None` for other command lines.
///
/// It reads the raw arguments, because the error may be that they could not be parsed.
pub(crate) fn report_plugin_error(args: &[OsString], error: &Error) -> Option<ExitCode> {
    let has = |word: &str| args.iter().any(|arg| arg == word);
    (has("health") && has("--nagios")).then(|| {
        print_unknown(error);
        ExitCode::from(HealthLevel::Unknown.code())
    })
}

fn print_unknown(error: &Error) {
    out!("ROTA UNKNOWN - {}", plugin_text(&error.to_string()));
}

/// Checks the cluster's health, and continues the forecast until it is complete or `timeout` has passed.
pub(crate) fn check(client: &Client, timeout: Duration) -> Result<HealthReport, Error> {
    let started = Instant::now();
    loop {
        let report = client.health(true)?;
        if report.unchecked_nodes.is_empty() || !report.serving || started.elapsed() >= timeout {
            return Ok(report);
        }
    }
}

fn run(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let as_json = wants_json(args)?;
    let parse = |text| parse_duration(text).ok_or_else(|| Error::invalid_duration(text));
    let timeout = args.value("--timeout").map_or(Ok(DEFAULT_TIMEOUT), parse)?;
    let result = fetch(args, timeout);
    match (&result, as_json) {
        (Ok(report), true) => out!("{:#}", json!(report)),
        (Ok(report), false) => print_report(report),
        (Err(error), true) => {
            out!("{:#}", json!({ "status": HealthLevel::Unknown, "summary": error.to_string() }))
        }
        (Err(error), false) => print_unknown(error),
    }
    Ok(ExitCode::from(result.map_or(HealthLevel::Unknown, |report| report.status).code()))
}

fn fetch(args: &CommandArgs<'_>, timeout: Duration) -> Result<HealthReport, Error> {
    let mut client = Client::connect()?;
    // An outage is reported at once: device checks are slow, and are refused during fencing.
    if args.has_option("--check-devices") && client.health(false)?.serving {
        let status = client.status()?;
        if let Some(failure) = test_from_all_nodes(&mut client, &status, &[])?.1.first() {
            return Err(Error::Refused(format!(
                "could not check the fence devices from {}: {}",
                failure.node, failure.reason
            )));
        }
    }
    if args.has_option("--no-forecast") { client.health(false) } else { check(&client, timeout) }
}

fn print_report(report: &HealthReport) {
    let fatal = report.node_losses.iter().filter(|loss| !loss.survivable).count();
    // "U" is the plugin convention for a value that could not be determined.
    let fatal = if report.node_losses.is_empty() { "U".to_owned() } else { fatal.to_string() };
    out!(
        "ROTA {} - {} | services={} unavailable={};;0 single_points_of_failure={fatal};0 problems={};0",
        report.status.label(),
        plugin_text(&report.summary),
        report.services,
        report.unavailable.len(),
        report.problems.len(),
    );
    let problems = report.problems.iter().map(|it| (it.level, it.message.clone()));
    let risks = report.node_losses.iter().flat_map(NodeLoss::consequences);
    let findings = problems.chain(risks.map(|text| (HealthLevel::Warning, text)));
    for (level, text) in findings.filter(|(_, text)| *text != report.summary) {
        out!("{}: {}", level.label(), plugin_text(&text));
    }
}

/// Keeps an agent's message from ending the line or beginning the performance data.
fn plugin_text(text: &str) -> String {
    text.replace('|', "/").replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    #[test]
    fn messages_cannot_forge_performance_data() {
        assert_eq!(super::plugin_text("failed | x=1\nOK"), "failed / x=1 OK");
    }
}
