//! Tool failures: exit codes (see crm_error(8)) and messages.

use rota_edit::error::Error;

/// A generic error.
pub const EXIT_ERROR: u8 = 1;
/// ACLs deny the operation.
pub const EXIT_DENIED: u8 = 4;
/// The command line is invalid.
pub const EXIT_USAGE: u8 = 64;
/// The input data is invalid.
pub const EXIT_BAD_DATA: u8 = 65;
/// A file cannot be written.
pub const EXIT_UNWRITABLE: u8 = 73;
/// The configuration is not valid.
pub const EXIT_BAD_CONFIG: u8 = 78;
/// The daemon is unreachable.
pub const EXIT_DISCONNECTED: u8 = 102;
/// The object does not exist.
pub const EXIT_NOT_FOUND: u8 = 105;
/// This host has no quorum.
pub const EXIT_NO_QUORUM: u8 = 106;
/// The operation needs `--force`.
pub const EXIT_UNSAFE: u8 = 107;
/// The object already exists.
pub const EXIT_EXISTS: u8 = 108;
/// More than one object matches.
pub const EXIT_MULTIPLE: u8 = 109;
/// The operation timed out.
pub const EXIT_TIMEOUT: u8 = 124;

/// Pacemaker's named exit codes, each as number, name and description.
pub const EXIT_CODES: &[(u8, &str, &str)] = &[
    (0, "CRM_EX_OK", "OK"),
    (1, "CRM_EX_ERROR", "Error occurred"),
    (2, "CRM_EX_INVALID_PARAM", "Invalid parameter"),
    (3, "CRM_EX_UNIMPLEMENT_FEATURE", "Unimplemented"),
    (4, "CRM_EX_INSUFFICIENT_PRIV", "Insufficient privileges"),
    (5, "CRM_EX_NOT_INSTALLED", "Not installed"),
    (6, "CRM_EX_NOT_CONFIGURED", "Not configured"),
    (7, "CRM_EX_NOT_RUNNING", "Not running"),
    (8, "CRM_EX_PROMOTED", "Promoted"),
    (9, "CRM_EX_FAILED_PROMOTED", "Failed in promoted role"),
    (64, "CRM_EX_USAGE", "Incorrect usage"),
    (65, "CRM_EX_DATAERR", "Invalid data given"),
    (66, "CRM_EX_NOINPUT", "Input file not available"),
    (67, "CRM_EX_NOUSER", "User does not exist"),
    (68, "CRM_EX_NOHOST", "Host does not exist"),
    (69, "CRM_EX_UNAVAILABLE", "Necessary service unavailable"),
    (70, "CRM_EX_SOFTWARE", "Internal software bug"),
    (71, "CRM_EX_OSERR", "Operating system error occurred"),
    (72, "CRM_EX_OSFILE", "System file not available"),
    (73, "CRM_EX_CANTCREAT", "Cannot create output file"),
    (74, "CRM_EX_IOERR", "I/O error occurred"),
    (75, "CRM_EX_TEMPFAIL", "Temporary failure, try again"),
    (76, "CRM_EX_PROTOCOL", "Protocol violated"),
    (77, "CRM_EX_NOPERM", "Insufficient privileges"),
    (78, "CRM_EX_CONFIG", "Invalid configuration"),
    (100, "CRM_EX_FATAL", "Fatal error occurred, will not respawn"),
    (101, "CRM_EX_PANIC", "System panic required"),
    (102, "CRM_EX_DISCONNECT", "Not connected"),
    (103, "CRM_EX_OLD", "Update was older than existing configuration"),
    (104, "CRM_EX_DIGEST", "Digest mismatch"),
    (105, "CRM_EX_NOSUCH", "No such object"),
    (106, "CRM_EX_QUORUM", "Quorum required"),
    (107, "CRM_EX_UNSAFE", "Operation not safe"),
    (108, "CRM_EX_EXISTS", "Requested item already exists"),
    (109, "CRM_EX_MULTIPLE", "Multiple items match request"),
    (110, "CRM_EX_EXPIRED", "Requested item has expired"),
    (111, "CRM_EX_NOT_YET_IN_EFFECT", "Requested item is not yet in effect"),
    (112, "CRM_EX_INDETERMINATE", "Could not determine status"),
    (113, "CRM_EX_UNSATISFIED", "Not applicable under current conditions"),
    (124, "CRM_EX_TIMEOUT", "Timeout occurred"),
    (190, "CRM_EX_DEGRADED", "Service is active but might fail soon"),
    (191, "CRM_EX_DEGRADED_PROMOTED", "Service is promoted but might fail soon"),
    (193, "CRM_EX_NONE", "No exit status available"),
];

/// The meaning of an exit code.
pub fn exit_code_text(code: u8) -> &'static str {
    EXIT_CODES
        .iter()
        .find(|(known, ..)| *known == code)
        .map_or("Unknown exit status", |(.., text)| text)
}

/// A tool's failure.
#[derive(Debug)]
pub struct Failure {
    /// The exit code.
    pub exit_code: u8,
    /// The message for standard error; may be empty.
    pub message: String,
    /// Whether a concurrent configuration change caused the failure, so that the tool should be retried.
    pub is_retryable: bool,
}

impl Failure {
    /// A failure with a message.
    pub fn new(exit_code: u8, message: impl Into<String>) -> Self {
        Self { exit_code, message: message.into(), is_retryable: false }
    }

    /// A failure without a message.
    pub const fn silent(exit_code: u8) -> Self {
        Self { exit_code, message: String::new(), is_retryable: false }
    }
}

/// A tool's result. `Ok` means exit code 0.
pub type ToolResult = Result<(), Failure>;

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let code =
            if matches!(error, Error::Forbidden(_)) { EXIT_DENIED } else { error.code().exit };
        Self {
            is_retryable: matches!(error, Error::Stale(_)),
            ..Self::new(code, error.to_string())
        }
    }
}
