//! The release, commit and path of the running program.
//!
//! Each program's main file passes its version to [`init`], so a commit recompiles no library.
//! Outside a Git checkout, set `ROTA_COMMIT` at build time.

use std::sync::OnceLock;

pub use rota_version_macro::from_git;

/// The version of the libraries. It names a commit only if `ROTA_COMMIT` was set at build time.
pub const VERSION: &str = rota_version_macro::from_environment!();

static PROGRAM: OnceLock<&str> = OnceLock::new();

/// Sets the program's version to the value of [`from_git!`]. Later calls have no effect.
pub fn init(version: &'static str) {
    PROGRAM.get_or_init(|| version);
}

/// The version as `--version` prints it, such as `0.3.0 (1a2b3c4d)`; [`VERSION`] before [`init`].
pub fn current() -> &'static str {
    PROGRAM.get().copied().unwrap_or(VERSION)
}

/// In a bundle's container, `PROGRAM` is a script that runs the host's dynamic loader as `PROGRAM.ld`.
pub const LOADER_EXTENSION: &str = "ld";

/// The file that starts this program again. Unlike [`std::env::current_exe`], it is never the dynamic loader.
///
/// # Errors
/// If `/proc` is not mounted.
pub fn program_path() -> std::io::Result<std::path::PathBuf> {
    let path = std::env::current_exe()?;
    let is_loader = path.extension().is_some_and(|it| it == LOADER_EXTENSION);
    Ok(if is_loader { path.with_extension("") } else { path })
}
