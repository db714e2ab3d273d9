//! Unix sockets for local clients.

use std::fs::{Permissions, remove_file, rename, set_permissions};
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result};
use nix::unistd::{Group, chown};
use tokio::net::UnixListener;

/// Replaces the socket and listens on it. Its owner and `group` may connect.
pub fn listen(path: &Path, group: Option<&Group>) -> Result<UnixListener> {
    // Bind under a temporary name, so that waiting clients never find the socket missing or inaccessible.
    let staged = path.with_extension("temp");
    let listener = bind(&staged, group)?;
    rename(&staged, path).with_context(|| format!("could not create {}", path.display()))?;
    Ok(listener)
}

fn bind(path: &Path, group: Option<&Group>) -> Result<UnixListener> {
    match remove_file(path) {
        Ok(()) => {}
        Err(error) if error.kind() == ErrorKind::NotFound => {}
        Err(error) => return Err(error).context(format!("could not remove {}", path.display())),
    }
    let listener = UnixListener::bind(path)
        .with_context(|| format!("could not listen on {}", path.display()))?;
    if let Some(group) = group {
        // If changing the group fails, only root and the daemon's user can connect.
        let _ = chown(path, None, Some(group.gid));
    }
    set_permissions(path, Permissions::from_mode(0o660))
        .with_context(|| format!("could not set the permissions of {}", path.display()))?;
    Ok(listener)
}
