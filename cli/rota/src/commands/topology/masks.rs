//! Finds the units that `rota topology install` must mask or unmask on this host.

use std::path::Path;

use rota_edit::error::Error;
use rota_topology::check::HostInspector as _;
use rota_topology::{MaskChange, maskable_units};

use super::SpecFile;
use super::check::LocalSystem;

/// Exists while systemd is the init system; see sd_booted(3).
const SYSTEMD_MARKER: &str = "/run/systemd/system";

/// The needed changes, each as a verb of `systemctl` and a unit.
///
/// # Errors
/// When a running systemd does not answer, except in a dry run.
pub(super) fn pending_changes(
    spec: &SpecFile<'_>,
    host: &str,
    is_dry_run: bool,
) -> Result<Vec<(&'static str, String)>, Error> {
    let units = maskable_units(spec.topology, &spec.text, host)
        .map_err(|error| spec.located_error(&error))?;
    let mut changes = Vec::new();
    for unit in units {
        match LocalSystem.unit(&unit.name).map(|state| unit.mask_change(state)) {
            Ok(None) => {}
            Ok(Some(MaskChange::Mask)) => changes.push(("mask", unit.name)),
            Ok(Some(MaskChange::Unmask)) => changes.push(("unmask", unit.name)),
            Err(error) if is_dry_run || !Path::new(SYSTEMD_MARKER).exists() => {
                eprintln!("warning: could not query systemd for the units to mask: {error}");
                break;
            }
            Err(error) => {
                return Err(Error::File(format!(
                    "nothing was installed, because the query of the unit {} failed: {error}",
                    unit.name
                )));
            }
        }
    }
    Ok(changes)
}
