//! Checks a host for problems that would break its services. All host access goes through [`HostInspector`].

mod network;
mod openstack;
mod services;
mod volumes;

use std::net::IpAddr;

use rota_types::oslo_config::Config;

use crate::error::SpecError;
use crate::files::{self, GeneratedFile};
use crate::host_units::{HostUnit, MaskChange, UnitUse, host_units};
use crate::placement::{Placement, ServiceTier, Topology};
use crate::site::{Host, Site};
use crate::spec::{DatabaseKind, Role, SstMethod};

/// Read access to the host that is being checked. Errors are messages for the operator.
pub trait HostInspector {
    /// A file's text; `None` if it does not exist.
    fn read(&self, path: &str) -> Result<Option<String>, String>;

    /// The paths of a directory's entries, sorted; empty if it does not exist.
    fn list(&self, directory: &str) -> Vec<String>;

    /// Resolves the symbolic links in `path`.
    fn real_path(&self, path: &str) -> String;

    /// Whether a program is installed.
    fn has_program(&self, name: &str) -> bool;

    /// The state of a systemd unit's file.
    fn unit(&self, name: &str) -> Result<UnitFileState, String>;

    /// Whether a systemd unit is running or starting.
    fn is_unit_active(&self, _name: &str) -> bool {
        false
    }

    /// The addresses that a host name resolves to.
    fn resolve(&self, name: &str) -> Vec<IpAddr>;

    /// RabbitMQ's queues, as lines of name, type and mirror processes separated by tabs. Called only
    /// while the local broker listens.
    fn queues(&self) -> Result<String, String>;
}

/// The state of a systemd unit's file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnitFileState {
    /// The unit is not installed.
    Missing,
    /// The unit is masked, so it cannot be started.
    Masked,
    /// The unit starts at boot.
    Enabled,
    /// The unit starts only on request.
    Disabled,
}

/// The problems of the host `name`, each with its remedy; `None` if the spec has no such host.
///
/// # Errors
/// Returns the first error in the spec.
pub fn find_problems(
    topology: Topology,
    spec: &str,
    name: &str,
    system: &dyn HostInspector,
) -> Result<Option<Vec<String>>, SpecError> {
    let site = Site::parse(spec)?;
    let placement = Placement::new(topology, &site)?;
    let mut files = files::generate_all(&placement)?;
    let Some(host) = site.hosts.iter().find(|host| host.name == name) else { return Ok(None) };
    files.retain(|file| file.host == name);
    let mut check =
        HostCheck { placement: &placement, host, files: &files, system, problems: Vec::new() };
    check.check_generated_files();
    check.check_units();
    check.check_prerequisites();
    network::check_network(&mut check);
    openstack::check_openstack(&mut check);
    services::check_services(&mut check);
    volumes::check_volume_backends(&mut check);
    Ok(Some(check.problems))
}

struct HostCheck<'a> {
    placement: &'a Placement<'a>,
    host: &'a Host,
    files: &'a [GeneratedFile],
    system: &'a dyn HostInspector,
    problems: Vec<String>,
}

impl HostCheck<'_> {
    fn runs(&self, tier: ServiceTier) -> bool {
        self.placement.host_runs(self.host, tier)
    }

    fn report(&mut self, problem: String) {
        if !self.problems.contains(&problem) {
            self.problems.push(problem);
        }
    }

    /// Reads a file, or returns an empty string if it is missing or unreadable. Read errors are reported.
    fn read(&mut self, path: &str) -> String {
        self.system.read(path).map(Option::unwrap_or_default).unwrap_or_else(|error| {
            self.report(format!("could not read {path}: {error}"));
            String::new()
        })
    }

    /// Reads an OpenStack program's configuration. `files` take precedence over the files in `directories`.
    fn read_config(&mut self, directories: &[&str], files: &[&str]) -> Config {
        let mut paths: Vec<String> =
            directories.iter().flat_map(|directory| self.system.list(directory)).collect();
        paths.retain(|path| path.ends_with(".conf"));
        let paths = paths.iter().map(String::as_str).chain(files.iter().copied());
        let texts: Vec<String> = paths.map(|path| self.read(path)).collect();
        Config::parse(texts.iter().map(String::as_str))
    }

    fn check_generated_files(&mut self) {
        for GeneratedFile { path, text, .. } in self.files {
            let problem = match self.system.read(path) {
                Ok(Some(found)) if found == *text => continue,
                Ok(Some(_)) => format!("{path} differs from the spec. Run 'rota topology install'"),
                Ok(None) => format!("{path} is missing. Run 'rota topology install'"),
                Err(error) => format!("could not read {path}: {error}"),
            };
            self.report(problem);
        }
    }

    fn check_units(&mut self) {
        for unit in host_units(self.placement, self.host) {
            match self.system.unit(&unit.name) {
                Ok(state) => {
                    unit_file_problem(&unit, state).into_iter().for_each(|it| self.report(it))
                }
                Err(error) => self.report(format!("could not query systemd: {error}")),
            }
            // A mask does not stop the unit. Its stop command could reach the agent's instance, hence the standby.
            if unit.usage != UnitUse::Resource && self.system.is_unit_active(&unit.name) {
                self.report(format!(
                    "the unit {0} is running, although the spec does not use it on this host. Put the host in \
                     standby if it is a cluster node, and run 'systemctl stop {0}'",
                    unit.name
                ));
            }
        }
    }

    fn check_prerequisites(&mut self) {
        let site = self.placement.site;
        let is_galera =
            self.runs(ServiceTier::Database) && site.database.kind == DatabaseKind::Galera;
        let backup = is_galera && site.settings.sst == Some(SstMethod::Mariabackup);
        let is_node = ServiceTier::ALL.into_iter().any(|tier| self.runs(tier))
            || self.host.role == Role::Compute && site.settings.has_remotes;
        for (is_needed, names, purpose) in [
            (is_node, &["nft"][..], "draining and closing connections"),
            (is_node, &["ss"], "draining and closing connections"),
            (backup, &["mariadb-backup", "mariabackup"], "Galera's state transfer"),
            (backup, &["socat"], "Galera's state transfer"),
            (is_galera && !backup, &["rsync"], "Galera's state transfer"),
        ] {
            if is_needed && !names.iter().any(|name| self.system.has_program(name)) {
                self.report(format!("{purpose} needs {}, which is not installed", names[0]));
            }
        }
        if !self.runs(ServiceTier::Balancer) {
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

fn unit_file_problem(unit: &HostUnit, state: UnitFileState) -> Option<String> {
    let name = &unit.name;
    Some(match (state, unit.mask_change(state)) {
        (_, Some(MaskChange::Mask)) => format!(
            "the unit {name} is not masked, so another unit can start it outside the cluster. Run 'rota topology \
             install'"
        ),
        (UnitFileState::Missing, _) if unit.usage != UnitUse::Elsewhere => format!(
            "the unit {name} is missing. Install its package, or correct [units] in the spec"
        ),
        (UnitFileState::Enabled, _) => format!(
            "the unit {name} starts at boot, outside the cluster. Run 'systemctl disable {name}'"
        ),
        (UnitFileState::Masked, _) if unit.usage == UnitUse::Resource => {
            format!("the unit {name} is masked. Run 'systemctl unmask {name}'")
        }
        (UnitFileState::Missing | UnitFileState::Masked | UnitFileState::Disabled, _) => {
            return None;
        }
    })
}
