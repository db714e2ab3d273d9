//! The directories that hosts share with the machine, even below those that each host has for itself.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::process::{bin_dir, build_dir};

/// Sharing one of these would let a host change the machine's installation.
const SYSTEM_DIRECTORIES: [&str; 7] = [
    "/usr/bin",
    "/usr/sbin",
    "/usr/local",
    "/usr/local/bin",
    "/usr/local/sbin",
    "/var/tmp",
    "/dev/shm",
];

/// The source tree, the builds and the programs under test. A parent comes before its children.
pub(crate) fn shared_directories() -> Result<BTreeSet<PathBuf>> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).map(Path::to_owned);
    let build = build_dir()?;
    let target = build.parent().map(Path::to_owned);
    let releases = std::env::var_os("ROTA_RELEASES").map(PathBuf::from);
    let mut shared = BTreeSet::new();
    for path in [source, target, Some(build), Some(bin_dir()?), releases].into_iter().flatten() {
        if let Ok(real) = path.canonicalize() {
            // A symbolic link on the way may be hidden too.
            shared.extend([real, std::path::absolute(path)?]);
        }
    }
    shared.retain(|path| !is_system_directory(path));
    Ok(shared)
}

fn is_system_directory(path: &Path) -> bool {
    let is_top_level = path.components().count() <= 2;
    is_top_level || SYSTEM_DIRECTORIES.iter().any(|system| path == Path::new(system))
}
