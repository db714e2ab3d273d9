//! `rota cluster enable | disable [NODE… | --all]`: whether the daemon starts when a host boots.

use std::path::Path;
use std::process::Command;

use rota_client::command;
use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_settings::ConfigDir;

use super::start_stop::TargetHosts;
use super::{sibling_program, ssh, start_stop};

/// The commands of this module.
pub const COMMANDS: &[command::Command] = &[
    command::Command::new("cluster enable", "[NODE… | --all]", "Start rotad at boot", |args| {
        run_enable_disable(args, true)
    }),
    command::Command::new(
        "cluster disable",
        "[NODE… | --all]",
        "Do not start rotad at boot",
        |args| run_enable_disable(args, false),
    ),
];

/// The daemon's systemd unit.
const UNIT_NAME: &str = "rotad.service";

/// The packaged unit file, which is also installed on hosts without the package.
const UNIT_FILE_TEXT: &str = include_str!("../../../../../packaging/rotad.service");

const CONTAINER_DROP_IN: &str = include_str!("../../../../../packaging/container-scope.conf");

/// The paths and texts of the files that make systemd stop the daemon before the resources.
const ORDERING_FILES: [(&str, &str); 3] = [
    ("rota-units.target", include_str!("../../../../../packaging/rota-units.target")),
    ("libpod-.scope.d/rota.conf", CONTAINER_DROP_IN),
    ("docker-.scope.d/rota.conf", CONTAINER_DROP_IN),
];

/// The unit directories (systemd.unit(5)). The first is the administrator's.
const UNIT_DIRECTORIES: [&str; 3] =
    ["/etc/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system"];

/// Whether a systemd unit exists for this settings directory. Only the default directory has one.
fn is_unit_installed(config_dir: &ConfigDir) -> bool {
    let is_default = config_dir.path() == Path::new("/etc/rota");
    is_default && UNIT_DIRECTORIES.iter().any(|folder| Path::new(folder).join(UNIT_NAME).exists())
}

/// Enables or disables starting the daemon at boot on the selected hosts.
///
/// # Errors
/// When a host has no systemd, or cannot be reached.
pub fn run_enable_disable(args: &CommandArgs<'_>, enabled: bool) -> Result<(), Error> {
    let config_dir = config_directory(None);
    let (local_node, known) = start_stop::local_and_member_names(&config_dir)?;
    let targets = TargetHosts::from_args(args, &local_node, &known)?;
    let names: Vec<String> = targets
        .includes_local
        .then_some(local_node)
        .into_iter()
        .chain(targets.other_hosts)
        .collect();
    set_start_at_boot(&config_dir, &names, enabled)
}

/// Enables or disables the start at boot on the named hosts.
pub(super) fn set_start_at_boot(
    config_dir: &ConfigDir,
    names: &[String],
    enabled: bool,
) -> Result<(), Error> {
    let local_node = config_dir.base_settings()?.node;
    let verb = ["cluster", if enabled { "enable" } else { "disable" }];
    if names.contains(&local_node) {
        if enabled { enable_unit(config_dir) } else { systemctl("disable") }?;
        out!(
            "{local_node}: the daemon {} at boot.",
            if enabled { "starts" } else { "does not start" }
        );
    }
    let others: Vec<String> = names.iter().filter(|name| **name != local_node).cloned().collect();
    ssh::print_results(&ssh::run_on_nodes(&others, &verb), &verb)
}

fn enable_unit(config_dir: &ConfigDir) -> Result<(), Error> {
    if !is_unit_installed(config_dir) {
        let folder = Path::new(UNIT_DIRECTORIES[0]);
        if !folder.is_dir() {
            return Err(no_systemd_error("there is no /etc/systemd/system"));
        }
        let program = std::fs::canonicalize(sibling_program("rotad"))
            .map_err(|error| Error::File(format!("could not find the rotad program: {error}")))?;
        let text = UNIT_FILE_TEXT.replace("/usr/sbin/rotad", &program.to_string_lossy());
        for (name, text) in ORDERING_FILES.into_iter().chain([(UNIT_NAME, text.as_str())]) {
            let path = folder.join(name);
            std::fs::create_dir_all(path.parent().unwrap_or(folder))
                .and_then(|()| std::fs::write(&path, text))
                .map_err(|error| Error::File(format!("{}: {error}", path.display())))?;
        }
    }
    systemctl("enable")
}

/// Has systemd read its unit files again, if it is running.
pub(super) fn reload() -> Result<(), Error> {
    if is_running() { run_systemctl(&["daemon-reload"]) } else { Ok(()) }
}

fn is_running() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

fn systemctl(verb: &str) -> Result<(), Error> {
    run_systemctl(&[verb, UNIT_NAME])
}

fn run_systemctl(args: &[&str]) -> Result<(), Error> {
    let output = Command::new("systemctl").args(args).output();
    let output = output.map_err(|error| no_systemd_error(&error.to_string()))?;
    match output.status.success() {
        true => Ok(()),
        false => Err(Error::File(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}

fn no_systemd_error(reason: &str) -> Error {
    Error::Refused(format!(
        "this host has no systemd ({reason}): have its init system run 'rotad supervise' at boot"
    ))
}

/// Starts the daemon through systemd if its unit exists, so that systemd also stops it at shutdown. Returns whether
/// systemd was used.
///
/// # Errors
/// When `systemctl` fails.
pub(super) fn start_unit(config_dir: &ConfigDir) -> Result<bool, Error> {
    if !is_running() || !is_unit_installed(config_dir) {
        return Ok(false);
    }
    systemctl("start").map(|()| true)
}
