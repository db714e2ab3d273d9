//! Exit codes that supervisors distinguish.

/// A restart would fail in the same way (`EX_CONFIG` in sysexits.h).
pub const NEEDS_OPERATOR: u8 = 78;

/// This incarnation must not continue, but the daemon may be restarted.
pub const FATAL: u8 = 100;
