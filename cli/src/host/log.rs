//! The daemon's log on hosts whose init system keeps none.

use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use rota_settings::Directory;

use crate::error::Error;

/// Where the daemon of this host logs.
pub fn path(place: &Directory) -> PathBuf {
    super::beside(place, "/var/log/rota/rotad.log", "rotad.log")
}

/// Opens the log for appending, because the supervisor truncates it when it grows too long.
///
/// # Errors
/// When it cannot be opened.
pub fn file(place: &Directory) -> Result<std::fs::File, Error> {
    let path = path(place);
    let explain = |error: std::io::Error| Error::File(format!("{}: {error}", path.display()));
    if let Some(parent) = path.parent() {
        std::fs::create_dir_all(parent).map_err(explain)?;
    }
    // Private, because it contains arbitrary agent output.
    let mut options = std::fs::OpenOptions::new();
    options.create(true).append(true).mode(0o600).open(&path).map_err(explain)
}
