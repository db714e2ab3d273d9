//! Exit codes that supervisors distinguish.

/// The exit code for errors that a restart cannot fix (`EX_CONFIG` in sysexits.h).
pub const NEEDS_OPERATOR: u8 = 78;

/// The exit code for errors that end this daemon process but allow a restart.
pub const FATAL: u8 = 100;
