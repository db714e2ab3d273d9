//! `rota topology check`: gives `rota-topology` the facts of this host, and prints its findings.

use std::fs;
use std::io::ErrorKind;
use std::net::{IpAddr, ToSocketAddrs as _};
use std::path::Path;
use std::process::{Command, Stdio};

use rota_topology::check::{System, UnitFile, problems};

use super::Spec;
use crate::error::Error;

/// The `PATH` of systemd's units, which is the one that matters to the services.
const SERVICE_PATH: [&str; 6] =
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// Prints the problems of this host.
///
/// # Errors
/// When there are any.
pub fn run(spec: &Spec<'_>, host: &str) -> Result<(), Error> {
    let found = problems(spec.topology, &spec.text, host, &ThisHost).map_err(|m| spec.error(&m))?;
    let found = found.ok_or_else(|| spec.unknown_host(host))?;
    found.iter().for_each(|problem| out!("{problem}"));
    match found.len() {
        0 => out!("{host}: no problems found"),
        1 => return Err(Error::Refused(format!("{host} has 1 problem"))),
        count => return Err(Error::Refused(format!("{host} has {count} problems"))),
    }
    Ok(())
}

struct ThisHost;

impl System for ThisHost {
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

    fn unit(&self, name: &str) -> Result<UnitFile, String> {
        let properties =
            output("systemctl", &["show", "--property=LoadState,UnitFileState", name])?;
        let has = |property| properties.lines().any(|line| line == property);
        Ok(if has("LoadState=not-found") {
            UnitFile::Missing
        } else if has("LoadState=masked") {
            UnitFile::Masked
        } else if has("UnitFileState=enabled") {
            UnitFile::Enabled
        } else {
            UnitFile::Disabled
        })
    }

    fn resolve(&self, name: &str) -> Vec<IpAddr> {
        (name, 0).to_socket_addrs().into_iter().flatten().map(|socket| socket.ip()).collect()
    }

    fn queues(&self) -> Result<String, String> {
        let options = ["--silent", "--timeout", "60"];
        let mut queues = String::new();
        for vhost in output("rabbitmqctl", &[&options[..], &["list_vhosts"]].concat())?.lines() {
            let list = [&options[..], &["list_queues", "-p", vhost, "name", "type"]].concat();
            // RabbitMQ 4 has no mirrored queues, and rejects the column.
            let with_mirrors = output("rabbitmqctl", &[&list[..], &["slave_pids"]].concat());
            queues += &with_mirrors.or_else(|_| output("rabbitmqctl", &list))?;
        }
        Ok(queues)
    }
}

/// The standard output of a program that succeeds.
fn output(program: &str, arguments: &[&str]) -> Result<String, String> {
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
