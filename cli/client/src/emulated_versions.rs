//! The Pacemaker and pcs releases whose interfaces Rota provides.

/// The Pacemaker version that the compatibility tools report.
pub const PACEMAKER_VERSION: &str = rota_cib::EMULATED_PACEMAKER_VERSION;
/// The build id of the emulated Pacemaker release, as it appears in `dc-version`.
pub const PACEMAKER_BUILD: &str = "a3f44794f94";
/// The CRM feature set of the emulated Pacemaker release.
pub const FEATURE_SET: &str = "3.16.1";
/// The program name that selects pcs's output layout.
pub const PCS_PROGRAM: &str = "pcs";
/// The pcs version that Rota reports. Scripts use it to choose their command syntax.
pub const PCS_VERSION: &str = "0.11.5";
