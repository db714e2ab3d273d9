//! `rota topology check`: lets `rota-topology` inspect this host, and prints the problems found.

use std::fs;
use std::io::ErrorKind;
use std::net::{IpAddr, ToSocketAddrs as _};
use std::path::Path;
use std::process::{Command, Stdio};

use rota_client::out;
use rota_edit::error::Error;
use rota_topology::check::{HostInspector, UnitFileState, find_problems};

use super::SpecFile;

/// The directories in the `PATH` of systemd units, where the services look for programs.
const SERVICE_PATH: [&str; 6] =
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// Prints the problems of this host.
///
/// # Errors
/// When the check finds a problem on this host.
pub fn check_host(spec: &SpecFile<'_>, host: &str) -> Result<(), Error> {
    let found = find_problems(spec.topology, &spec.text, host, &LocalSystem)
        .map_err(|m| spec.located_error(&m))?;
    let found = found.ok_or_else(|| spec.unknown_host_error(host))?;
    found.iter().for_each(|problem| out!("{problem}"));
    match found.len() {
        0 => out!("{host}: no problems found"),
        1 => return Err(Error::Refused(format!("{host} has 1 problem"))),
        count => return Err(Error::Refused(format!("{host} has {count} problems"))),
    }
    Ok(())
}

pub(super) struct LocalSystem;

impl HostInspector for LocalSystem {
    fn read(&self, path: &str) -> Result<Option<String>, String> {
        match fs::read(path) {
            Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).into_owned())),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }

    fn list(&self, directory: &str) -> Vec<String> {
        let entries = fs::read_dir(directory).into_iter().flatten().flatten();
        let mut paths: Vec<String> =
            entries.map(|entry| entry.path().display().to_string()).collect();
        paths.sort();
        paths
    }

    fn real_path(&self, path: &str) -> String {
        fs::canonicalize(path).map_or_else(|_| path.to_owned(), |real| real.display().to_string())
    }

    fn has_program(&self, name: &str) -> bool {
        SERVICE_PATH.iter().any(|directory| Path::new(directory).join(name).exists())
    }

    fn unit(&self, name: &str) -> Result<UnitFileState, String> {
        let properties =
            capture_stdout("systemctl", &["show", "--property=LoadState,UnitFileState", name])?;
        let has = |property| properties.lines().any(|line| line == property);
        Ok(if has("LoadState=not-found") {
            UnitFileState::Missing
        } else if has("LoadState=masked") {
            UnitFileState::Masked
        } else if has("UnitFileState=enabled") {
            UnitFileState::Enabled
        } else {
            UnitFileState::Disabled
        })
    }

    fn is_unit_active(&self, name: &str) -> bool {
        let state = capture_stdout("systemctl", &["show", "--property=ActiveState", name]);
        let state = state.unwrap_or_default();
        matches!(
            state.trim().strip_prefix("ActiveState="),
            Some("active" | "activating" | "reloading")
        )
    }

    fn resolve(&self, name: &str) -> Vec<IpAddr> {
        (name, 0).to_socket_addrs().into_iter().flatten().map(|socket| socket.ip()).collect()
    }

    fn queues(&self) -> Result<String, String> {
        let options = ["--silent", "--timeout", "60"];
        let mut queues = String::new();
        for vhost in
            capture_stdout("rabbitmqctl", &[&options[..], &["list_vhosts"]].concat())?.lines()
        {
            let list = [&options[..], &["list_queues", "-p", vhost, "name", "type"]].concat();
            // Try the `slave_pids` column first. RabbitMQ 4 rejects it, because it has no mirrored queues.
            let with_mirrors =
                capture_stdout("rabbitmqctl", &[&list[..], &["slave_pids"]].concat());
            queues += &with_mirrors.or_else(|_| capture_stdout("rabbitmqctl", &list))?;
        }
        Ok(queues)
    }
}

/// The standard output of a program that succeeds.
fn capture_stdout(program: &str, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new(program).args(arguments).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("{program}: {error}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    Err(format!(
        "{program}: {}",
        errors.lines().next().unwrap_or("the command failed without a message")
    ))
}
