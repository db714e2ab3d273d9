//! The release and commit of this build. A separate crate, so that a commit rebuilds little.

/// As `--version` prints it, for example `0.2.0 (1a2b3c4d)`.
pub const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), " (", env!("ROTA_BUILT_COMMIT"), ")");
