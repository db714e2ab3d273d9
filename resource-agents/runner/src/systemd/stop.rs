//! Stops a unit and verifies that its service is gone.
//!
//! systemd completes a stop job even if processes survive, and marks a unit as failed even if none does. A failed stop
//! causes fencing, so it is reported only if the service may still be running.

use std::path::PathBuf;

use rota_instance::OcfCode;
use tokio::time::Instant;

use super::state::{
    event_time, failed_result, nonzero_property, parse_state, property_value, split_units,
};
use super::survivors::{cgroup_dir, find_process_group, surviving_main_process};
use super::wrapper_units::{is_wrapper, part_units};
use super::{SignalListener, SystemctlCall, Verdict, wait_for_stable_state};
use crate::child::ProcessResult;
use crate::drop_in;
use crate::limits::{KILL_POLL, KILL_WAIT, STOP_JOB_ATTEMPTS, UNIT_POLL};
use crate::runner::Config;
use crate::stuck_agents::StuckAgents;

const SNAPSHOT_PROPERTIES: &str = "Id,ConsistsOf,ControlGroup,KillMode,ActiveState,RemainAfterExit,\
    MainPID,ExecMainPID,ExecMainCode,ExecMainStartTimestampMonotonic,ExecMainExitTimestampMonotonic,\
    ActiveEnterTimestampMonotonic,InactiveExitTimestampMonotonic";

/// A unit before its stop, after which systemd may forget its parts and processes.
struct UnitSnapshot {
    name: String,
    properties: String,
    cgroup: Option<PathBuf>,
    /// It was started and has no main process, so it relies on `ExecStop`.
    needs_stop_command: bool,
    /// Its service, such as a container, runs outside its control group.
    is_external: bool,
}

/// Stops the unit and its parts.
pub(super) async fn stop_unit(
    call: &SystemctlCall<'_>,
    signals: &SignalListener,
    stuck_agents: &StuckAgents,
    unit: &str,
) -> Result<Verdict, ProcessResult> {
    let (units, snapshots) = snapshot_with_parts(call, unit).await?;
    let mut attempts = 0;
    let verdict = loop {
        let job_error = call.run_job("stop", &units).await?;
        let verdict = wait_for_stable_state(call, signals, &units, job_error.as_deref()).await?;
        attempts += 1;
        match verdict.code {
            OcfCode::Success => break verdict,
            _ if job_error.is_none() || attempts == STOP_JOB_ATTEMPTS => return Ok(verdict),
            _ => call.sleep(UNIT_POLL).await?,
        }
    };
    let has_essential_parts = snapshots.first().is_some_and(|own| is_wrapper(&own.properties));
    let stopped = verdict.properties.clone();
    for (before, after) in snapshots.iter().zip(split_units(&stopped)) {
        if !parse_state(after).is_down() {
            continue;
        }
        let is_essential = before.name == unit || has_essential_parts;
        let has_command_failed =
            is_essential && before.has_stop_command_failed(call, after).await?;
        if has_command_failed && before.is_external {
            let name = &before.name;
            return Ok(verdict.into_failure(format!(
                "ExecStop of {name} failed, so its service may still be running"
            )));
        }
        // Other kill modes deliberately leave processes running.
        let kills_all = matches!(
            property_value(&before.properties, "KillMode"),
            Some("control-group" | "mixed")
        );
        if has_command_failed || (kills_all && failed_result(after, "Result").is_some()) {
            before.record_survivor(call, stuck_agents).await?;
        }
        while is_essential && let Some(reason) = surviving_main_process(&before.properties) {
            if call.time_left() < UNIT_POLL {
                return Ok(verdict.into_failure(reason));
            }
            call.sleep(UNIT_POLL).await?;
        }
    }
    Ok(verdict)
}

/// The names and snapshots of a unit and, recursively, its parts.
async fn snapshot_with_parts(
    call: &SystemctlCall<'_>,
    unit: &str,
) -> Result<(Vec<String>, Vec<UnitSnapshot>), ProcessResult> {
    let (mut units, mut snapshots, mut queried) = (vec![unit.to_owned()], Vec::new(), 0);
    while queried < units.len() {
        let next = units[queried..].to_vec();
        queried = units.len();
        let output = call.query(SNAPSHOT_PROPERTIES, &next).await?;
        for (name, properties) in next.into_iter().zip(split_units(&output)) {
            snapshots.push(UnitSnapshot::new(call.config, name, properties));
            for part in part_units(properties) {
                if !units.contains(&part) {
                    units.push(part);
                }
            }
        }
    }
    Ok((units, snapshots))
}

impl UnitSnapshot {
    fn new(config: &Config, name: String, properties: &str) -> Self {
        let cgroup = cgroup_dir(&config.cgroups, properties);
        let is_active = property_value(properties, "ActiveState") == Some("active");
        // A stop that is repeated, as after a daemon restart, must fail again. That excludes a unit whose last start
        // failed, or that had a main process while it was active.
        let time = |event| event_time(properties, event);
        let is_stop_unconfirmed = drop_in::is_installed(&config.units, &name)
            && time("ActiveEnter") >= time("InactiveExit").max(time("ExecMainExit"));
        let has_processes = is_active && cgroup.as_deref().and_then(find_process_group).is_some();
        Self {
            needs_stop_command: (is_active || is_stop_unconfirmed)
                && nonzero_property(properties, "MainPID").is_none(),
            is_external: is_wrapper(properties) && !has_processes,
            properties: properties.to_owned(),
            name,
            cgroup,
        }
    }

    /// Whether the unit relies on an `ExecStop` that has failed. A failed `ExecStopPost` does not count.
    async fn has_stop_command_failed(
        &self,
        call: &SystemctlCall<'_>,
        after: &str,
    ) -> Result<bool, ProcessResult> {
        let Some(result) = failed_result(after, "Result").filter(|_| self.needs_stop_command)
        else {
            return Ok(false);
        };
        let commands = call.query("ExecStop", std::slice::from_ref(&self.name)).await?;
        // Each command's status follows its arguments, which may span lines.
        let mut statuses =
            commands.lines().filter_map(|line| line.rsplit_once(" ; ignore_errors="));
        Ok(statuses.any(|(_, status)| {
            let is_ignored = status.starts_with("yes") && result != "timeout";
            !is_ignored && !status.contains("code=exited ; status=0")
        }))
    }

    /// Records a process that remains in the control group, which fails the stop unless it exits in time.
    async fn record_survivor(
        &self,
        call: &SystemctlCall<'_>,
        stuck_agents: &StuckAgents,
    ) -> Result<(), ProcessResult> {
        let deadline = Instant::now() + KILL_WAIT;
        while let Some(group) = self.cgroup.as_deref().and_then(find_process_group) {
            if Instant::now() >= deadline {
                stuck_agents.record_group(&call.request.resource, group);
                break;
            }
            call.sleep(KILL_POLL).await?;
        }
        Ok(())
    }
}
