//! The daemon's log on hosts whose init system keeps none.

use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use rota_edit::error::Error;
use rota_settings::ConfigDir;

/// Where the daemon of this host logs.
pub fn log_path(config_dir: &ConfigDir) -> PathBuf {
    super::system_or_local_path(config_dir, "/var/log/rota/rotad.log", "rotad.log")
}

/// Opens the log for appending, because the supervisor truncates it when it grows too long.
///
/// # Errors
/// When the log file cannot be opened.
pub fn open_log(config_dir: &ConfigDir) -> Result<std::fs::File, Error> {
    let path = log_path(config_dir);
    let file_error = |error: std::io::Error| Error::File(format!("{}: {error}", path.display()));
    if let Some(parent) = path.parent() {
        std::fs::create_dir_all(parent).map_err(file_error)?;
    }
    // Use mode 0600, because the log contains arbitrary agent output.
    let mut options = std::fs::OpenOptions::new();
    options.create(true).append(true).mode(0o600).open(&path).map_err(file_error)
}
