//! Controls systemd units with `systemctl`, which waits for the job as an agent would.
//!
//! No keeper (helper process) is needed, because systemd runs the job and can always be queried for the unit's state.

use std::time::Duration;

use rota_instance::OcfCode;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::child::{self, ExitKind, Invocation, ProcessResult, wall_now};
use crate::command::{build_outcome, unimplemented_outcome};
use crate::environment::environment;
use crate::limits::{OUTPUT_BYTES, UNIT_POLL};
use crate::outcome::{Outcome, Status};
use crate::request::{Action, Class, Request};
use crate::runner::Config;
use crate::stuck_agents::StuckAgents;

mod cgroups;
mod dbus_signals;
mod exit_reason;
mod host;
mod state;
mod unit_name;
mod wrapper_units;

use cgroups::UnitCgroups;
use dbus_signals::SignalListener;
pub(crate) use host::SystemdHost;
use state::{PROPERTIES, ocf_code_for, property_value};
use wrapper_units::UnitsToStop;

/// The context of the `systemctl` calls for one request.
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
    async fn show_properties(&self, properties: &str, units: &[&str]) -> ProcessResult {
        let properties = format!("--property={properties}");
        let argv = [&["show", &properties, "--"], units].concat();
        loop {
            let result = self.systemctl(&argv).await;
            let is_refused = matches!(result.end, ExitKind::Exited(code) if code != 0);
            if !is_refused || !is_systemd_running(self.config) || self.time_left() <= UNIT_POLL {
                return result;
            }
            sleep(UNIT_POLL).await;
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
    (host, stuck): (&SystemdHost, &StuckAgents),
) -> Outcome {
    let job = match request.action {
        Action::Start => Some("start"),
        Action::Stop => Some("stop"),
        Action::Reload => Some("reload"),
        Action::Monitor | Action::Status => None,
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
    let stop_set = match request.action {
        Action::Stop => UnitsToStop::collect(&call, &unit).await,
        _ => UnitsToStop { units: vec![unit], cgroups: UnitCgroups::default() },
    };
    let units: Vec<&str> = stop_set.units.iter().map(String::as_str).collect();
    let no_response = || no_response_code(config, request.action);
    let mut output = String::new();
    if let Some(job) = job {
        let mut argv = [&[job], units.as_slice()].concat();
        if request.action == Action::Stop && call.is_host_stopping().await {
            // During host shutdown, the stop job would otherwise wait for the daemon's exit (see `drop_in`).
            argv.push("--job-mode=ignore-dependencies");
        }
        let result = call.systemctl(&argv).await;
        match result.end {
            // The unit's state decides, not the exit status: a removed unit is stopped, and systemd drops its
            // connections when it is upgraded.
            ExitKind::Exited(_) | ExitKind::Signaled(_) => {
                output = exit_reason::last_error_line(&result.stderr)
            }
            _ => {
                return build_outcome(started, result, |_| no_response().number());
            }
        }
    }
    let (code, result, why) = wait_for_stable_state(&call, host.signals(), &units, &output).await;
    if code == Some(OcfCode::Success) {
        host.update_drop_in(config, request, units[0]);
        if request.is_recurring() {
            host.signals().watch(&request.resource, &result.stdout);
        }
        stop_set.cgroups.record_surviving_process(&result.stdout, request, stuck).await;
    }
    host.warn_if_enabled(request, units[0], &result.stdout);
    let mut outcome = build_outcome(started, result, |_| code.unwrap_or_else(no_response).number());
    if outcome.ocf_code() != OcfCode::Success && !why.is_empty() {
        outcome.exit_reason = why;
    }
    outcome
}

/// Waits for the units to reach a stable state. Returns the result code, the last query and the exit reason. The code
/// is `None` if the query failed or timed out.
async fn wait_for_stable_state(
    call: &SystemctlCall<'_>,
    signals: &SignalListener,
    units: &[&str],
    output: &str,
) -> (Option<OcfCode>, ProcessResult, String) {
    let action = call.request.action;
    loop {
        let mut result = call.show_properties(PROPERTIES, units).await;
        result.ran = call.started_at.elapsed();
        if result.end != ExitKind::Exited(0) {
            return (None, result, String::new());
        }
        let state = match action {
            Action::Stop => wrapper_units::combined_stop_state(&result.stdout),
            Action::Monitor => wrapper_units::effective_state(call, &result.stdout).await,
            _ => state::parse_state(&result.stdout),
        };
        if let Some(code) = ocf_code_for(action, state) {
            if code == OcfCode::Success
                && action != Action::Stop
                && let Some(why) = wrapper_units::failed_part_reason(call, &result.stdout).await
            {
                return (Some(OcfCode::Error), result, why);
            }
            let why = failure_reason(call.request, units[0], &result.stdout, output);
            return (Some(code), result, why);
        }
        if call.time_left() < UNIT_POLL {
            let why = match output {
                "" => String::new(),
                output => format!("timed out; systemctl reported: {output}"),
            };
            return (None, ProcessResult { end: ExitKind::TimedOut, ..result }, why);
        }
        signals.wait_for_change(UNIT_POLL).await;
    }
}

/// The exit reason to use if the action has failed.
fn failure_reason(request: &Request, unit: &str, properties: &str, output: &str) -> String {
    let is_probe = request.action == Action::Monitor && !request.is_recurring();
    if is_probe {
        return String::new();
    }
    let recorded = exit_reason::recorded_failure(unit, properties);
    recorded.unwrap_or_else(|| match request.action {
        Action::Monitor if property_value(properties, "LoadState") == Some("not-found") => {
            format!("there is no {unit} on this host")
        }
        Action::Monitor => format!("{unit} has exited or was stopped outside the cluster"),
        _ => output.to_owned(),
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
    let output = call.show_properties("LoadState,SourcePath", &[&unit]).await.stdout;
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
        output_limit: OUTPUT_BYTES,
    };
    child::run(invocation, timeout, cancel).await
}
