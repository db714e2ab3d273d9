//! Restricts the permissions of files with secrets. The Raft log, the `memory` file and the journal contain
//! configuration data, including fence device passwords. The keys allow impersonating a node.

use std::fs::{self, DirBuilder, DirEntry, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rota_cib::secret::is_secret;

use crate::drop_in::DropIn;
use crate::files::{ConfigDir, Error, LAST_SETTINGS};
use crate::settings::Settings;

/// Each secret file, its forbidden permission bits, and its content. Some files allow group access,
/// which may be deliberate for a web server or `haclient`.
const SECRET_FILES: [(&str, u32, Secret); 8] = [
    ("ca.key", 0o077, Secret::ClusterKey),
    ("node.key", 0o077, Secret::ClusterKey),
    ("link.key", 0o077, Secret::ClusterKey),
    ("keys.ring", 0o077, Secret::ClusterKey),
    ("store.key", 0o077, Secret::StoreKey),
    ("web.key", 0o007, Secret::WebKey),
    (SETTINGS, 0o007, Secret::AgentPasswords),
    (LAST_SETTINGS, 0o007, Secret::AgentPasswords),
];
const SETTINGS: &str = "rotad.toml";

/// What a file reveals to a user who can read it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Secret {
    ClusterKey,
    StoreKey,
    WebKey,
    AgentPasswords,
}

impl Secret {
    fn exposure_advice(self) -> &'static str {
        match self {
            Self::ClusterKey => "run 'rota cluster keys rotate' to invalidate any copy",
            Self::StoreKey => "that key decrypts the fence device passwords in the Raft log",
            Self::WebKey => "delete web.key and web.pem; the next start creates new ones",
            Self::AgentPasswords => "change the passwords in [agent_env]",
        }
    }
}

/// Restricts the permissions of the secret files, which a restored backup may have widened. Returns a warning for each
/// file that was exposed.
///
/// # Errors
/// If the permissions cannot be changed.
pub fn restrict_secret_files(
    directory: &ConfigDir,
    settings: &Settings,
) -> Result<Vec<String>, Error> {
    let is_harmless = !settings.agent_env.keys().any(|name| is_secret(name));
    let mut warnings = Vec::new();
    let has_secret = |path: &PathBuf| {
        DropIn::read(path).is_ok_and(|file| file.agent_env.keys().any(|name| is_secret(name)))
    };
    let drop_ins = directory.drop_ins().into_iter().flatten().filter(has_secret);
    let mut files = SECRET_FILES
        .map(|(name, forbidden_bits, secret)| (directory.path().join(name), forbidden_bits, secret))
        .to_vec();
    // A password in a drop-in is no reason to restrict rotad.toml.
    let base = directory.base_settings().unwrap_or_else(|_| settings.clone());
    if !base.agent_env.keys().any(|name| is_secret(name)) {
        files.retain(|(path, ..)| *path != directory.settings_path());
    }
    for (path, forbidden_bits, secret) in
        files.into_iter().chain(drop_ins.map(|path| (path, 0o007, Secret::AgentPasswords)))
    {
        let Ok(metadata) = path.metadata() else { continue };
        let mode = metadata.permissions().mode();
        if mode & forbidden_bits == 0 || (is_harmless && secret == Secret::AgentPasswords) {
            continue;
        }
        fs::set_permissions(&path, Permissions::from_mode(mode & 0o777 & !forbidden_bits))
            .map_err(|source| Error::File {
                operation: "restricting the permissions of",
                path: path.clone(),
                source,
            })?;
        let advice = secret.exposure_advice();
        warnings.push(format!("other users on this host could read {}: {advice}", path.display()));
    }
    Ok(warnings)
}

/// Creates the state directory if needed, and restricts it and its files to the owner.
///
/// # Errors
/// On an I/O error.
pub fn prepare_state_dir(dir: &Path) -> Result<(), Error> {
    create_private_dir(dir, 0o700)
}

/// Like [`prepare_state_dir`], but lets other users traverse the directory to reach the CLI socket, which has its own
/// permissions.
///
/// # Errors
/// On an I/O error.
pub fn prepare_run_dir(dir: &Path) -> Result<(), Error> {
    create_private_dir(dir, 0o711)
}

fn create_private_dir(dir: &Path, mode: u32) -> Result<(), Error> {
    let attempt = || -> io::Result<()> {
        DirBuilder::new().recursive(true).mode(mode).create(dir)?;
        fs::set_permissions(dir, Permissions::from_mode(mode))?;
        restrict_tree(dir)
    };
    attempt().map_err(|source| Error::File {
        operation: "restricting the permissions of",
        path: dir.to_owned(),
        source,
    })
}

/// Removes group and other permissions from all files under a directory.
fn restrict_tree(dir: &Path) -> io::Result<()> {
    for item in fs::read_dir(dir)? {
        match restrict_entry(&item?) {
            // Agents started by an earlier daemon may remove files concurrently.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            result => result?,
        }
    }
    Ok(())
}

fn restrict_entry(item: &DirEntry) -> io::Result<()> {
    let metadata = item.metadata()?;
    let mode = metadata.permissions().mode();
    if metadata.is_dir() {
        return restrict_tree(&item.path());
    }
    if metadata.is_file() && mode & 0o077 != 0 {
        return fs::set_permissions(item.path(), Permissions::from_mode(mode & 0o700));
    }
    Ok(())
}
