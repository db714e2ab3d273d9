//! Maps a request to a program, and its exit status to an OCF result.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use rota_instance::OcfCode;
use rota_types::WallTime;

use crate::child::{ExitKind, Invocation, ProcessResult, wall_now};
use crate::environment::environment;
use crate::limits::{METADATA_BYTES, OUTPUT_BYTES, REASON_CHARS_MAX};
use crate::outcome::{Outcome, Status};
use crate::output::exit_reason;
use crate::request::{Action, Class, Request};
use crate::runner::Config;

/// How a request is carried out.
#[derive(Debug)]
pub(crate) enum ExecutionMethod {
    /// One call of an OCF agent.
    Ocf(Invocation),
    /// One call of an init script.
    Lsb(Invocation),
    /// A unit of systemd.
    SystemdUnit,
}

/// Resolves how to execute a request. If it cannot be executed, the error is the outcome to report.
pub(crate) fn resolve_method(
    config: &Config,
    request: &Request,
) -> Result<ExecutionMethod, Box<Outcome>> {
    match request.agent.class() {
        Class::Ocf => {
            let dir = config.ocf_root.join("resource.d").join(request.agent.provider());
            let program = require_executable(dir.join(request.agent.name()))?;
            Ok(ExecutionMethod::Ocf(invocation(config, request, program, request.action.as_str())))
        }
        Class::Lsb => resolve_lsb(config, request),
        Class::Systemd => Ok(ExecutionMethod::SystemdUnit),
        // Assume that an inaccessible script exists, or a probe would wrongly report the resource as stopped.
        Class::Service if init_script(config, request).try_exists().unwrap_or(true) => {
            resolve_lsb(config, request)
        }
        Class::Service => Ok(ExecutionMethod::SystemdUnit),
    }
}

fn init_script(config: &Config, request: &Request) -> PathBuf {
    config.init_dir.join(request.agent.name())
}

fn resolve_lsb(config: &Config, request: &Request) -> Result<ExecutionMethod, Box<Outcome>> {
    let action_name = match request.action {
        Action::Start => "start",
        Action::Stop => "stop",
        Action::Monitor | Action::Status => "status",
        Action::Reload => "reload",
        Action::Promote
        | Action::Demote
        | Action::Notify
        | Action::ReloadAgent
        | Action::MigrateTo
        | Action::MigrateFrom
        | Action::MetaData
        | Action::ValidateAll => return Err(Box::new(unimplemented_outcome(request))),
    };
    let program = require_executable(init_script(config, request))?;
    Ok(ExecutionMethod::Lsb(invocation(config, request, program, action_name)))
}

/// The "unimplemented" outcome, for an action that the agent's class does not support.
pub(crate) fn unimplemented_outcome(request: &Request) -> Outcome {
    let reason = format!("{} has no action '{}'", request.agent, request.action);
    Outcome::new(OcfCode::Unimplemented, Status::Done, reason)
}

fn invocation(
    config: &Config,
    request: &Request,
    program: PathBuf,
    action_name: &str,
) -> Invocation {
    let output_limit =
        if request.action == Action::MetaData { METADATA_BYTES } else { OUTPUT_BYTES };
    Invocation {
        program,
        args: vec![action_name.into()],
        env: environment(config, request),
        output_limit,
    }
}

/// Whether this is a file with any execute bit set.
pub(crate) fn is_executable(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
}

fn require_executable(path: PathBuf) -> Result<PathBuf, Box<Outcome>> {
    let missing = |reason| {
        let outcome = Outcome::new(OcfCode::NotInstalled, Status::NotInstalled, reason);
        Err(Box::new(outcome))
    };
    match fs::metadata(&path) {
        Ok(found) if !found.is_file() => missing(format!("{} is not a file", path.display())),
        Ok(found) if found.permissions().mode() & 0o111 == 0 => Err(Box::new(Outcome::new(
            OcfCode::InsufficientPrivileges,
            Status::NotExecuted("agent not executable".into()),
            format!("{} is not executable", path.display()),
        ))),
        Ok(_) => Ok(path),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            missing(format!("{}: {error}", path.display()))
        }
        // Do not report "not installed" for other errors: the agent may exist, and its service may be running.
        Err(error) => {
            let process = ProcessResult::not_started(ExitKind::Failed(error.to_string()));
            Err(Box::new(build_outcome(wall_now(), process, |code| code)))
        }
    }
}

/// Wraps the invocation in a keeper: a helper process that runs the agent and writes the result file.
pub(crate) fn wrap_in_keeper(
    config: &Config,
    request: &Request,
    invocation: &mut Invocation,
    result_file: &Path,
) {
    let Some(keeper) = &config.keeper else { return };
    let mut args: Vec<_> = keeper.args.iter().map(Into::into).collect();
    args.push(result_file.into());
    let program = std::mem::replace(&mut invocation.program, keeper.program.clone());
    args.push(program.into());
    args.append(&mut invocation.args);
    invocation.args = args;
    invocation.env.insert(
        crate::keeper::KEEPER_LABEL_VAR.to_owned(),
        crate::unjournaled_agents::keeper_label(request),
    );
}

/// Maps an init script's exit code to an OCF code. In LSB Core 3.1 §20.2, `status` has its own codes, and those of
/// other actions match OCF up to 7.
pub(crate) fn lsb_code(action: Action, code: i32) -> i32 {
    match (action.canonical(), code) {
        (Action::Monitor, 0) => OcfCode::Success.number(),
        // LSB status codes 1 to 3 all mean not running, with or without a leftover PID or lock file.
        (Action::Monitor, 1..=3) => OcfCode::NotRunning.number(),
        (Action::Monitor, _) => OcfCode::Error.number(),
        // "Not running" is a successful stop.
        (Action::Stop, 7) => OcfCode::Success.number(),
        (_, code) => code,
    }
}

/// Whether an exec error means that the local disk has failed. The error is specific to this node, which can no longer
/// stop anything and must be fenced.
fn is_disk_error(why: &str) -> bool {
    use nix::errno::Errno::{EBADMSG, EIO, ENODEV, ENXIO, EUCLEAN};
    let disk_errors = [EBADMSG, EIO, ENODEV, ENXIO, EUCLEAN].map(|errno| errno as i32);
    errno_in_message(why).is_some_and(|number| disk_errors.contains(&number))
}

/// Builds the outcome from how the process ended and the meaning of its exit code.
pub(crate) fn build_outcome(
    started: WallTime,
    process: ProcessResult,
    to_ocf_code: impl FnOnce(i32) -> i32,
) -> Outcome {
    let reported = exit_reason(&process.stderr).map(str::to_owned);
    let error_code = OcfCode::Error.number();
    let (code, status, fallback_reason) = match process.end {
        ExitKind::Exited(code) => (to_ocf_code(code), Status::Done, String::new()),
        ExitKind::Signaled(signal) => {
            let text = format!("killed by signal {signal}");
            (error_code, Status::Error(text.clone()), text)
        }
        ExitKind::TimedOut => {
            let text = match last_error_line(&process.stderr) {
                reported if reported.is_empty() => "timed out".to_owned(),
                reported => format!("timed out; its last output was: {reported}"),
            };
            (error_code, Status::TimedOut, text)
        }
        ExitKind::Cancelled => (error_code, Status::Cancelled, "cancelled".into()),
        ExitKind::Lost => (
            error_code,
            Status::Lost,
            "the operation ended while the daemon was not running, and its result is unknown"
                .into(),
        ),
        ExitKind::Failed(why) => {
            let why = format!("could not be executed: {why}");
            let status = if is_disk_error(&why) { Status::Error } else { Status::NotExecuted };
            (error_code, status(why.clone()), why)
        }
    };
    Outcome {
        code: code.into(),
        status,
        exit_reason: reported.unwrap_or(fallback_reason),
        stdout: process.stdout,
        stderr: process.stderr,
        started,
        exec_time: process.ran,
        queue_time: std::time::Duration::ZERO,
    }
}

/// Uses the last line of standard error as the exit reason of a failure that has none. "Not running" from a probe is
/// not a failure.
pub(crate) fn with_default_exit_reason(is_probe: bool, outcome: Outcome) -> Outcome {
    let is_good = match outcome.ocf_code() {
        OcfCode::Success | OcfCode::Promoted => true,
        OcfCode::Degraded | OcfCode::DegradedPromoted => true,
        OcfCode::NotRunning => is_probe,
        _ => false,
    };
    if is_good || !outcome.exit_reason.is_empty() {
        return outcome;
    }
    Outcome { exit_reason: last_error_line(&outcome.stderr), ..outcome }
}

/// The last non-empty line, sanitised and truncated for the status display.
fn last_error_line(stderr: &str) -> String {
    let last = stderr.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    let readable = last.trim().chars().map(|c| if c.is_control() { ' ' } else { c });
    readable.take(REASON_CHARS_MAX).collect()
}

/// The error number in the text of an I/O error. `End::Failed` and the keepers' result files hold only that text.
fn errno_in_message(message: &str) -> Option<i32> {
    message.rsplit_once("(os error ")?.1.strip_suffix(')')?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression: a stop that was "not executed" causes no fencing, so the service stayed on the node with the dead
    /// disk.
    #[test]
    fn disk_error_is_a_failure_and_a_damaged_agent_is_not_executed() {
        use nix::errno::Errno::{E2BIG, EIO, ENOENT, ENOEXEC, EUCLEAN};
        let of = |errno| {
            let process = ProcessResult::not_started(ExitKind::Failed(
                std::io::Error::from(errno).to_string(),
            ));
            build_outcome(wall_now(), process, |code| code).status
        };
        for errno in [EIO, EUCLEAN] {
            assert!(matches!(of(errno), Status::Error(_)), "{errno}");
        }
        for errno in [E2BIG, ENOENT, ENOEXEC] {
            assert!(matches!(of(errno), Status::NotExecuted(_)), "{errno}");
        }
    }

    /// A probe's "not installed" means that nothing is running, so the service would be started a second time
    /// elsewhere.
    #[test]
    fn inaccessible_agent_is_not_reported_as_not_installed() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("agent");
        assert_eq!(require_executable(path.clone()).unwrap_err().status, Status::NotInstalled);
        // A symlink loop stands in for a disk error.
        std::os::unix::fs::symlink(&path, &path).unwrap();
        let found = require_executable(path).unwrap_err();
        assert_eq!(found.ocf_code(), OcfCode::Error);
        assert!(matches!(found.status, Status::NotExecuted(_)), "{found:?}");
    }

    #[test]
    fn lsb_exit_codes_map_to_ocf_codes() {
        use Action::*;
        for (action, code, expected) in [
            (Monitor, 0, OcfCode::Success),
            (Monitor, 1, OcfCode::NotRunning),
            (Monitor, 2, OcfCode::NotRunning),
            (Monitor, 3, OcfCode::NotRunning),
            (Monitor, 4, OcfCode::Error),
            (Monitor, 150, OcfCode::Error),
            (Start, 0, OcfCode::Success),
            (Start, 5, OcfCode::NotInstalled),
            (Start, 7, OcfCode::NotRunning),
            (Stop, 7, OcfCode::Success),
            (Stop, 1, OcfCode::Error),
        ] {
            assert_eq!(lsb_code(action, code), expected.number(), "{action} {code}");
        }
    }
}
