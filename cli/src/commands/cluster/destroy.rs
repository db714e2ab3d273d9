//! `rota cluster destroy`: removes Rota's files from this host, and no others.

use std::ffi::OsStr;
use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use rota_settings::{Directory, Settings, supervisor};

use super::{daemon, hosts, orphans, remote, run_dir, state_dir};
use crate::args::Command;
use crate::args::Words;
use crate::client::compat;
use crate::client::socket_path;
use crate::error::Error;
use crate::host::directory;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "cluster destroy",
    "[--all] [--yes | --force] [--config DIR]",
    "Delete the cluster's data on this host, or on all hosts over ssh\n\nWith --force, \
         running resources are stopped first.",
    run,
)];

/// Rota's files in the settings directory. The settings are removed last, so an interrupted run can be repeated.
const BESIDE_SETTINGS: [&str; 18] = [
    rota_settings::formats::FILE,
    "ca.pem",
    "ca.key",
    "node.pem",
    "node.key",
    "link.key",
    "keys.ring",
    "store.key",
    "web.pem",
    "web.key",
    "roster.toml",
    "cluster-id",
    "log-began",
    "last-boot",
    "last-settings.toml",
    "saved",
    "rotad.log",
    "rotad.toml",
];

/// What the daemon keeps in its state directory and in its run directory. A damaged log stays beside
/// the new one, as `log.damaged-1`.
const KEPT: [&str; 19] = [
    rota_settings::formats::FILE,
    "log",
    "level",
    "boot",
    "of-boot",
    "too-new",
    "gone-on-without-us",
    "recovering",
    "archive",
    "rota.sock",
    rota_settings::reload::LOCK_FILE,
    rota_settings::reload::REFUSAL_FILE,
    "memory",
    "starts",
    "failed-starts",
    "left",
    "journal",
    "history",
    "plans",
];

/// `rota cluster destroy [--all] [--yes | --force]`. The local host goes last, so the command can be repeated if
/// another host fails. As in `pcs`, `--force` stops the node first.
///
/// # Errors
/// When the daemon or its resources are running without `--force`, or confirmation is missing.
pub fn run(words: &Words<'_>) -> Result<(), Error> {
    let place = directory(words.value("--config"));
    let is_forced = words.has("--force");
    if is_forced && runs(&place) {
        hosts::stop(words)?;
    }
    let is_sure = is_forced || words.has("--yes");
    if words.has("--all") && !is_forced && runs(&place) {
        let why = "the daemon is running: stop the cluster first, with 'rota cluster stop --all'";
        return Err(Error::Refused(why.to_owned()));
    }
    if words.has("--all") && !is_sure && place.is_provisioned() {
        let why = "this deletes the cluster and its configuration on all hosts. Confirm with --yes";
        return Err(Error::Refused(why.to_owned()));
    }
    let Some(kept) = check(&place, is_sure)? else {
        // Succeed, so that the command is idempotent.
        out!("{} holds no cluster. Nothing was removed.", place.path().display());
        return Ok(());
    };
    let _no_supervisor = keep_supervisors_away(&place)?;
    match orphans::left_by_daemon(&kept.run) {
        Some(what) if !is_forced => {
            return Err(Error::Refused(format!(
                "the daemon crashed on this host, and these resources may still be running: {what}. To stop them, \
                 run 'rota cluster start', then 'rota cluster stop'. To continue anyway, use --force"
            )));
        }
        Some(what) => out!("These resources may still be running; stop them manually: {what}"),
        None => {}
    }
    if words.has("--all") {
        let (own, mut others) = hosts::members(&place)?;
        others.retain(|name| *name != own);
        let asks = ["cluster", "destroy", if is_forced { "--force" } else { "--yes" }];
        let mut answers = remote::everywhere(&others, &asks);
        answers.retain(|answer| {
            !answer.said.as_ref().is_err_and(|why| compat::is_already_destroyed(why))
        });
        remote::report(&answers, &asks)?;
    }
    forget(&place, &kept)
}

/// The previous membership of a host that uses `--anew`. It is deleted only after the join succeeds.
pub(super) struct Former {
    kept: Kept,
    settings: Settings,
    _no_supervisor: Option<File>,
}

impl Former {
    /// This host's previous membership, if any.
    ///
    /// # Errors
    /// When its daemon or its resources are running.
    pub(super) fn of(place: &Directory) -> Result<Option<Self>, Error> {
        let Some(kept) = check(place, true)? else { return Ok(None) };
        let _no_supervisor = keep_supervisors_away(place)?;
        if let Some(what) = orphans::left_by_daemon(&kept.run) {
            return Err(Error::Refused(format!(
                "the daemon crashed on this host, and these resources may still be running: {what}. Stop them, then \
                 run 'rota cluster destroy --force'"
            )));
        }
        Ok(Some(Self { kept, settings: place.base_settings()?, _no_supervisor }))
    }

    /// The previous link addresses.
    pub(super) fn links(&self) -> Vec<std::net::SocketAddr> {
        self.settings
            .links
            .iter()
            .filter(|link| **link != rota_protocol::links::NO_LINK)
            .copied()
            .collect()
    }

    /// Deletes the previous membership. Returns `new` merged with the host's local settings.
    pub(super) fn give_way(self, place: &Directory, new: Settings) -> Result<Settings, Error> {
        forget(place, &self.kept)?;
        let Settings { cluster, node, node_id, links, founder, key_number, .. } = new;
        let bind = if links == self.settings.links { self.settings.bind } else { Vec::new() };
        Ok(Settings { cluster, node, node_id, links, bind, founder, key_number, ..self.settings })
    }
}

/// Whether this directory's daemon is running and is the one that the environment selects.
fn runs(place: &Directory) -> bool {
    let run = place.base_settings().map_or_else(|_| run_dir(place), |settings| settings.run_dir);
    let socket = run.join("rota.sock");
    socket == socket_path() && daemon::runs_on(&socket)
}

/// Takes the lock of `rotad supervise`. A crash-looping daemon looks stopped between restarts, and would then vote with
/// a Raft log that is being removed.
fn keep_supervisors_away(place: &Directory) -> Result<Option<File>, Error> {
    // If locking is impossible here, no supervisor holds the lock either.
    let Ok(held) = supervisor::lock(place.path(), supervisor::ENDS_WITHIN) else { return Ok(None) };
    let why = "a supervisor keeps restarting the daemon: stop 'rotad supervise' first (SIGTERM)";
    held.map(Some).ok_or_else(|| Error::Refused(why.to_owned()))
}

/// The state and run directories.
struct Kept {
    state: PathBuf,
    run: PathBuf,
}

/// Checks that the cluster may be destroyed on this host. Returns `None` if there is no cluster.
fn check(place: &Directory, is_sure: bool) -> Result<Option<Kept>, Error> {
    let is_there = place.is_provisioned();
    let settings = place.base_settings().ok();
    let (state, run) = settings.map_or_else(
        || (state_dir(place), run_dir(place)),
        |settings| (settings.state_dir, settings.run_dir),
    );
    // Check this directory's daemon, whichever socket the environment selects.
    if daemon::runs_on(&run.join("rota.sock")) {
        return Err(Error::Refused(
            "the daemon is running: stop it first, with 'rota cluster stop'".to_owned(),
        ));
    }
    if !is_there && !state.join("log").exists() {
        return Ok(None);
    }
    if !is_sure {
        return Err(Error::Refused(format!(
            "this deletes the cluster on this host: Rota's files in {} and the Raft log in {}. Confirm with --yes",
            place.path().display(),
            state.display()
        )));
    }
    Ok(Some(Kept { state, run }))
}

fn forget(place: &Directory, Kept { state, run }: &Kept) -> Result<(), Error> {
    // Stale runtime state would confuse the next cluster.
    for (path, own) in [(state, state_dir(place)), (run, run_dir(place))] {
        // A custom directory may contain other files.
        if *path == own { whole(path)? } else { parts(path, &KEPT)? }
    }
    parts(place.path(), &BESIDE_SETTINGS)
}

/// Removes a directory's content, following a symlink to it. A mount point itself stays.
fn whole(path: &Path) -> Result<(), Error> {
    let entries = match std::fs::read_dir(path) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(refused(path, &error)),
    };
    for entry in entries {
        let inside = entry.map_err(|error| refused(path, &error))?;
        let is_dir = inside.file_type().is_ok_and(|kind| kind.is_dir());
        let removed = match is_dir {
            true => std::fs::remove_dir_all(inside.path()),
            false => std::fs::remove_file(inside.path()),
        };
        removed.map_err(|error| refused(&inside.path(), &error))?;
    }
    match std::fs::remove_dir(path) {
        Ok(()) => out!("Removed {}.", path.display()),
        Err(_) => out!("Emptied {}.", path.display()),
    }
    Ok(())
}

/// Removes the named entries, and the directory if it is then empty.
fn parts(dir: &Path, names: &[&str]) -> Result<(), Error> {
    let entries = match std::fs::read_dir(dir) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect::<Vec<PathBuf>>(),
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(refused(dir, &error)),
    };
    for name in names {
        for path in entries.iter().filter(|path| is_named(path, name)) {
            let is_dir = path.symlink_metadata().is_ok_and(|found| found.is_dir());
            let done =
                if is_dir { std::fs::remove_dir_all(path) } else { std::fs::remove_file(path) };
            done.map_err(|error| refused(path, &error))?;
        }
    }
    match std::fs::remove_dir(dir) {
        Ok(()) => out!("Removed {}.", dir.display()),
        Err(_) => out!("{}: removed Rota's files and kept the others.", dir.display()),
    }
    Ok(())
}

/// Matches `name`, its temporary files (`.NAME.new`, `NAME.new`) and copies that were set aside.
fn is_named(path: &Path, name: &str) -> bool {
    let Some(found) = path.file_name().and_then(OsStr::to_str) else { return false };
    let rest = found.trim_start_matches('.').strip_prefix(name);
    let is_aside = |rest: &str| {
        [".damaged-", ".forked-", ".diverged-", ".before-recovery-"]
            .iter()
            .any(|why| rest.starts_with(why))
    };
    rest.is_some_and(|rest| rest.is_empty() || rest == ".new" || is_aside(rest))
}

fn refused(path: &Path, error: &std::io::Error) -> Error {
    Error::File(format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(dir: &Path) -> Vec<String> {
        let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn destroy_is_refused_while_a_supervisor_runs() {
        let root = tempfile::tempdir().expect("a directory");
        let supervisor = File::open(root.path()).expect("it is there");
        supervisor.lock().expect("nobody has it");
        assert!(keep_supervisors_away(&Directory::at(root.path())).is_err());
        drop(supervisor);
        assert!(keep_supervisors_away(&Directory::at(root.path())).is_ok());
    }

    #[test]
    fn only_rota_files_are_removed() {
        let root = tempfile::tempdir().expect("a directory");
        let put = |path: &str| {
            let path = root.path().join(path);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
            std::fs::write(path, "").expect("a file");
        };
        for file in ["rotad.toml", "ca.key", ".roster.toml.new", "notes.txt", "log/1", "logbook"] {
            put(file);
        }
        parts(root.path(), &BESIDE_SETTINGS).expect("done");
        assert_eq!(names(root.path()), ["log", "logbook", "notes.txt"]);
        put("log.damaged-1/1");
        put("log.before-recovery-1/1");
        put("gone-on-without-us");
        parts(root.path(), &KEPT).expect("done");
        assert_eq!(names(root.path()), ["logbook", "notes.txt"]);
    }
}
