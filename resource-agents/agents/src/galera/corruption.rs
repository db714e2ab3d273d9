//! Classifies a failed position recovery as data corruption or as another error.

use crate::ocf::Failure;

/// Storage engine messages that indicate corruption. Other errors, such as a wrong option, a lock, a full disk or a
/// timeout, leave the data intact.
const CORRUPTION_MESSAGES: [&str; 6] = [
    "Data structure corruption",
    "tablespace is corrupted",
    "Aria recovery failed",
    "not a valid aria control file",
    "control file is smaller than expected",
    "(end of control file) checksum mismatch",
];

/// Identifies an InnoDB "corruption" error that is really caused by an option which does not fit the data.
const OPTION_MISMATCH_MESSAGE: &str = "start-up parameter";

/// A failure to determine the Galera position (cluster UUID and sequence number) of the local data.
#[derive(Debug)]
pub struct PositionError {
    /// Whether the data is missing or corrupt, and must be replaced.
    pub is_corruption: bool,
    /// The cause.
    pub cause: Failure,
}

impl PositionError {
    /// Classifies the output of a failed recovery run.
    pub fn from_recovery_output(output: &str, reason: &str) -> Self {
        let errors = || output.lines().filter(|line| line.contains("[ERROR]"));
        let is_corruption = errors()
            .any(|error| CORRUPTION_MESSAGES.iter().any(|pattern| error.contains(pattern)))
            && !errors().any(|error| error.contains(OPTION_MISMATCH_MESSAGE));
        Self { is_corruption, ..Failure::generic(reason).into() }
    }
}

impl From<Failure> for PositionError {
    fn from(failure: Failure) -> Self {
        let reason = format!(
            "could not determine the Galera position (sequence number) of this node's data: {}",
            failure.reason
        );
        Self { is_corruption: false, cause: Failure { reason, ..failure } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The messages are from MariaDB 10.11.
    #[test]
    fn only_corruption_messages_count_as_damage() {
        let aborted = "[ERROR] InnoDB: Plugin initialization aborted with error";
        let corrupt = format!(
            "[ERROR] InnoDB: Invalid log header checksum\n{aborted} Data structure corruption"
        );
        let page = format!("{aborted} Page read from tablespace is corrupted.");
        let control = "[ERROR] mariadbd: Got error 'Missing valid id at start of file. File is not a valid aria \
                       control file' when trying to use aria control file 'x/aria_log_control'";
        for output in [corrupt.as_str(), &page, control] {
            assert!(PositionError::from_recovery_output(output, "").is_corruption, "{output}");
        }
        let option = format!(
            "[ERROR] InnoDB: Data file './ibdata1' uses page size 16384, but the innodb_page_size start-up \
             parameter is 32768\n{corrupt}"
        );
        let locked = "[ERROR] mariadbd: Got error 'Could not get an exclusive lock; file is probably in use by another \
                      process' when trying to use aria control file 'x/aria_log_control'";
        let memory =
            format!("[ERROR] mariadbd: Out of memory (Needed 0 bytes)\n{aborted} Generic error");
        let full = "[ERROR] mariadbd: Error writing file './ddl_recovery.log' (Errcode: 28 \"No space left on device\")";
        for output in [option.as_str(), locked, &memory, full, ""] {
            assert!(!PositionError::from_recovery_output(output, "").is_corruption, "{output}");
        }
    }
}
