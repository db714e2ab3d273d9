//! Feature levels: which entries a cluster may write, and by which rules they are applied.
//!
//! Each release has one level, and a released level never changes. Only `rota upgrade finalize` and the import of an
//! old store raise a cluster's level.

/// The level of the previous release, which is the lowest at which this release runs a cluster. Stores below it are
/// imported.
pub const FLOOR: u32 = 34;

/// The level of release 0.5.0. All rules that the release adds begin here.
pub const RELEASE_0_5: u32 = 35;

/// The highest feature level of this release.
pub const LATEST: u32 = RELEASE_0_5;
