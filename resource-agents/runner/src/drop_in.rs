//! A systemd drop-in under `/run` that exists while the cluster runs a unit.
//!
//! * `Restart=no` leaves recovery to the cluster.
//! * `Before=` makes systemd stop the unit after the daemon at shutdown, so that the daemon can stop resources in
//!   constraint order (systemd.unit(5)). The ordering goes through a target: stop jobs precede start jobs, so a direct
//!   dependency would delay the restart of a crashed daemon.

use std::path::Path;

/// The last drop-in by name wins, and `systemctl edit` writes `override.conf`.
const NAME: &str = "zz-rota.conf";

/// The name up to release 0.2.0, which remains after an upgrade without a reboot.
const OLD_NAME: &str = "50-rota.conf";

const ORDER: &str = "# The cluster runs this unit.\n[Unit]\nBefore=rota-units.target\n";

/// Valid only for service units (systemd.service(5)).
const NO_RESTART: &str = "[Service]\nRestart=no\nRestartForceExitStatus=\n";

/// Whether the cluster has run the unit and has not yet stopped it successfully.
pub(crate) fn is_installed(units: &Path, unit: &str) -> bool {
    units.join(format!("{unit}.d")).join(NAME).exists()
}

/// Creates or removes the drop-in. Returns whether systemd needs a reload.
pub(crate) fn set_installed(units: &Path, unit: &str, is_managed: bool) -> std::io::Result<bool> {
    let dir = units.join(format!("{unit}.d"));
    let path = dir.join(NAME);
    let was_renamed = std::fs::rename(dir.join(OLD_NAME), &path).is_ok();
    if (is_managed == path.exists() && !was_renamed) || !units.is_dir() {
        return Ok(false);
    }
    if is_managed {
        std::fs::create_dir_all(&dir)?;
        let is_service = unit.ends_with(".service");
        std::fs::write(path, [ORDER, if is_service { NO_RESTART } else { "" }].concat())?;
    } else {
        std::fs::remove_file(path)?;
        // Ignore errors: the directory stays if it holds other drop-ins.
        let _ = std::fs::remove_dir(dir);
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drop_in_exists_while_the_cluster_runs_the_unit() {
        let units = tempfile::tempdir().unwrap();
        let dir = units.path().join("web.service.d");
        for (is_managed, must_reload) in
            [(true, true), (true, false), (false, true), (false, false)]
        {
            assert_eq!(
                set_installed(units.path(), "web.service", is_managed).unwrap(),
                must_reload
            );
            assert_eq!(dir.exists(), is_managed);
        }
    }

    #[test]
    fn no_drop_in_is_created_without_systemd() {
        let nowhere = Path::new("/nonexistent/units");
        assert!(!set_installed(nowhere, "web.service", true).unwrap());
    }
}
