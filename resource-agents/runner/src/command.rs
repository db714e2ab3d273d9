//! From a request to a program, and from an exit code back to OCF's words.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use rota_ids::WallTime;

use crate::child::{End, Ended, Invocation, wall_now};
use crate::environment::environment;
use crate::limits::{METADATA_BYTES, OUTPUT_BYTES, REASON_CHARS_MAX};
use crate::outcome::{OcfCode, Outcome, Status};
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
        // One that cannot be looked at is there, or a probe would find nothing running.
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
    Outcome::unstarted(OcfCode::Unimplemented, Status::Done, reason)
}

fn invocation(config: &Config, request: &Request, program: PathBuf, word: &str) -> Invocation {
    let output_limit =
        if request.action == Action::MetaData { METADATA_BYTES } else { OUTPUT_BYTES };
    Invocation { program, args: vec![word.into()], env: environment(config, request), output_limit }
}

/// Whether this is a file that somebody may execute.
pub(crate) fn is_executable(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
}

fn executable(path: PathBuf) -> Result<PathBuf, Box<Outcome>> {
    let missing = |reason| {
        let outcome = Outcome::unstarted(OcfCode::NotInstalled, Status::NotInstalled, reason);
        Err(Box::new(outcome))
    };
    match fs::metadata(&path) {
        Ok(found) if !found.is_file() => missing(format!("{} is not a file", path.display())),
        Ok(found) if found.permissions().mode() & 0o111 == 0 => Err(Box::new(Outcome::unstarted(
            OcfCode::InsufficientPrivilege,
            Status::NotExecuted("agent not executable".into()),
            format!("{} is not executable", path.display()),
        ))),
        Ok(_) => Ok(path),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            missing(format!("{}: {error}", path.display()))
        }
        // It may be there, and what it has begun may run: "not installed" would say that nothing does.
        Err(error) => {
            let ended = Ended::unstarted(End::Failed(error.to_string()));
            Err(Box::new(outcome(wall_now(), ended, OcfCode::from)))
        }
    }
}

/// Puts a keeper before a program: it starts the program and writes the result file.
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
pub(crate) fn lsb_code(action: Action, code: i32) -> OcfCode {
    match (action, code) {
        (Action::Monitor, 0) => OcfCode::Ok,
        // Dead, with or without a pid file or a lock left behind.
        (Action::Monitor, 1..=3) => OcfCode::NotRunning,
        (Action::Monitor, _) => OcfCode::UnknownError,
        // "Not running": just what a stop is for.
        (Action::Stop, 7) => OcfCode::Ok,
        (_, code) => OcfCode::from(code),
    }
}

/// Whether the system could not execute something because this host's disk fails. No other host would
/// repeat that, and this one can stop nothing any more: it has to be fenced for it.
fn is_of_a_dead_disk(why: &str) -> bool {
    use nix::errno::Errno::{EBADMSG, EIO, ENODEV, ENXIO, EUCLEAN};
    let number = why.rsplit_once("(os error ").and_then(|(_, rest)| rest.strip_suffix(')'));
    let number: Option<i32> = number.and_then(|number| number.parse().ok());
    let of_disks = [EBADMSG, EIO, ENODEV, ENXIO, EUCLEAN].map(|errno| errno as i32);
    number.is_some_and(|number| of_disks.contains(&number))
}

/// Joins how a process ended with what its exit code means.
pub(crate) fn outcome(
    started: WallTime,
    ended: Ended,
    meaning: impl FnOnce(i32) -> OcfCode,
) -> Outcome {
    let said = exit_reason(&ended.stderr).map(str::to_owned);
    let (code, status, ours) = match ended.end {
        End::Exited(code) => (meaning(code), Status::Done, String::new()),
        End::Signaled(signal) => {
            let text = format!("killed by signal {signal}");
            (OcfCode::UnknownError, Status::Error(text.clone()), text)
        }
        End::TimedOut => {
            let text = match last_words(&ended.stderr) {
                said if said.is_empty() => "timed out".to_owned(),
                said => format!("timed out; its last output was: {said}"),
            };
            (OcfCode::UnknownError, Status::TimedOut, text)
        }
        End::Cancelled => (OcfCode::UnknownError, Status::Cancelled, "cancelled".into()),
        End::Lost => (
            OcfCode::UnknownError,
            Status::Lost,
            "the operation ended while the daemon was not running, and its result is unknown"
                .into(),
        ),
        End::Failed(why) => {
            let why = format!("could not be executed: {why}");
            let status = if is_of_a_dead_disk(&why) { Status::Error } else { Status::NotExecuted };
            (OcfCode::UnknownError, status(why.clone()), why)
        }
    };
    Outcome {
        code,
        status,
        exit_reason: said.unwrap_or(ours),
        stdout: ended.stdout,
        stderr: ended.stderr,
        started,
        exec_time: ended.ran,
        queue_time: std::time::Duration::ZERO,
    }
}

/// Gives a failure its reason: what the agent said last, where it only logs and marks no reason. A probe
/// that finds nothing is no failure.
pub(crate) fn explained(is_probe: bool, outcome: Outcome) -> Outcome {
    let is_good = match outcome.code {
        OcfCode::Ok | OcfCode::RunningPromoted => true,
        OcfCode::Degraded | OcfCode::DegradedPromoted => true,
        OcfCode::NotRunning => is_probe,
        _ => false,
    };
    if is_good || !outcome.exit_reason.is_empty() {
        return outcome;
    }
    Outcome { exit_reason: last_words(&outcome.stderr), ..outcome }
}

/// The last line that says anything, fit for a status.
fn last_words(stderr: &str) -> String {
    let last = stderr.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    let readable = last.trim().chars().map(|c| if c.is_control() { ' ' } else { c });
    readable.take(REASON_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A stop that "could not be executed" fences nobody, and the service stayed on the host with the dead
    /// disk.
    #[test]
    fn a_dead_disk_is_the_hosts_failure_and_a_damaged_agent_is_not() {
        use nix::errno::Errno::{E2BIG, EIO, ENOENT, ENOEXEC, EUCLEAN};
        let of = |errno| {
            let ended = Ended::unstarted(End::Failed(std::io::Error::from(errno).to_string()));
            outcome(wall_now(), ended, OcfCode::from).status
        };
        for errno in [EIO, EUCLEAN] {
            assert!(matches!(of(errno), Status::Error(_)), "{errno}");
        }
        for errno in [E2BIG, ENOENT, ENOEXEC] {
            assert!(matches!(of(errno), Status::NotExecuted(_)), "{errno}");
        }
    }

    /// "Not installed" is what a probe finds where nothing runs: the service would be started elsewhere beside
    /// the one that the agent has begun here.
    #[test]
    fn an_agent_that_cannot_be_looked_at_is_not_missing() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("agent");
        assert_eq!(executable(path.clone()).unwrap_err().status, Status::NotInstalled);
        // As good an error as that of a disk.
        std::os::unix::fs::symlink(&path, &path).unwrap();
        let found = executable(path).unwrap_err();
        assert_eq!(found.code, OcfCode::UnknownError);
        assert!(matches!(found.status, Status::NotExecuted(_)), "{found:?}");
    }

    #[test]
    fn init_scripts_are_understood() {
        use Action::*;
        for (action, code, meaning) in [
            (Monitor, 0, OcfCode::Ok),
            (Monitor, 1, OcfCode::NotRunning),
            (Monitor, 2, OcfCode::NotRunning),
            (Monitor, 3, OcfCode::NotRunning),
            (Monitor, 4, OcfCode::UnknownError),
            (Monitor, 150, OcfCode::UnknownError),
            (Start, 0, OcfCode::Ok),
            (Start, 5, OcfCode::NotInstalled),
            (Start, 7, OcfCode::NotRunning),
            (Stop, 7, OcfCode::Ok),
            (Stop, 1, OcfCode::UnknownError),
        ] {
            assert_eq!(lsb_code(action, code), meaning, "{action} {code}");
        }
    }
}
