//! Writing files.

use std::io::{ErrorKind, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;

use nix::unistd::{AccessFlags, access};
use rota_system::atomic_file::AtomicFile;

/// Replaces a file atomically, so that a full disk cannot destroy it. Its owner and mode are kept.
///
/// A device, a pipe or a file in a read-only directory cannot be replaced. It is written in place, which is not atomic.
///
/// # Errors
/// When the file cannot be written.
pub fn replace_atomically(path: &Path, text: &str) -> std::io::Result<()> {
    // Keep a symlink by replacing its target.
    let path = std::fs::canonicalize(path)?;
    let old = std::fs::metadata(&path)?;
    if !old.is_file() {
        return std::fs::write(&path, text);
    }
    let is_read_only = |directory: &Path| access(directory, AccessFlags::W_OK).is_err();
    let file = AtomicFile::new(&path).mode(old.mode()).owner_if_permitted(old.uid(), old.gid());
    match file.in_shared_directory().replace_durably(text.as_bytes()) {
        Err(error)
            if error.kind() == ErrorKind::PermissionDenied
                && path.parent().is_some_and(is_read_only) =>
        {
            std::fs::write(&path, text)
        }
        result => result,
    }
}

/// Writes a file that only its owner can read, restricting an existing one if needed.
///
/// # Errors
/// When the file cannot be written.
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
