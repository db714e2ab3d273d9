//! State in the run directory, which survives a restart of the daemon but not a reboot.

use std::path::Path;
use std::{fs, io};

use anyhow::{Context, Result};
use rota_settings::markers::SHUTDOWN_MARKER;

use crate::files;

/// Records a graceful shutdown.
pub fn record_shutdown(run_dir: &Path) {
    if let Err(error) = files::replace(&run_dir.join(SHUTDOWN_MARKER), b"") {
        tracing::warn!(
            "could not write the file that marks this shutdown of rotad as graceful: {error:#}"
        );
    }
}

/// Removes the graceful shutdown marker, because resources may run on this host again.
pub fn clear_shutdown(run_dir: &Path) {
    // Ignore errors: the shutdown marker usually does not exist.
    let _ = fs::remove_file(run_dir.join(SHUTDOWN_MARKER));
}

/// The executor state that an earlier daemon saved during this boot.
pub fn load_executor(run_dir: &Path) -> Result<Option<Vec<u8>>> {
    let path = run_dir.join("memory");
    match fs::read(&path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).context(format!("could not read {}", path.display())),
    }
}

/// Saves the executor state for the next daemon of this boot.
pub fn save_executor(run_dir: &Path, state: &[u8]) {
    let path = run_dir.join("memory");
    if let Err(error) = files::replace(&path, state) {
        // Delete the old file: missing state causes probes, whereas stale state would be trusted.
        let _ = fs::remove_file(&path);
        tracing::error!(
            "could not save the executor state (the resource operations in progress): {error:#}"
        );
    }
}
