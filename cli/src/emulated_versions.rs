//! The Pacemaker and pcs releases whose interfaces Rota provides.

/// The Pacemaker release.
pub const PACEMAKER_VERSION: &str = rota_cib::EMULATED_PACEMAKER_VERSION;
/// Its build, as in `dc-version`.
pub const PACEMAKER_BUILD: &str = "a3f44794f94";
/// Its feature set.
pub const FEATURE_SET: &str = "3.16.1";
/// The program name that selects pcs's output layout.
pub const PCS_PROGRAM: &str = "pcs";
/// The pcs release. Scripts choose their syntax by it.
pub const PCS_VERSION: &str = "0.11.5";
