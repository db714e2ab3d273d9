//! Controls systemd units with `systemctl`, which waits for the job as an agent would.
//!
//! No keeper is needed, because systemd runs the job and the unit's state can be queried at any time.

use std::time::Duration;

use rota_instance::OcfCode;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::child::{self, End, Ended, Invocation, wall_now};
use crate::command::{outcome, unimplemented};
use crate::environment::environment;
use crate::limits::{OUTPUT_BYTES, UNIT_POLL};
use crate::outcome::{Outcome, Status};
use crate::request::{Action, Class, Request};
use crate::runner::Config;
use crate::stuck::Stuck;

mod host;
mod members;
mod name;
mod parts;
mod reason;
mod signals;
mod state;

pub(crate) use host::Host;
use members::Members;
use parts::Leaving;
use signals::Signals;
use state::{PROPERTIES, answer, value};

/// The context of the `systemctl` calls for one request.
struct Call<'a> {
    config: &'a Config,
    request: &'a Request,
    /// Notified when the action has to end early.
    stop: &'a Notify,
    begun: Instant,
}

impl Call<'_> {
    fn left(&self) -> Duration {
        self.request.timeout.saturating_sub(self.begun.elapsed())
    }

    async fn systemctl(&self, args: &[&str]) -> Ended {
        systemctl(self.config, self.request, args, self.left(), self.stop).await
    }

    /// The units' properties as `NAME=VALUE` lines, with an empty line between units. Retries on failure, because
    /// systemd drops its connections when it is upgraded.
    async fn show(&self, properties: &str, units: &[&str]) -> Ended {
        let properties = format!("--property={properties}");
        let words = [&["show", &properties, "--"], units].concat();
        loop {
            let ended = self.systemctl(&words).await;
            let is_refused = matches!(ended.end, End::Exited(code) if code != 0);
            if !is_refused || !is_booted(self.config) || self.left() <= UNIT_POLL {
                return ended;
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
    stop: &Notify,
    (host, stuck): (&Host, &Stuck),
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
        | Action::ValidateAll => return unimplemented(request),
    };
    let unit = name::unit(request.agent.name());
    if let Some(why) = name::lacks_instance(&unit) {
        let is_stop = request.action == Action::Stop;
        let code = if is_stop { OcfCode::Success } else { OcfCode::NotInstalled };
        return Outcome::new(code, Status::Done, why);
    }
    if is_booted(config) {
        host.signals().listen();
    }
    if request.action == Action::Stop {
        host.signals().forget(&request.resource);
    }
    let started = wall_now();
    let call = Call { config, request, stop, begun: Instant::now() };
    let leaving = match request.action {
        Action::Stop => Leaving::of(&call, &unit).await,
        _ => Leaving { units: vec![unit], members: Members::default() },
    };
    let units: Vec<&str> = leaving.units.iter().map(String::as_str).collect();
    let mut said = String::new();
    if let Some(job) = job {
        let mut words = [&[job], units.as_slice()].concat();
        if request.action == Action::Stop && call.is_host_stopping().await {
            // The unit's stop job is otherwise ordered after the daemon's exit (see `drop_in`).
            words.push("--job-mode=ignore-dependencies");
        }
        let ended = call.systemctl(&words).await;
        match ended.end {
            // The unit's state decides, not the exit status: a removed unit is stopped, and systemd drops its
            // connections when it is upgraded.
            End::Exited(_) | End::Signaled(_) => said = reason::last_words(&ended.stderr),
            _ => return outcome(started, ended, |_| unanswered(config, request.action).number()),
        }
    }
    let (code, ended, why) = settle(&call, host.signals(), &units, &said).await;
    if code == Some(OcfCode::Success) {
        host.mark(config, request, units[0]);
        if request.is_recurring() {
            host.signals().watch(&request.resource, &ended.stdout);
        }
        leaving.members.note_survivor(&ended.stdout, request, stuck).await;
    }
    host.complain_of_boot(request, units[0], &ended.stdout);
    let mut outcome = outcome(started, ended, |_| {
        code.unwrap_or_else(|| unanswered(config, request.action)).number()
    });
    if outcome.ocf_code() != OcfCode::Success && !why.is_empty() {
        outcome.exit_reason = why;
    }
    outcome
}

/// Waits for the units to reach a stable state. Returns the result code, the last query and the exit reason. The code
/// is `None` if the query failed or timed out.
async fn settle(
    call: &Call<'_>,
    signals: &Signals,
    units: &[&str],
    said: &str,
) -> (Option<OcfCode>, Ended, String) {
    let action = call.request.action;
    loop {
        let mut ended = call.show(PROPERTIES, units).await;
        ended.ran = call.begun.elapsed();
        if ended.end != End::Exited(0) {
            return (None, ended, String::new());
        }
        let state = match action {
            Action::Stop => parts::state_of_all(&ended.stdout),
            Action::Monitor => parts::state(call, &ended.stdout).await,
            _ => state::parse_state(&ended.stdout),
        };
        if let Some(code) = answer(action, state) {
            if code == OcfCode::Success
                && action != Action::Stop
                && let Some(why) = parts::fault(call, &ended.stdout).await
            {
                return (Some(OcfCode::Error), ended, why);
            }
            let why = why_not(call.request, units[0], &ended.stdout, said);
            return (Some(code), ended, why);
        }
        if call.left() < UNIT_POLL {
            let why = match said {
                "" => String::new(),
                said => format!("timed out; systemctl reported: {said}"),
            };
            return (None, Ended { end: End::TimedOut, ..ended }, why);
        }
        signals.pause(UNIT_POLL).await;
    }
}

/// The exit reason to use if the action has failed.
fn why_not(request: &Request, unit: &str, properties: &str, said: &str) -> String {
    let is_probe = request.action == Action::Monitor && !request.is_recurring();
    if is_probe {
        return String::new();
    }
    let noted = reason::noted(unit, properties);
    noted.unwrap_or_else(|| match request.action {
        Action::Monitor if value(properties, "LoadState") == Some("not-found") => {
            format!("there is no {unit} on this host")
        }
        Action::Monitor => format!("{unit} has exited or was stopped outside the cluster"),
        _ => said.to_owned(),
    })
}

/// Whether a unit takes precedence over the init script of the same name. Debian's scripts only delegate to the unit,
/// and report success for a masked one. Elsewhere, systemd would restart the unit outside the cluster's control.
pub(crate) async fn goes_before_script(config: &Config, request: &Request, stop: &Notify) -> bool {
    if !is_booted(config) {
        return false;
    }
    let call = Call { config, request, stop, begun: Instant::now() };
    let unit = name::unit(request.agent.name());
    let said = call.show("LoadState,SourcePath", &[&unit]).await.stdout;
    // A unit generated from the script does not track whether the service is running.
    let is_of_script = || {
        let source = value(&said, "SourcePath").unwrap_or_default();
        std::path::Path::new(source).starts_with(&config.init_dir)
    };
    match value(&said, "LoadState") {
        Some("masked") => true,
        Some("loaded") => request.agent.class() == Class::Service && !is_of_script(),
        _ => false,
    }
}

/// The result when systemd does not respond. If systemd is not the init system, no unit can be running, and a failed
/// probe would lead to a failed stop and fencing.
fn unanswered(config: &Config, action: Action) -> OcfCode {
    match (is_booted(config), action) {
        (true, _) => OcfCode::Error,
        (false, Action::Stop) => OcfCode::Success,
        (false, _) => OcfCode::NotInstalled,
    }
}

/// Whether systemd is the init system, by the same check as sd_booted(3).
fn is_booted(config: &Config) -> bool {
    config.units.is_dir()
}

async fn systemctl(
    config: &Config,
    request: &Request,
    args: &[&str],
    timeout: Duration,
    stop: &Notify,
) -> Ended {
    let invocation = Invocation {
        program: config.systemctl.clone(),
        args: args.iter().map(Into::into).collect(),
        env: environment(config, request),
        output_limit: OUTPUT_BYTES,
    };
    child::run(invocation, timeout, stop).await
}
