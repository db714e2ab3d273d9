//! Files that hold secrets. The log, the memory and the journal know what the configuration knows,
//! passwords of fence devices among it; whoever has the keys is a node.

use std::fs::{self, DirBuilder, DirEntry, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rota_cib::secret::is_secret;

use crate::drop_in::DropIn;
use crate::files::{Directory, Error, LAST_SETTINGS};
use crate::settings::Settings;

/// Secrets among a host's files, the rights on them that nobody else is to have, and what to do when
/// somebody had them. A group may have been let in on purpose: that of a web server, or `haclient`.
const SECRETS: [(&str, u32, &str); 8] = [
    ("ca.key", 0o077, ROTATE),
    ("node.key", 0o077, ROTATE),
    ("link.key", 0o077, ROTATE),
    ("keys.ring", 0o077, ROTATE),
    ("store.key", 0o077, "that key decrypts the fence device passwords in the Raft log"),
    ("web.key", 0o007, "delete web.key and web.pem; the next start creates new ones"),
    (SETTINGS, 0o007, PASSWORDS),
    (LAST_SETTINGS, 0o007, PASSWORDS),
];
const SETTINGS: &str = "rotad.toml";
const ROTATE: &str = "run 'rota cluster keys rotate' to invalidate any copy";
const PASSWORDS: &str = "change the passwords in [agent_env]";

/// Shuts a host's secrets for everybody else: a backup that was put back may have opened them. Says of each
/// that stood open what to do about it.
///
/// # Errors
/// When the file system refuses.
pub fn secrets(of: &Directory, settings: &Settings) -> Result<Vec<String>, Error> {
    let is_harmless = !settings.agent_env.keys().any(|name| is_secret(name));
    let mut open = Vec::new();
    let has_secret = |path: &PathBuf| {
        DropIn::read(path).is_ok_and(|file| file.agent_env.keys().any(|name| is_secret(name)))
    };
    let drop_ins = of.drop_ins().into_iter().flatten().filter(has_secret);
    let mut own =
        SECRETS.map(|(name, others, advice)| (of.path().join(name), others, advice)).to_vec();
    // A password in a drop-in is no reason to close rotad.toml.
    let base = of.base_settings().unwrap_or_else(|_| settings.clone());
    if !base.agent_env.keys().any(|name| is_secret(name)) {
        own.retain(|(path, ..)| *path != of.settings_path());
    }
    for (path, others, advice) in
        own.into_iter().chain(drop_ins.map(|path| (path, 0o007, PASSWORDS)))
    {
        let Ok(found) = path.metadata() else { continue };
        let mode = found.permissions().mode();
        if mode & others == 0 || (is_harmless && advice == PASSWORDS) {
            continue;
        }
        fs::set_permissions(&path, Permissions::from_mode(mode & 0o777 & !others)).map_err(
            |source| Error::File {
                doing: "restricting the permissions of",
                path: path.clone(),
                source,
            },
        )?;
        open.push(format!("other users on this host could read {}: {advice}", path.display()));
    }
    Ok(open)
}

/// Makes the state directory, or shuts one that is there, with all files in it, for everybody but its
/// owner.
///
/// # Errors
/// When the file system refuses.
pub fn state_dir(dir: &Path) -> Result<(), Error> {
    own(dir, 0o700)
}

/// The same for the run directory. Others may pass through it: the socket for the command line lies
/// there, and says itself who may use it.
///
/// # Errors
/// When the file system refuses.
pub fn run_dir(dir: &Path) -> Result<(), Error> {
    own(dir, 0o711)
}

fn own(dir: &Path, mode: u32) -> Result<(), Error> {
    let attempt = || -> io::Result<()> {
        DirBuilder::new().recursive(true).mode(mode).create(dir)?;
        fs::set_permissions(dir, Permissions::from_mode(mode))?;
        shut_files(dir)
    };
    attempt().map_err(|source| Error::File {
        doing: "restricting the permissions of",
        path: dir.to_owned(),
        source,
    })
}

/// Takes the rights of others from all files of a directory and of those below it.
fn shut_files(dir: &Path) -> io::Result<()> {
    for item in fs::read_dir(dir)? {
        match shut(&item?) {
            // Agents that an earlier daemon began go on writing and removing files.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            shut => shut?,
        }
    }
    Ok(())
}

fn shut(item: &DirEntry) -> io::Result<()> {
    let found = item.metadata()?;
    let mode = found.permissions().mode();
    if found.is_dir() {
        return shut_files(&item.path());
    }
    if found.is_file() && mode & 0o077 != 0 {
        return fs::set_permissions(item.path(), Permissions::from_mode(mode & 0o700));
    }
    Ok(())
}
