//! The release and commit of the running program.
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
