//! The local host: its clock, files and settings directory.

pub mod clock;
pub mod files;
pub mod input;
pub mod log;
pub mod runtime;
pub mod secrets;
pub mod watchdogs;

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use rota_settings::Directory;

/// The default settings directory. `--config` or [`VARIABLE`] overrides it.
const DIRECTORY: &str = "/etc/rota";

/// See [`DIRECTORY`].
pub const VARIABLE: &str = "ROTA_CONFIG";

static CHOSEN: OnceLock<String> = OnceLock::new();

/// Makes this process use `path` as if [`VARIABLE`] named it.
pub fn choose_directory(path: String) {
    CHOSEN.get_or_init(|| path);
}

/// The directory that replaces the default one for this process, if any.
pub fn chosen_directory() -> Option<String> {
    CHOSEN.get().cloned().or_else(|| std::env::var(VARIABLE).ok()).filter(|path| !path.is_empty())
}

/// The directory that a command is about: `--config DIR`, if it was given.
pub fn directory(config: Option<&str>) -> Directory {
    Directory::at(
        config.map(str::to_owned).or_else(chosen_directory).unwrap_or_else(|| DIRECTORY.to_owned()),
    )
}

/// `usual` for the default settings directory; otherwise `name` inside the directory (sandbox, tests).
pub fn beside(place: &Directory, usual: &str, name: &str) -> PathBuf {
    let is_usual = place.path() == Path::new("/etc/rota");
    if is_usual { usual.into() } else { place.path().join(name) }
}

static USER: OnceLock<String> = OnceLock::new();

/// Overrides `CIB_user` for this process.
pub fn act_as(user: &str) {
    USER.get_or_init(|| user.to_owned());
}

/// The user on whose behalf a privileged caller acts.
pub fn acting_user() -> Option<String> {
    USER.get()
        .cloned()
        .or_else(|| Some(std::env::var_os("CIB_user")?.to_string_lossy().into_owned()))
        .filter(|name| !name.is_empty())
}
