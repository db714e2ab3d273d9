//! Queries, stops and starts the server's systemd unit.

use super::decision::UnitState;
use super::deployment::Deployment;
use crate::ocf::Failure;
use crate::process::run_checked;

pub(super) fn state(deployment: &Deployment<'_>) -> Result<UnitState, Failure> {
    let mut show = deployment.systemctl(&["show", "--property=ActiveState,Job,Restart,Result"]);
    let output = run_checked(&mut show, deployment.tool_timeout())?;
    parse_state(&output).ok_or_else(|| {
        Failure::generic(format!("systemctl did not print the state of {}", deployment.unit()))
    })
}

fn parse_state(output: &str) -> Option<UnitState> {
    let property = |name: &str| {
        let mut pairs = output.lines().filter_map(|line| line.split_once('='));
        pairs.find(|(found, _)| *found == name).map(|(_, value)| value)
    };
    let has_job = property("Job").is_some_and(|job| !job.is_empty());
    // Only a stop request or the start limit keeps such a unit from restarting. A stop with SIGKILL leaves it failed.
    let was_stopped =
        property("Restart") == Some("always") && property("Result") != Some("start-limit-hit");
    Some(match property("ActiveState")? {
        "inactive" | "failed" if has_job => UnitState::Active,
        "failed" if !was_stopped => UnitState::Failed,
        // Without a job, the server has exited by itself.
        "deactivating" if !has_job => UnitState::Active,
        "inactive" | "failed" | "deactivating" => UnitState::Stopped,
        _ => UnitState::Active,
    })
}

/// Stops the unit, and waits for that.
pub(super) fn stop(deployment: &Deployment<'_>) -> Result<(), Failure> {
    run_checked(&mut deployment.systemctl(&["stop"]), deployment.server_timeout()).map(drop)
}

/// Requests a start. The server may take hours to become ready if it needs a state transfer.
pub(super) fn start(deployment: &Deployment<'_>) -> Result<(), Failure> {
    let systemctl =
        |arguments| run_checked(&mut deployment.systemctl(arguments), deployment.tool_timeout());
    // Resets the start limit. It fails for a unit that systemd has unloaded, which has no limit to reset.
    let _ = systemctl(&["reset-failed"]);
    systemctl(&["start", "--no-block"]).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deliberate_stop_differs_from_a_failure() {
        for (active, job, restart, result, expected) in [
            ("active", "", "always", "success", UnitState::Active),
            ("activating", "", "always", "exit-code", UnitState::Active),
            ("inactive", "17", "always", "success", UnitState::Active),
            ("deactivating", "", "always", "exit-code", UnitState::Active),
            ("deactivating", "17", "always", "success", UnitState::Stopped),
            ("inactive", "", "no", "success", UnitState::Stopped),
            ("failed", "", "always", "exit-code", UnitState::Stopped),
            ("failed", "", "always", "start-limit-hit", UnitState::Failed),
            ("failed", "", "on-abnormal", "exit-code", UnitState::Failed),
        ] {
            let output =
                format!("Restart={restart}\nResult={result}\nActiveState={active}\nJob={job}");
            assert_eq!(parse_state(&output), Some(expected), "{output}");
        }
        assert_eq!(parse_state("the container is not running"), None);
    }
}
