//! A systemd drop-in under `/run` that exists while the cluster runs a unit.
//!
//! * `Restart=no` leaves recovery to the cluster.
//! * `Before=` makes systemd stop the unit after the daemon at shutdown, so that the daemon can stop resources in
//!   constraint order (systemd.unit(5)). The ordering goes through a target: stop jobs precede start jobs, so a direct
//!   dependency would delay the restart of a crashed daemon.

use std::path::Path;

const NAME: &str = "50-rota.conf";

const ORDER: &str = "# The cluster runs this unit.\n[Unit]\nBefore=rota-units.target\n";

/// The drop-in section that disables systemd's own restarts. It is valid only for services (systemd.service(5)).
const NO_RESTART: &str = "[Service]\nRestart=no\n";

/// Creates or removes the drop-in. Returns whether systemd needs a reload.
pub(crate) fn set_installed(units: &Path, unit: &str, is_managed: bool) -> std::io::Result<bool> {
    let dir = units.join(format!("{unit}.d"));
    let path = dir.join(NAME);
    if is_managed == path.exists() || !units.is_dir() {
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
