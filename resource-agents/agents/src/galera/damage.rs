//! Why nobody can say how new a node's data is: it is damaged, or something else keeps the server from
//! looking.

use crate::ocf::Failure;

/// What the storage engines say of data that they cannot use. All else goes by, and leaves the data
/// whole: a wrong option, a lock, a full disk, too little time.
const DAMAGE: [&str; 6] = [
    "Data structure corruption",
    "tablespace is corrupted",
    "Aria recovery failed",
    "not a valid aria control file",
    "control file is smaller than expected",
    "(end of control file) checksum mismatch",
];

/// InnoDB calls it corruption as well when an option does not fit the data.
const OPTION: &str = "start-up parameter";

/// Data that was not read.
#[derive(Debug)]
pub struct Unread {
    /// Whether it is the data's fault: it is gone, or only good for being replaced.
    pub is_damage: bool,
    /// Why.
    pub why: Failure,
}

impl Unread {
    /// By the words of a server that was to look.
    pub fn by(said: &str, why: &str) -> Self {
        let errors = || said.lines().filter(|line| line.contains("[ERROR]"));
        let is_damage = errors().any(|error| DAMAGE.iter().any(|word| error.contains(word)))
            && !errors().any(|error| error.contains(OPTION));
        Self { is_damage, ..Failure::generic(why).into() }
    }
}

impl From<Failure> for Unread {
    fn from(failure: Failure) -> Self {
        let reason = format!(
            "could not determine the Galera position (sequence number) of this node's data: {}",
            failure.reason
        );
        Self { is_damage: false, why: Failure { reason, ..failure } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As MariaDB 10.11 says it.
    #[test]
    fn damage_is_what_the_storage_engine_calls_so() {
        let aborted = "[ERROR] InnoDB: Plugin initialization aborted with error";
        let corrupt = format!(
            "[ERROR] InnoDB: Invalid log header checksum\n{aborted} Data structure corruption"
        );
        let page = format!("{aborted} Page read from tablespace is corrupted.");
        let control = "[ERROR] mariadbd: Got error 'Missing valid id at start of file. File is not a valid aria \
                       control file' when trying to use aria control file 'x/aria_log_control'";
        for said in [corrupt.as_str(), &page, control] {
            assert!(Unread::by(said, "").is_damage, "{said}");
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
        for said in [option.as_str(), locked, &memory, full, ""] {
            assert!(!Unread::by(said, "").is_damage, "{said}");
        }
    }
}
