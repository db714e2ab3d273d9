//! Logs the output and the failures of agents, on the node that ran them.

use rota_cib::status::normalize_degraded_rc;
use rota_instance::OcfCode;
use rota_runner::{Action, Outcome, Status};

/// The maximum number of stderr lines that are logged per agent call.
const LINES_MAX: usize = 50;
const LINE_CHARS_MAX: usize = 500;

/// The result that counts as success.
#[derive(Clone, Copy)]
pub enum ExpectedResult {
    /// Only the given exit code counts as success.
    Code(i32),
    /// Any state that a probe may find, including a missing agent.
    AnyState,
}

/// Logs an agent's stderr, and a warning if the action failed.
pub fn log_outcome(resource: &str, action: Action, expected: ExpectedResult, outcome: &Outcome) {
    for line in stderr_lines(outcome) {
        tracing::info!("{resource} {action}: {line}");
    }
    if let Some(cause) = failure_cause(expected, outcome) {
        tracing::warn!("{action} of {resource} failed: {}", sanitize_line(&cause));
    }
}

fn failure_cause(expected: ExpectedResult, outcome: &Outcome) -> Option<String> {
    use OcfCode::{NotInstalled, NotRunning, Promoted};
    let code = i32::from(outcome.code);
    let state = normalize_degraded_rc(code);
    let is_expected = match expected {
        ExpectedResult::Code(expected) => state == expected,
        ExpectedResult::AnyState => {
            matches!(OcfCode::parse(state), OcfCode::Success | NotRunning | Promoted | NotInstalled)
        }
    };
    let cause = match &outcome.status {
        Status::Cancelled => return None,
        Status::Done | Status::NotInstalled if is_expected => return None,
        Status::Done if outcome.ocf_code().number() != code => outcome.code.to_string(),
        Status::Done | Status::NotInstalled => format!("exit code {code} ({})", outcome.code),
        Status::TimedOut => format!("timed out after {:.1} s", outcome.exec_time.as_secs_f64()),
        Status::Error(why) | Status::NotExecuted(why) => why.clone(),
        Status::Lost => "its result was lost".to_owned(),
    };
    let reason = &outcome.exit_reason;
    Some(if cause.contains(reason) { cause } else { format!("{cause}: {reason}") })
}

/// The end of an agent's stderr, where agents log by default.
fn stderr_lines(outcome: &Outcome) -> Vec<String> {
    let lines: Vec<&str> = outcome.stderr.lines().filter(|line| !line.trim().is_empty()).collect();
    lines[lines.len().saturating_sub(LINES_MAX)..].iter().copied().map(sanitize_line).collect()
}

fn sanitize_line(line: &str) -> String {
    line.chars().take(LINE_CHARS_MAX).map(|c| if c.is_control() { ' ' } else { c }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agent_output_is_logged_by_line_and_bounded() {
        let render = |stderr: String| {
            let mut outcome = Outcome::new(OcfCode::Success, Status::Done, String::new());
            outcome.stderr = stderr;
            stderr_lines(&outcome)
        };
        assert_eq!(render("INFO: waiting\n\n\u{1b}[31mbad".into()), ["INFO: waiting", " [31mbad"]);
        let flood = render("x".repeat(9_000) + "\n" + &"last\n".repeat(49));
        assert_eq!((flood.len(), flood[0].len()), (50, LINE_CHARS_MAX));
        assert_eq!(render("y\n".repeat(90)).len(), LINES_MAX);
    }

    #[test]
    fn a_failure_is_logged_with_its_cause() {
        let render = |expected, code: i32, status, reason: &str| {
            let mut outcome = Outcome::new(OcfCode::Error, status, reason.to_owned());
            outcome.code = code.into();
            outcome.exec_time = std::time::Duration::from_secs(3);
            failure_cause(expected, &outcome)
        };
        let ok = ExpectedResult::Code(0);
        assert_eq!(render(ok, 1, Status::TimedOut, "").unwrap(), "timed out after 3.0 s");
        assert_eq!(
            render(ok, 7, Status::Done, "no pid").unwrap(),
            "exit code 7 (not running): no pid"
        );
        assert_eq!(
            render(ExpectedResult::AnyState, 1, Status::Done, "").unwrap(),
            "exit code 1 (error)"
        );
        assert_eq!(render(ExpectedResult::AnyState, 8, Status::Done, ""), None);
        assert_eq!(render(ok, 190, Status::Done, "degraded"), None);
        assert_eq!(render(ok, 1, Status::Cancelled, ""), None);
    }
}
