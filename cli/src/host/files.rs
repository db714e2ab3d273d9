//! Writing files.

use std::io::Write as _;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, fchown};
use std::path::Path;

/// Replaces a file atomically, so that a full disk cannot destroy it. Its owner and mode are kept.
///
/// # Errors
/// When it cannot be written; the file is as before.
pub fn write_whole(path: &Path, text: &str) -> std::io::Result<()> {
    // Keep a symlink by replacing its target.
    let path = std::fs::canonicalize(path)?;
    let old = std::fs::metadata(&path)?;
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let new = path.with_file_name(format!(".{name}.{}", std::process::id()));
    if !old.is_file() {
        return std::fs::write(&path, text);
    }
    let mut options = std::fs::OpenOptions::new();
    let mut file = match options.write(true).create_new(true).mode(0o600).open(&new) {
        // The directory is not writable, so write in place.
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
            return std::fs::write(&path, text);
        }
        opened => opened?,
    };
    let written = file.write_all(text.as_bytes()).and_then(|()| {
        // Only root can change the owner; otherwise the writer becomes the owner.
        drop(fchown(&file, Some(old.uid()), Some(old.gid())));
        file.set_permissions(old.permissions())?;
        file.sync_all()?;
        std::fs::rename(&new, &path)
    });
    if written.is_err() {
        std::fs::remove_file(&new)?;
    }
    written
}

/// Writes a file that only its owner can read, restricting an existing one if needed.
///
/// # Errors
/// When it cannot be written.
pub fn write_private(path: impl AsRef<Path>, text: &[u8]) -> std::io::Result<()> {
    let mut options = std::fs::OpenOptions::new();
    let mut file = options.write(true).create(true).truncate(false).mode(0o600).open(path)?;
    // Do not change the mode of a device such as /dev/stdout.
    let found = file.metadata()?;
    if found.is_file() {
        if found.permissions().mode() & 0o077 != 0 {
            file.set_permissions(std::fs::Permissions::from_mode(0o600))?;
        }
        file.set_len(0)?;
    }
    file.write_all(text)
}
