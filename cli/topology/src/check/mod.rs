//! Finds what would fail on a host. The caller supplies the facts, through [`System`].

mod network;
mod openstack;

use std::net::IpAddr;

use crate::files::{self, File};
use crate::mistake::Mistake;
use crate::places::{Job, Places, Topology};
use crate::site::{Host, Site};
use crate::spec::{Agents, Kind, Sst};

/// The host that is checked. Errors are messages for the operator.
pub trait System {
    /// A file's text; `None` if it does not exist.
    fn read(&self, path: &str) -> Result<Option<String>, String>;

    /// The paths of a directory's entries, sorted; empty if it does not exist.
    fn list(&self, directory: &str) -> Vec<String>;

    /// A path without symbolic links.
    fn real_path(&self, path: &str) -> String;

    /// Whether a program is installed.
    fn has_program(&self, name: &str) -> bool;

    /// The state of a systemd unit's file.
    fn unit(&self, name: &str) -> Result<UnitFile, String>;

    /// The addresses that a host name resolves to.
    fn resolve(&self, name: &str) -> Vec<IpAddr>;

    /// RabbitMQ's queues, as lines of name, type and mirror processes separated by tabs. Called only
    /// while the local broker listens.
    fn queues(&self) -> Result<String, String>;
}

/// The state of a systemd unit's file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnitFile {
    /// It is not installed.
    Missing,
    /// It cannot be started.
    Masked,
    /// It starts at boot.
    Enabled,
    /// It starts only on request.
    Disabled,
}

/// The problems of the host `name`, each with its remedy; `None` if the spec has no such host.
///
/// # Errors
/// With the first mistake in the spec.
pub fn problems(
    topology: Topology,
    spec: &str,
    name: &str,
    system: &dyn System,
) -> Result<Option<Vec<String>>, Mistake> {
    let site = Site::read(spec)?;
    let places = Places::new(topology, &site)?;
    let mut files = files::all(&places)?;
    let Some(host) = site.hosts.iter().find(|host| host.name == name) else { return Ok(None) };
    files.retain(|file| file.host == name);
    let mut check = Check { places: &places, host, files: &files, system, problems: Vec::new() };
    check.generated_files();
    check.units();
    check.prerequisites();
    network::check(&mut check);
    openstack::check(&mut check);
    Ok(Some(check.problems))
}

struct Check<'a> {
    places: &'a Places<'a>,
    host: &'a Host,
    files: &'a [File],
    system: &'a dyn System,
    problems: Vec<String>,
}

impl Check<'_> {
    fn does(&self, job: Job) -> bool {
        self.places.does(self.host, job)
    }

    fn report(&mut self, problem: String) {
        if !self.problems.contains(&problem) {
            self.problems.push(problem);
        }
    }

    /// A file's text, or an empty one. An unreadable file is reported.
    fn read(&mut self, path: &str) -> String {
        self.system.read(path).map(Option::unwrap_or_default).unwrap_or_else(|error| {
            self.report(format!("could not read {path}: {error}"));
            String::new()
        })
    }

    fn generated_files(&mut self) {
        for File { path, text, .. } in self.files {
            let problem = match self.system.read(path) {
                Ok(Some(found)) if found == *text => continue,
                Ok(Some(_)) => format!("{path} differs from the spec. Run 'rota topology install'"),
                Ok(None) => format!("{path} is missing. Run 'rota topology install'"),
                Err(error) => format!("could not read {path}: {error}"),
            };
            self.report(problem);
        }
    }

    fn units(&mut self) {
        let site = self.places.site;
        let is_own = site.agents == Agents::Rota;
        let is_mariadb_unit = matches!(site.database.kind, Kind::Shared | Kind::Drbd);
        // Each unit with its job, and whether the cluster starts it through systemd.
        let infrastructure = [
            (site.unit("haproxy"), Job::Balancer, !is_own),
            (site.unit("mariadb"), Job::Database, is_mariadb_unit),
            (site.unit("rabbitmq-server"), Job::Queue, !is_own),
        ];
        let services = site.units.iter().chain([&site.cache]).map(|unit| {
            (unit.systemd.as_str(), unit.job, !(is_own && unit.name == "cinder-volume"))
        });
        for (unit, job, is_used) in infrastructure.into_iter().chain(services) {
            if !self.does(job) {
                continue;
            }
            let problem = match self.system.unit(unit) {
                Ok(UnitFile::Missing) => format!(
                    "the unit {unit} is missing. Install its package, or correct [units] in the spec"
                ),
                Ok(UnitFile::Enabled) => format!(
                    "the unit {unit} starts at boot, outside the cluster. Run 'systemctl disable {unit}'"
                ),
                Ok(UnitFile::Masked) if is_used => {
                    format!("the unit {unit} is masked. Run 'systemctl unmask {unit}'")
                }
                Ok(UnitFile::Masked | UnitFile::Disabled) => continue,
                Err(error) => format!("could not query systemd: {error}"),
            };
            self.report(problem);
        }
    }

    fn prerequisites(&mut self) {
        let site = self.places.site;
        let is_galera = self.does(Job::Database) && site.database.kind == Kind::Galera;
        let backup = is_galera && site.settings.sst == Sst::Mariabackup;
        for (is_needed, names, purpose) in [
            (self.does(Job::Api) || self.does(Job::Balancer), &["nft"][..], "draining"),
            (backup, &["mariadb-backup", "mariabackup"], "Galera's state transfer"),
            (backup, &["socat"], "Galera's state transfer"),
            (is_galera && !backup, &["rsync"], "Galera's state transfer"),
        ] {
            if is_needed && !names.iter().any(|name| self.system.has_program(name)) {
                self.report(format!("{purpose} needs {}, which is not installed", names[0]));
            }
        }
        if !self.does(Job::Balancer) {
            return;
        }
        for path in site.settings.certificates.values() {
            // HAProxy also accepts a directory of certificates.
            if self.system.list(path).is_empty() && !self.read(path).contains("BEGIN CERTIFICATE") {
                self.report(format!(
                    "{path} is missing or has no certificate, so HAProxy cannot start"
                ));
            }
        }
    }
}
