//! Writes the daemons' private state files.

use std::path::Path;

use anyhow::{Context, Result};
use rota_system::atomic_file::AtomicFile;

/// Replaces a file atomically, with mode 0600.
pub fn replace(path: &Path, content: &[u8]) -> Result<()> {
    let written = AtomicFile::new(path).mode(0o600).replace(content);
    written.with_context(|| format!("could not write {}", path.display()))
}

/// Like [`replace`], and also atomic across a power cut.
pub fn replace_durably(path: &Path, content: &[u8]) -> Result<()> {
    let written = AtomicFile::new(path).mode(0o600).replace_durably(content);
    written.with_context(|| format!("could not write {}", path.display()))
}
