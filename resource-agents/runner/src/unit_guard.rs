//! Keeps a boot, a dependency or `systemctl start` from starting a unit that belongs to the cluster.
//!
//! A persistent drop-in makes the unit's start conditional on a directory under `/run` that is not empty. Each file
//! there is a *permit*, with its own owner, so that no two of them race. A condition is checked only when a unit starts,
//! so the guard never affects a running one.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use rota_instance::management::{HostService, UnitGuards};
use rota_system::atomic_file::AtomicFile;

use crate::drop_in;
use crate::systemd::{full_unit_name, is_valid_unit_name};

/// The package scripts delete the files with this name.
const DROP_IN: &str = "zz-rota-guard.conf";

/// Why a unit may start. Any other file in its directory is an administrator's override.
#[derive(Clone, Copy)]
pub(crate) enum Permit {
    /// The cluster is starting it.
    Starting,
    /// It runs for the cluster, so a package upgrade may restart it.
    Running,
    /// Its resource is unmanaged.
    Unmanaged,
}

/// The guards that one daemon keeps on this host.
#[derive(Clone, Debug)]
pub struct GuardStore {
    root: PathBuf,
    /// The first line of this daemon's drop-ins. A test cluster on the same host must not remove them.
    signature: String,
}

impl GuardStore {
    /// The guards of the daemon with this run directory, in the file system below `root`.
    pub fn new(root: &Path, run_dir: &Path) -> Self {
        Self {
            root: root.to_owned(),
            signature: format!("# Written by the Rota daemon of {run_dir:?}.\n"),
        }
    }

    /// Installs, lifts and removes guards. Returns whether systemd needs a reload, and the first error.
    pub(crate) fn apply(&self, guards: &UnitGuards) -> (bool, io::Result<()>) {
        let mut wanted: BTreeMap<String, bool> = BTreeMap::new();
        for (name, is_lifted) in &guards.units {
            *wanted.entry(full_unit_name(name)).or_default() |= is_lifted;
        }
        wanted.retain(|unit, _| is_valid_unit_name(unit));
        let obsolete = self.guarded_units().into_iter().filter(|unit| !wanted.contains_key(unit));
        let mut results: Vec<io::Result<bool>> =
            obsolete.map(|it| self.remove(&it).map(|()| true)).collect();
        results.extend(wanted.iter().map(|(unit, is_lifted)| self.install(unit, *is_lifted)));
        let has_changed = results.iter().any(|it| matches!(it, Ok(true)));
        (has_changed, results.into_iter().try_for_each(|it| it.map(drop)))
    }

    /// Removes all guards, and returns their units. systemd then needs a reload.
    ///
    /// # Errors
    /// If a drop-in cannot be deleted.
    pub fn remove_all(&self) -> io::Result<Vec<String>> {
        let units = self.guarded_units();
        units.iter().try_for_each(|unit| self.remove(unit))?;
        Ok(units)
    }

    /// The installed units that could start a second copy of what one of Rota's own agents runs.
    pub(crate) fn unmasked_units(&self, guards: &UnitGuards) -> Vec<&'static str> {
        const DIRECTORIES: [&str; 4] = [
            "etc/systemd/system",
            "run/systemd/system",
            "usr/lib/systemd/system",
            "lib/systemd/system",
        ];
        let is_startable = |unit: &&str| {
            let mut files = DIRECTORIES.iter().map(|dir| self.root.join(dir).join(unit));
            // The first file wins, and a mask is empty or a link to /dev/null (systemd.unit(5)).
            files
                .find_map(|file| fs::metadata(file).ok())
                .is_some_and(|it| it.is_file() && it.len() > 0)
                && guards.units.keys().all(|name| full_unit_name(name) != *unit)
        };
        let units = guards.own_agents.iter().flat_map(|agent| HostService::packaged_units(agent));
        units.filter(is_startable).collect()
    }

    /// Grants or withdraws a permit. It needs no reload, and no guard.
    pub(crate) fn set_permit(
        &self,
        unit: &str,
        permit: Permit,
        is_granted: bool,
    ) -> io::Result<()> {
        let directory = self.permits(unit);
        let path = directory.join(match permit {
            Permit::Starting => "starting",
            Permit::Running => "running",
            Permit::Unmanaged => "unmanaged",
        });
        match (is_granted, path.exists()) {
            (true, false) => fs::create_dir_all(directory).and_then(|()| fs::write(path, "")),
            (false, true) => ignore_missing(fs::remove_file(path)),
            _ => Ok(()),
        }
    }

    fn install(&self, unit: &str, is_lifted: bool) -> io::Result<bool> {
        self.set_permit(unit, Permit::Unmanaged, is_lifted)?;
        let (path, permits) = (self.drop_in(unit), permits_of(unit));
        let content = format!(
            "{}# Only the cluster starts this unit, unless its resource is unmanaged. To start it regardless until the\n\
             # next boot, make sure that it runs on no other host, and run: install -D /dev/null /{permits}/override\n\
             [Unit]\nConditionDirectoryNotEmpty=/{permits}\n",
            self.signature
        );
        if fs::read_to_string(&path).is_ok_and(|found| found == content) {
            return Ok(false);
        }
        // An earlier release may have started the unit.
        if drop_in::is_installed(&self.root.join("run/systemd/system"), unit) {
            self.set_permit(unit, Permit::Running, true)?;
        }
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        AtomicFile::new(&path).mode(0o644).replace_durably(content.as_bytes()).map(|()| true)
    }

    fn remove(&self, unit: &str) -> io::Result<()> {
        let path = self.drop_in(unit);
        ignore_missing(fs::remove_file(&path))?;
        // The directory stays if it holds other drop-ins.
        let _ = path.parent().map(fs::remove_dir);
        self.set_permit(unit, Permit::Unmanaged, false)
    }

    fn guarded_units(&self) -> Vec<String> {
        let entries =
            fs::read_dir(self.root.join("etc/systemd/system")).into_iter().flatten().flatten();
        let units =
            entries.filter_map(|it| Some(it.file_name().to_str()?.strip_suffix(".d")?.to_owned()));
        let is_own = |unit: &String| {
            fs::read_to_string(self.drop_in(unit)).is_ok_and(|it| it.starts_with(&self.signature))
        };
        units.filter(is_own).collect()
    }

    fn drop_in(&self, unit: &str) -> PathBuf {
        self.root.join(format!("etc/systemd/system/{unit}.d/{DROP_IN}"))
    }

    fn permits(&self, unit: &str) -> PathBuf {
        self.root.join(permits_of(unit))
    }
}

/// `systemctl status` shows this path with the unmet condition, so its name gives the reason.
fn permits_of(unit: &str) -> String {
    format!("run/started-only-by-the-rota-cluster/{unit}")
}

fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn guards(units: &[(&str, bool)]) -> UnitGuards {
        UnitGuards {
            units: units.iter().map(|(unit, it)| ((*unit).into(), *it)).collect(),
            ..Default::default()
        }
    }

    fn may_start(store: &GuardStore, unit: &str) -> bool {
        !store.drop_in(unit).exists()
            || fs::read_dir(store.permits(unit)).is_ok_and(|mut it| it.next().is_some())
    }

    #[test]
    fn a_guard_is_installed_lifted_and_removed() {
        let root = tempfile::tempdir().unwrap();
        let store = GuardStore::new(root.path(), Path::new("/run/rota"));
        for (units, must_reload, is_startable) in [
            (&[("web", false)][..], true, false),
            (&[("web", false)], false, false),
            (&[("web", true)], false, true),
            (&[("web", false), ("web.service", true)], false, true),
            (&[("web", false), ("../escape", false), ("template@", false)], false, false),
            (&[], true, true),
        ] {
            let (has_changed, result) = store.apply(&guards(units));
            result.unwrap();
            assert_eq!(
                (has_changed, may_start(&store, "web.service")),
                (must_reload, is_startable),
                "{units:?}"
            );
        }
        assert_eq!(fs::read_dir(root.path().join("etc/systemd/system")).unwrap().count(), 0);
    }

    #[test]
    fn a_unit_that_the_cluster_already_runs_may_restart() {
        let root = tempfile::tempdir().unwrap();
        let (store, units) = (
            GuardStore::new(root.path(), Path::new("/run/rota")),
            root.path().join("run/systemd/system"),
        );
        fs::create_dir_all(&units).unwrap();
        drop_in::set_installed(&units, "web.service", true).unwrap();
        store.apply(&guards(&[("web", false), ("db", false)])).1.unwrap();
        assert!(may_start(&store, "web.service") && !may_start(&store, "db.service"));
    }

    #[test]
    fn a_daemon_removes_only_its_own_guards() {
        let root = tempfile::tempdir().unwrap();
        let [real, sandbox] =
            ["/run/rota", "/tmp/sandbox"].map(|it| GuardStore::new(root.path(), Path::new(it)));
        real.apply(&guards(&[("web", false)])).1.unwrap();
        assert!(!sandbox.apply(&guards(&[])).0 && sandbox.remove_all().unwrap().is_empty());
        assert_eq!(real.remove_all().unwrap(), ["web.service"]);
    }

    #[test]
    fn the_packaged_unit_of_an_own_agent_is_reported_until_it_is_masked() {
        let root = tempfile::tempdir().unwrap();
        let store = GuardStore::new(root.path(), Path::new("/run/rota"));
        let [vendor, admin] =
            ["lib/systemd/system", "etc/systemd/system"].map(|it| root.path().join(it));
        [&vendor, &admin].map(fs::create_dir_all).into_iter().for_each(Result::unwrap);
        let guards = UnitGuards {
            own_agents: ["galera".into(), "rabbitmq".into()].into(),
            ..Default::default()
        };
        fs::write(vendor.join("mariadb.service"), "[Service]\n").unwrap();
        assert_eq!(store.unmasked_units(&guards), ["mariadb.service"]);
        std::os::unix::fs::symlink("/dev/null", admin.join("mariadb.service")).unwrap();
        assert!(store.unmasked_units(&guards).is_empty());
    }
}
