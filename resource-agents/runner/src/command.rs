//! Maps a request to a program, and its exit status to an OCF result.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use rota_ids::WallTime;
use rota_instance::OcfCode;

use crate::child::{End, Ended, Invocation, wall_now};
use crate::environment::environment;
use crate::limits::{METADATA_BYTES, OUTPUT_BYTES, REASON_CHARS_MAX};
use crate::outcome::{Outcome, Status};
use crate::output::exit_reason;
use crate::request::{Action, Class, Request};
use crate::runner::Config;

/// How a request is carried out.
#[derive(Debug)]
pub(crate) enum Plan {
    /// One call of an OCF agent.
    Ocf(Invocation),
    /// One call of an init script.
    Lsb(Invocation),
    /// A unit of systemd.
    Unit,
}

/// Finds the program of a request; the error is the outcome of an action that cannot begin.
pub(crate) fn plan(config: &Config, request: &Request) -> Result<Plan, Box<Outcome>> {
    match request.agent.class() {
        Class::Ocf => {
            let dir = config.ocf_root.join("resource.d").join(request.agent.provider());
            let program = executable(dir.join(request.agent.name()))?;
            Ok(Plan::Ocf(invocation(config, request, program, request.action.as_str())))
        }
        Class::Lsb => lsb(config, request),
        Class::Systemd => Ok(Plan::Unit),
        // Assume that an inaccessible script exists, or a probe would wrongly report the resource as stopped.
        Class::Service if init_script(config, request).try_exists().unwrap_or(true) => {
            lsb(config, request)
        }
        Class::Service => Ok(Plan::Unit),
    }
}

fn init_script(config: &Config, request: &Request) -> PathBuf {
    config.init_dir.join(request.agent.name())
}

fn lsb(config: &Config, request: &Request) -> Result<Plan, Box<Outcome>> {
    let word = match request.action {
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
        | Action::ValidateAll => return Err(Box::new(unimplemented(request))),
    };
    let program = executable(init_script(config, request))?;
    Ok(Plan::Lsb(invocation(config, request, program, word)))
}

/// The outcome of an action that this class of agents does not have.
pub(crate) fn unimplemented(request: &Request) -> Outcome {
    let reason = format!("{} has no action '{}'", request.agent, request.action);
    Outcome::new(OcfCode::Unimplemented, Status::Done, reason)
}

fn invocation(config: &Config, request: &Request, program: PathBuf, word: &str) -> Invocation {
    let output_limit =
        if request.action == Action::MetaData { METADATA_BYTES } else { OUTPUT_BYTES };
    Invocation { program, args: vec![word.into()], env: environment(config, request), output_limit }
}

/// Whether this is a file with any execute bit set.
pub(crate) fn is_executable(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
}

fn executable(path: PathBuf) -> Result<PathBuf, Box<Outcome>> {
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
        // The agent may exist and its service may be running, which "not installed" would deny.
        Err(error) => {
            let ended = Ended::unstarted(End::Failed(error.to_string()));
            Err(Box::new(outcome(wall_now(), ended, |code| code)))
        }
    }
}

/// Wraps the invocation in a keeper, which runs the program and writes the result file.
pub(crate) fn below_keeper(
    config: &Config,
    request: &Request,
    invocation: &mut Invocation,
    result: &Path,
) {
    let Some(keeper) = &config.keeper else { return };
    let mut args: Vec<_> = keeper.args.iter().map(Into::into).collect();
    args.push(result.into());
    let program = std::mem::replace(&mut invocation.program, keeper.program.clone());
    args.push(program.into());
    args.append(&mut invocation.args);
    invocation.args = args;
    invocation.env.insert(crate::keeper::KEEPS.to_owned(), crate::unlisted::label(request));
}

/// What an init script's exit code means. LSB Core 3.1 §20.2: `status` has codes of its own, the
/// codes of the other actions are those of OCF up to 7.
pub(crate) fn lsb_code(action: Action, code: i32) -> i32 {
    match (action, code) {
        (Action::Monitor, 0) => OcfCode::Success.number(),
        // Dead, with or without a pid file or a lock left behind.
        (Action::Monitor, 1..=3) => OcfCode::NotRunning.number(),
        (Action::Monitor, _) => OcfCode::Error.number(),
        // "Not running" is a successful stop.
        (Action::Stop, 7) => OcfCode::Success.number(),
        (_, code) => code,
    }
}

/// Whether an exec error means that the local disk has failed. The error is specific to this node, which can no longer
/// stop anything and must be fenced.
fn is_of_a_dead_disk(why: &str) -> bool {
    use nix::errno::Errno::{EBADMSG, EIO, ENODEV, ENXIO, EUCLEAN};
    let of_disks = [EBADMSG, EIO, ENODEV, ENXIO, EUCLEAN].map(|errno| errno as i32);
    crate::compat::errno_in_message(why).is_some_and(|number| of_disks.contains(&number))
}

/// Builds the outcome from how the process ended and the meaning of its exit code.
pub(crate) fn outcome(
    started: WallTime,
    ended: Ended,
    meaning: impl FnOnce(i32) -> i32,
) -> Outcome {
    let said = exit_reason(&ended.stderr).map(str::to_owned);
    let error_code = OcfCode::Error.number();
    let (code, status, ours) = match ended.end {
        End::Exited(code) => (meaning(code), Status::Done, String::new()),
        End::Signaled(signal) => {
            let text = format!("killed by signal {signal}");
            (error_code, Status::Error(text.clone()), text)
        }
        End::TimedOut => {
            let text = match last_words(&ended.stderr) {
                said if said.is_empty() => "timed out".to_owned(),
                said => format!("timed out; its last output was: {said}"),
            };
            (error_code, Status::TimedOut, text)
        }
        End::Cancelled => (error_code, Status::Cancelled, "cancelled".into()),
        End::Lost => (
            error_code,
            Status::Lost,
            "the operation ended while the daemon was not running, and its result is unknown"
                .into(),
        ),
        End::Failed(why) => {
            let why = format!("could not be executed: {why}");
            let status = if is_of_a_dead_disk(&why) { Status::Error } else { Status::NotExecuted };
            (error_code, status(why.clone()), why)
        }
    };
    Outcome {
        code: code.into(),
        status,
        exit_reason: said.unwrap_or(ours),
        stdout: ended.stdout,
        stderr: ended.stderr,
        started,
        exec_time: ended.ran,
        queue_time: std::time::Duration::ZERO,
    }
}

/// Uses the last line of standard error as the exit reason of a failure that has none. "Not running" from a probe is
/// not a failure.
pub(crate) fn explained(is_probe: bool, outcome: Outcome) -> Outcome {
    let is_good = match outcome.ocf_code() {
        OcfCode::Success | OcfCode::Promoted => true,
        OcfCode::Degraded | OcfCode::DegradedPromoted => true,
        OcfCode::NotRunning => is_probe,
        _ => false,
    };
    if is_good || !outcome.exit_reason.is_empty() {
        return outcome;
    }
    Outcome { exit_reason: last_words(&outcome.stderr), ..outcome }
}

/// The last non-empty line, sanitised and truncated for the status display.
fn last_words(stderr: &str) -> String {
    let last = stderr.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    let readable = last.trim().chars().map(|c| if c.is_control() { ' ' } else { c });
    readable.take(REASON_CHARS_MAX).collect()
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
            let ended = Ended::unstarted(End::Failed(std::io::Error::from(errno).to_string()));
            outcome(wall_now(), ended, |code| code).status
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
        assert_eq!(executable(path.clone()).unwrap_err().status, Status::NotInstalled);
        // A symlink loop stands in for a disk error.
        std::os::unix::fs::symlink(&path, &path).unwrap();
        let found = executable(path).unwrap_err();
        assert_eq!(found.ocf_code(), OcfCode::Error);
        assert!(matches!(found.status, Status::NotExecuted(_)), "{found:?}");
    }

    #[test]
    fn lsb_exit_codes_map_to_ocf_codes() {
        use Action::*;
        for (action, code, meaning) in [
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
            assert_eq!(lsb_code(action, code), meaning.number(), "{action} {code}");
        }
    }
}
