//! Controls systemd units with `systemctl`, which waits for the job as an agent would.
//!
//! No keeper is needed, because systemd runs the job and the unit's state can be queried at any time.
//! `systemctl show` reads the D-Bus properties over systemd's private socket, so it works without a bus daemon.

use std::time::Duration;

use rota_instance::{OcfCode, observer};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::child::{self, ExitKind, Invocation, ProcessResult, wall_now};
use crate::command::{build_outcome, unimplemented_outcome};
use crate::environment::environment;
use crate::limits::{OUTPUT_BYTES, SYSTEMCTL_BYTES, UNIT_POLL, UNIT_UPTIME_MIN};
use crate::outcome::{Outcome, Status};
use crate::recovery::monotonic_now;
use crate::request::{Action, Class, Request};
use crate::runner::Config;
use crate::stuck_agents::StuckAgents;
use crate::unit_guard::Permit;

mod dbus_signals;
mod exit_reason;
mod guard_task;
mod host;
mod state;
mod stop;
mod survivors;
mod unit_name;
mod wrapper_units;

use dbus_signals::SignalListener;
pub(crate) use guard_task::keep_guards;
pub(crate) use host::SystemdHost;
use state::{
    PROPERTIES, UnitState, event_time, failed_result, ocf_code_for, property_value, split_units,
};
pub(crate) use unit_name::{full_unit_name, is_valid_unit_name};

/// The result of an action that systemd has responded to.
struct Verdict {
    code: OcfCode,
    /// The exit reason, if the code is a failure.
    reason: String,
    /// The output of the last query.
    properties: String,
}

impl Verdict {
    fn into_failure(self, reason: String) -> Self {
        Self { code: OcfCode::Error, reason, ..self }
    }
}

/// The context of the `systemctl` calls for one request. An error is a call that failed, timed out or was cancelled,
/// and ends the action.
struct SystemctlCall<'a> {
    config: &'a Config,
    request: &'a Request,
    /// Notified when the action has to end early.
    cancel_signal: &'a Notify,
    started_at: Instant,
}

impl SystemctlCall<'_> {
    fn time_left(&self) -> Duration {
        self.request.timeout.saturating_sub(self.started_at.elapsed())
    }

    async fn systemctl(&self, args: &[&str]) -> ProcessResult {
        systemctl(self.config, self.request, args, self.time_left(), self.cancel_signal).await
    }

    /// The units' properties as `NAME=VALUE` lines, with an empty line between units. Retries on failure, because
    /// systemd drops its connections when it is upgraded.
    async fn query(&self, properties: &str, units: &[String]) -> Result<String, ProcessResult> {
        let properties = format!("--property={properties}");
        let mut argv = vec!["show", &properties, "--"];
        argv.extend(units.iter().map(String::as_str));
        loop {
            let result = self.systemctl(&argv).await;
            let is_refused = matches!(result.end, ExitKind::Exited(code) if code != 0);
            if !is_refused || !is_systemd_running(self.config) || self.time_left() <= UNIT_POLL {
                return if result.end == ExitKind::Exited(0) {
                    Ok(result.stdout)
                } else {
                    Err(result)
                };
            }
            sleep(UNIT_POLL).await;
        }
    }

    /// Submits a job and waits for it. Returns `systemctl`'s message if it failed. That alone does not fail the action:
    /// a removed unit is stopped, and a job continues when systemd drops its connections.
    async fn run_job(&self, job: &str, units: &[String]) -> Result<Option<String>, ProcessResult> {
        let mut argv = vec![job];
        argv.extend(units.iter().map(String::as_str));
        if self.request.action == Action::Stop && self.is_host_stopping().await {
            // The unit's stop job is otherwise ordered after the daemon's exit (see `drop_in`).
            argv.push("--job-mode=ignore-dependencies");
        }
        let result = self.systemctl(&argv).await;
        match result.end {
            ExitKind::Exited(0) => Ok(None),
            ExitKind::Exited(_) | ExitKind::Signaled(_) => {
                Ok(Some(exit_reason::last_error_line(&result.stderr)))
            }
            _ => Err(result),
        }
    }

    /// Sleeps, unless the action is cancelled.
    async fn sleep(&self, duration: Duration) -> Result<(), ProcessResult> {
        match tokio::time::timeout(duration, self.cancel_signal.notified()).await {
            Ok(()) => Err(ProcessResult::not_started(ExitKind::Cancelled)),
            Err(_) => Ok(()),
        }
    }

    /// Whether the host is shutting down.
    async fn is_host_stopping(&self) -> bool {
        self.systemctl(&["is-system-running"]).await.stdout.trim() == "stopping"
    }
}

pub(crate) async fn run(
    config: &Config,
    request: &Request,
    cancel: &Notify,
    (host, stuck_agents): (&SystemdHost, &StuckAgents),
) -> Outcome {
    let job = match request.action {
        Action::Start => Some("start"),
        Action::Reload => Some("reload"),
        Action::Stop | Action::Monitor | Action::Status => None,
        Action::Promote
        | Action::Demote
        | Action::Notify
        | Action::ReloadAgent
        | Action::MigrateTo
        | Action::MigrateFrom
        | Action::MetaData
        | Action::ValidateAll => return unimplemented_outcome(request),
    };
    let unit = unit_name::full_unit_name(request.agent.name());
    if let Some(why) = unit_name::missing_instance_error(&unit) {
        let is_stop = request.action == Action::Stop;
        let code = if is_stop { OcfCode::Success } else { OcfCode::NotInstalled };
        return Outcome::new(code, Status::Done, why);
    }
    if is_systemd_running(config) {
        host.signals().listen();
    }
    if request.action == Action::Stop {
        host.signals().unwatch(&request.resource);
    }
    let started = wall_now();
    let call = SystemctlCall { config, request, cancel_signal: cancel, started_at: Instant::now() };
    let verdict = match request.action {
        Action::Stop => {
            // A dependency must not start the unit again as soon as it has stopped.
            set_permits(config, &unit, &[(Permit::Starting, false), (Permit::Running, false)]);
            stop::stop_unit(&call, host.signals(), stuck_agents, &unit).await
        }
        _ => run_with_permits(&call, host, job, &unit).await,
    };
    let ran = call.started_at.elapsed();
    let Verdict { code, mut reason, properties } = match verdict {
        Ok(verdict) => verdict,
        Err(result) => {
            let code = no_response_code(config, request.action).number();
            return build_outcome(
                started,
                ProcessResult { ran, stdout: String::new(), ..result },
                |_| code,
            );
        }
    };
    if code == OcfCode::Success {
        reason.clear();
        host.update_drop_in(config, request, &unit);
        if request.is_recurring() {
            host.signals().watch(&request.resource, &properties);
        }
    }
    host.warn_if_enabled(request, &unit, &properties);
    let stdout = properties.chars().take(OUTPUT_BYTES).collect();
    Outcome { started, exec_time: ran, stdout, ..Outcome::new(code, Status::Done, reason) }
}

/// If the request is for an observer of a unit, has each change of the unit's state trigger its monitor.
pub(crate) fn watch_observed_unit(config: &Config, request: &Request, host: &SystemdHost) {
    let agent = &request.agent;
    if observer::is_agent(&agent.class().to_string(), Some(agent.provider()), agent.name())
        && let Some(unit) = request.params.get("unit")
        && request.is_recurring()
        && is_systemd_running(config)
    {
        host.signals().listen();
        host.signals().observe(&request.resource, &unit_name::full_unit_name(unit.trim()));
    }
}

/// Lets the unit pass its guard for a start, and afterwards for as long as it is found running.
async fn run_with_permits(
    call: &SystemctlCall<'_>,
    host: &SystemdHost,
    job: Option<&str>,
    unit: &str,
) -> Result<Verdict, ProcessResult> {
    let is_start = call.request.action == Action::Start;
    if is_start {
        set_permits(call.config, unit, &[(Permit::Starting, true)]);
    }
    let verdict = run_and_check(call, host, job, unit).await;
    match verdict.as_ref().map(|it| it.code) {
        Ok(OcfCode::Success) => set_permits(call.config, unit, &[(Permit::Running, true)]),
        Ok(OcfCode::NotRunning) => set_permits(call.config, unit, &[(Permit::Running, false)]),
        _ => {}
    }
    if is_start {
        set_permits(call.config, unit, &[(Permit::Starting, false)]);
    }
    verdict
}

fn set_permits(config: &Config, unit: &str, permits: &[(Permit, bool)]) {
    let store =
        config.guards.as_ref().filter(|_| is_systemd_running(config) && is_valid_unit_name(unit));
    let Some(store) = store else { return };
    if let Err(error) = permits
        .iter()
        .try_for_each(|(permit, is_granted)| store.set_permit(unit, *permit, *is_granted))
    {
        tracing::error!(%error, unit, "could not update the file that lets systemd start the unit");
    }
}

/// Runs the job, if any, and checks the unit. A service that has just started is checked twice.
async fn run_and_check(
    call: &SystemctlCall<'_>,
    host: &SystemdHost,
    job: Option<&str>,
    unit: &str,
) -> Result<Verdict, ProcessResult> {
    let units = [unit.to_owned()];
    let job_error = match job {
        Some(job) => call.run_job(job, &units).await?,
        None => None,
    };
    let first = wait_for_stable_state(call, host.signals(), &units, job_error.as_deref()).await?;
    let needs_recheck = call.request.action == Action::Start
        && first.code == OcfCode::Success
        && wrapper_units::can_exit(&first.properties);
    let Some(active_at) = event_time(&first.properties, "ActiveEnter").filter(|_| needs_recheck)
    else {
        return Ok(first);
    };
    // The reload for the drop-in overlaps with the wait.
    host.update_drop_in(call.config, call.request, unit);
    let remaining = (active_at + UNIT_UPTIME_MIN).saturating_sub(monotonic_now());
    call.sleep(remaining.min(call.time_left() / 2)).await?;
    let second = wait_for_stable_state(call, host.signals(), &units, None).await?;
    let has_restarted = event_time(&second.properties, "ActiveEnter") != Some(active_at);
    if second.code == OcfCode::Success && has_restarted {
        return Ok(second.into_failure(format!("{unit} was restarted right after its start")));
    }
    Ok(second)
}

/// Waits until the units' state decides the action.
async fn wait_for_stable_state(
    call: &SystemctlCall<'_>,
    signals: &SignalListener,
    units: &[String],
    job_error: Option<&str>,
) -> Result<Verdict, ProcessResult> {
    let (action, unit) = (call.request.action.canonical(), &units[0]);
    loop {
        let properties = call.query(PROPERTIES, units).await?;
        let parts = match action {
            Action::Stop => String::new(),
            _ => wrapper_units::query_parts(call, &properties).await?,
        };
        let state = match action {
            Action::Stop => wrapper_units::combined_stop_state(&properties),
            Action::Monitor => wrapper_units::effective_state(&properties, &parts),
            _ => state::parse_state(&properties),
        };
        if let Some(code) = ocf_code_for(action, state) {
            let failure = match action {
                Action::Monitor if state.is_down() => split_units(&properties)
                    .chain(split_units(&parts))
                    .find_map(survivors::surviving_main_process),
                Action::Reload if job_error.is_some() => failed_result(&properties, "ReloadResult")
                    .map(|result| format!("the reload of {unit} failed: {result}")),
                _ => wrapper_units::failed_part_reason(&properties, &parts),
            };
            let code = if failure.is_some() { OcfCode::Error } else { code };
            let reason = failure
                .unwrap_or_else(|| failure_reason(call.request, unit, &properties, job_error));
            return Ok(Verdict { code, reason, properties });
        }
        // Leave time for the next query, whose own timeout would give no reason.
        if call.time_left() < 2 * UNIT_POLL {
            let stderr = match state {
                UnitState::Queued => format!("the job of {unit} is waiting for another unit"),
                _ => job_error.unwrap_or_default().to_owned(),
            };
            return Err(ProcessResult { stderr, ..ProcessResult::not_started(ExitKind::TimedOut) });
        }
        signals.wait_for_change(UNIT_POLL).await;
    }
}

/// The exit reason to use if the action has failed.
fn failure_reason(
    request: &Request,
    unit: &str,
    properties: &str,
    job_error: Option<&str>,
) -> String {
    if request.is_probe() {
        return String::new();
    }
    let recorded = exit_reason::recorded_failure(unit, properties);
    recorded.unwrap_or_else(|| match request.action.canonical() {
        Action::Monitor if property_value(properties, "LoadState") == Some("not-found") => {
            format!("there is no {unit} on this host")
        }
        Action::Monitor => format!("{unit} has exited or was stopped outside the cluster"),
        Action::Start if job_error.is_none() => format!("{unit} exited right after its start"),
        _ => job_error.unwrap_or_default().to_owned(),
    })
}

/// Whether a unit takes precedence over the init script of the same name. Debian's scripts only delegate to the unit,
/// and report success for a masked one. Elsewhere, systemd would restart the unit outside the cluster's control.
pub(crate) async fn unit_overrides_script(
    config: &Config,
    request: &Request,
    cancel: &Notify,
) -> bool {
    if !is_systemd_running(config) {
        return false;
    }
    let call = SystemctlCall { config, request, cancel_signal: cancel, started_at: Instant::now() };
    let unit = unit_name::full_unit_name(request.agent.name());
    let output = call.query("LoadState,SourcePath", &[unit]).await.unwrap_or_default();
    // A unit generated from the script does not track whether the service is running.
    let is_generated = || {
        let source = property_value(&output, "SourcePath").unwrap_or_default();
        std::path::Path::new(source).starts_with(&config.init_dir)
    };
    match property_value(&output, "LoadState") {
        Some("masked") => true,
        Some("loaded") => request.agent.class() == Class::Service && !is_generated(),
        _ => false,
    }
}

/// The result when systemd does not respond. If systemd is not the init system, no unit can be running, and a failed
/// probe would lead to a failed stop and fencing.
fn no_response_code(config: &Config, action: Action) -> OcfCode {
    match (is_systemd_running(config), action) {
        (true, _) => OcfCode::Error,
        (false, Action::Stop) => OcfCode::Success,
        (false, _) => OcfCode::NotInstalled,
    }
}

/// Whether systemd is the init system, by the same check as sd_booted(3).
fn is_systemd_running(config: &Config) -> bool {
    config.units.is_dir()
}

async fn systemctl(
    config: &Config,
    request: &Request,
    args: &[&str],
    timeout: Duration,
    cancel: &Notify,
) -> ProcessResult {
    let invocation = Invocation {
        program: config.systemctl.clone(),
        args: args.iter().map(Into::into).collect(),
        env: environment(config, request),
        output_limit: SYSTEMCTL_BYTES,
    };
    child::run(invocation, timeout, cancel).await
}
