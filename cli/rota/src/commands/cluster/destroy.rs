//! `rota cluster destroy`: removes Rota's files from this host and keeps all other files.

use std::ffi::OsStr;
use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use rota_client::client::socket_path;
use rota_client::command::Command;
use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_runner::GuardStore;
use rota_settings::{ConfigDir, Settings, supervisor};

use super::{daemon, orphans, run_dir, ssh, start_stop, state_dir, systemd};

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "cluster destroy",
    "[--all] [--yes | --force] [--config DIR]",
    "Delete the cluster's data on this host, or on all hosts over ssh\n\nWith --force, \
         running resources are stopped first.",
    run,
)];

/// Rota's files in the settings directory. The settings are removed last, so an interrupted run can be repeated.
const CONFIG_FILES: [&str; 19] = [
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
    "corosync.conf",
    "cluster-id",
    "log-began",
    "last-boot",
    "last-settings.toml",
    "saved",
    "rotad.log",
    "rotad.toml",
];

/// The daemon's files in its state and run directories. A damaged Raft log is kept beside the current log, as
/// `log.damaged-1`.
const STATE_FILES: [&str; 21] = [
    "bundle-launcher",
    rota_settings::formats::FILE,
    "log",
    "level",
    "boot",
    "of-boot",
    "too-new",
    "gone-on-without-us",
    "recovering",
    "provisional-writes",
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
pub fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    let config_dir = config_directory(args.value("--config"));
    let is_forced = args.has_option("--force");
    if is_forced && is_local_daemon_running(&config_dir) {
        start_stop::stop(args)?;
    }
    let is_confirmed = is_forced || args.has_option("--yes");
    if args.has_option("--all") && !is_forced && is_local_daemon_running(&config_dir) {
        let reason =
            "the daemon is running: stop the cluster first, with 'rota cluster stop --all'";
        return Err(Error::Refused(reason.to_owned()));
    }
    if args.has_option("--all") && !is_confirmed && config_dir.is_provisioned() {
        let reason =
            "this deletes the cluster and its configuration on all hosts. Confirm with --yes";
        return Err(Error::Refused(reason.to_owned()));
    }
    let Some(data_dirs) = check_destroyable(&config_dir, is_confirmed)? else {
        // Succeed, so that the command is idempotent.
        // A former remote node has no cluster, but may have guards.
        if !remove_unit_guards(&run_dir(&config_dir))? {
            out!("{} holds no cluster. Nothing was removed.", config_dir.path().display());
        }
        return Ok(());
    };
    let _supervisor_lock = lock_supervisor(&config_dir)?;
    match orphans::orphaned_resources(&data_dirs.run_dir) {
        Some(resources) if !is_forced => {
            return Err(Error::Refused(format!(
                "the daemon crashed on this host, and these resources may still be running: {resources}. To stop them, \
                 run 'rota cluster start', then 'rota cluster stop'. To continue anyway, use --force"
            )));
        }
        Some(resources) => {
            out!("These resources may still be running; stop them manually: {resources}")
        }
        None => {}
    }
    if args.has_option("--all") {
        let (own, mut others) = start_stop::local_and_member_names(&config_dir)?;
        others.retain(|name| *name != own);
        let remote_args = ["cluster", "destroy", if is_forced { "--force" } else { "--yes" }];
        let mut answers = ssh::run_on_nodes(&others, &remote_args);
        answers.retain(|answer| {
            !answer.output.as_ref().is_err_and(|reason| is_already_destroyed(reason))
        });
        ssh::print_results(&answers, &remote_args)?;
    }
    delete_cluster_data(&config_dir, &data_dirs)
}

/// The previous membership of a host that uses `--anew`. It is deleted only after the join succeeds.
pub(super) struct PreviousMembership {
    data_dirs: DataDirs,
    settings: Settings,
    _supervisor_lock: Option<File>,
}

impl PreviousMembership {
    /// This host's previous membership, if any.
    ///
    /// # Errors
    /// When the daemon or any resource is still running on this host.
    pub(super) fn load(config_dir: &ConfigDir) -> Result<Option<Self>, Error> {
        let Some(data_dirs) = check_destroyable(config_dir, true)? else { return Ok(None) };
        let _supervisor_lock = lock_supervisor(config_dir)?;
        if let Some(resources) = orphans::orphaned_resources(&data_dirs.run_dir) {
            return Err(Error::Refused(format!(
                "the daemon crashed on this host, and these resources may still be running: {resources}. Stop them, then \
                 run 'rota cluster destroy --force'"
            )));
        }
        Ok(Some(Self { data_dirs, settings: config_dir.base_settings()?, _supervisor_lock }))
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
    pub(super) fn replace_with(
        self,
        config_dir: &ConfigDir,
        new: Settings,
    ) -> Result<Settings, Error> {
        delete_cluster_data(config_dir, &self.data_dirs)?;
        let Settings { cluster, node, node_id, links, founder, key_number, .. } = new;
        let bind = if links == self.settings.links { self.settings.bind } else { Vec::new() };
        Ok(Settings { cluster, node, node_id, links, bind, founder, key_number, ..self.settings })
    }
}

/// Whether the daemon of `config_dir` is running, and listens on the socket that this client uses.
fn is_local_daemon_running(config_dir: &ConfigDir) -> bool {
    let run = config_dir
        .base_settings()
        .map_or_else(|_| run_dir(config_dir), |settings| settings.run_dir);
    let socket = run.join("rota.sock");
    socket == socket_path() && daemon::is_daemon_running(&socket)
}

/// Takes the lock of `rotad supervise`. A crash-looping daemon looks stopped between restarts, and would then vote with
/// a Raft log that is being removed.
fn lock_supervisor(config_dir: &ConfigDir) -> Result<Option<File>, Error> {
    // If locking is impossible here, no supervisor holds the lock either.
    let Ok(held) = supervisor::lock(config_dir.path(), supervisor::EXIT_TIMEOUT) else {
        return Ok(None);
    };
    let reason = "a supervisor keeps restarting the daemon: stop 'rotad supervise' first (SIGTERM)";
    held.map(Some).ok_or_else(|| Error::Refused(reason.to_owned()))
}

/// The state and run directories.
struct DataDirs {
    state_dir: PathBuf,
    run_dir: PathBuf,
}

/// Checks that the cluster may be destroyed on this host. Returns `None` if there is no cluster.
fn check_destroyable(
    config_dir: &ConfigDir,
    is_confirmed: bool,
) -> Result<Option<DataDirs>, Error> {
    let is_provisioned = config_dir.is_provisioned();
    let settings = config_dir.base_settings().ok();
    let (state_dir, run_dir) = settings.map_or_else(
        || (state_dir(config_dir), run_dir(config_dir)),
        |settings| (settings.state_dir, settings.run_dir),
    );
    // Check the daemon of `config_dir`, even if the environment selects a different socket.
    if daemon::is_daemon_running(&run_dir.join("rota.sock")) {
        return Err(Error::Refused(
            "the daemon is running: stop it first, with 'rota cluster stop'".to_owned(),
        ));
    }
    if !is_provisioned && !state_dir.join("log").exists() {
        return Ok(None);
    }
    if !is_confirmed {
        return Err(Error::Refused(format!(
            "this deletes the cluster on this host: Rota's files in {} and the Raft log in {}. Confirm with --yes",
            config_dir.path().display(),
            state_dir.display()
        )));
    }
    Ok(Some(DataDirs { state_dir, run_dir }))
}

fn delete_cluster_data(
    config_dir: &ConfigDir,
    DataDirs { state_dir: state, run_dir: run }: &DataDirs,
) -> Result<(), Error> {
    remove_unit_guards(run)?;
    // Remove the run directory too: stale runtime state would affect the next cluster on this host.
    for (path, own) in [(state, state_dir(config_dir)), (run, run_dir(config_dir))] {
        // Delete a default directory entirely. In a custom directory, delete only Rota's files.
        if *path == own {
            remove_directory(path)?
        } else {
            remove_named_entries(path, &STATE_FILES)?
        }
    }
    remove_named_entries(config_dir.path(), &CONFIG_FILES)
}

/// Lets systemd start the cluster's units again. Returns whether there were any.
fn remove_unit_guards(run_dir: &Path) -> Result<bool, Error> {
    let units = GuardStore::new(Path::new("/"), run_dir).remove_all();
    let units = units.map_err(|error| file_error(Path::new("/etc/systemd/system"), &error))?;
    if !units.is_empty() {
        systemd::reload()?;
        out!("systemd may start these units again: {}.", units.join(", "));
    }
    Ok(!units.is_empty())
}

/// Removes a directory's content, following a symlink to it. A mount point itself stays.
fn remove_directory(path: &Path) -> Result<(), Error> {
    let entries = match std::fs::read_dir(path) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(file_error(path, &error)),
    };
    for entry in entries {
        let inside = entry.map_err(|error| file_error(path, &error))?;
        let is_dir = inside.file_type().is_ok_and(|kind| kind.is_dir());
        let removed = match is_dir {
            true => std::fs::remove_dir_all(inside.path()),
            false => std::fs::remove_file(inside.path()),
        };
        removed.map_err(|error| file_error(&inside.path(), &error))?;
    }
    match std::fs::remove_dir(path) {
        Ok(()) => out!("Removed {}.", path.display()),
        Err(_) => out!("Emptied {}.", path.display()),
    }
    Ok(())
}

/// Removes the named entries, and the directory if it is then empty.
fn remove_named_entries(dir: &Path, names: &[&str]) -> Result<(), Error> {
    let entries = match std::fs::read_dir(dir) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect::<Vec<PathBuf>>(),
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(file_error(dir, &error)),
    };
    for name in names {
        for path in entries.iter().filter(|path| matches_file_name(path, name)) {
            let is_dir = path.symlink_metadata().is_ok_and(|found| found.is_dir());
            let result =
                if is_dir { std::fs::remove_dir_all(path) } else { std::fs::remove_file(path) };
            result.map_err(|error| file_error(path, &error))?;
        }
    }
    match std::fs::remove_dir(dir) {
        Ok(()) => out!("Removed {}.", dir.display()),
        Err(_) => out!("{}: removed Rota's files and kept the others.", dir.display()),
    }
    Ok(())
}

/// Matches `name`, its temporary files (`.NAME.new`, `NAME.new`) and copies that were set aside.
fn matches_file_name(path: &Path, name: &str) -> bool {
    let Some(found) = path.file_name().and_then(OsStr::to_str) else { return false };
    let rest = found.trim_start_matches('.').strip_prefix(name);
    let is_backup_suffix = |rest: &str| {
        [".damaged-", ".forked-", ".diverged-", ".before-recovery-", ".set-aside-"]
            .iter()
            .any(|reason| rest.starts_with(reason))
    };
    rest.is_some_and(|rest| rest.is_empty() || rest == ".new" || is_backup_suffix(rest))
}

fn file_error(path: &Path, error: &std::io::Error) -> Error {
    Error::File(format!("{}: {error}", path.display()))
}

/// Whether this is the error of `rota cluster destroy` on a host without a cluster.
fn is_already_destroyed(error: &str) -> bool {
    error.contains("holds no cluster")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list_entries(dir: &Path) -> Vec<String> {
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
        assert!(lock_supervisor(&ConfigDir::new(root.path())).is_err());
        drop(supervisor);
        assert!(lock_supervisor(&ConfigDir::new(root.path())).is_ok());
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
        remove_named_entries(root.path(), &CONFIG_FILES).expect("done");
        assert_eq!(list_entries(root.path()), ["log", "logbook", "notes.txt"]);
        put("log.damaged-1/1");
        put("log.before-recovery-1/1");
        put("gone-on-without-us");
        remove_named_entries(root.path(), &STATE_FILES).expect("done");
        assert_eq!(list_entries(root.path()), ["logbook", "notes.txt"]);
    }
}
