//! Whether the local Galera node takes queries.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use crate::galera::progress;
use crate::ocf::Failure;
use crate::program::run;

/// A database that takes longer is of no use to anybody.
const PATIENCE: Duration = Duration::from_secs(2);

/// Rows of a name and a value, of each version of MariaDB and MySQL.
const QUESTION: &str = "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_ready', 'wsrep_local_state'); \
                        SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'wsrep_reject_queries')";

/// States of a node in Galera's documentation, `wsrep_local_state`.
const DONOR: &str = "2";
const SYNCED: &str = "4";

/// Errors of a server that lives and does not know the client's user, or wants another password.
const REFUSED: [&str; 2] = ["ERROR 1045", "ERROR 1698"];

/// How the database is asked, and what is good enough.
pub struct Node {
    /// The client program.
    pub client: String,
    /// Its options: user, socket, a file with a password.
    pub options: Vec<String>,
    /// Where Galera writes its state down, for when the client is refused: a new password for root is no
    /// reason to send nobody anywhere any more.
    pub status_file: PathBuf,
    /// Whether a node counts that is just sending all its data to another one.
    pub with_donor: bool,
}

impl Node {
    /// Asks it.
    ///
    /// # Errors
    /// With the reason why no queries should be sent there.
    pub fn ask(&self) -> Result<(), Failure> {
        let mut client = Command::new(&self.client);
        // Options for files with options have to be the first ones.
        client.args(&self.options).args(["--batch", "--skip-column-names", "-e", QUESTION]);
        let ended = run(&mut client, PATIENCE)?;
        if ended.status.success() {
            self.judge(&ended.said)
        } else if REFUSED.iter().any(|refused| ended.said.contains(refused)) && self.is_noted_well()
        {
            Ok(())
        } else {
            Err(Failure::generic(ended.said))
        }
    }

    /// Older servers write nothing down, and others only where our own agent has started them. That the
    /// server answers has to do then: with a new password no node would be left.
    fn is_noted_well(&self) -> bool {
        let state = fs::read_to_string(&self.status_file).ok().and_then(|text| progress(&text));
        state.is_none_or(|state| {
            state.starts_with("synced") || self.with_donor && state.starts_with("donor")
        })
    }

    fn judge(&self, rows: &str) -> Result<(), Failure> {
        let value = |name| {
            let mut rows = rows.lines().filter_map(|row| row.split_once('\t'));
            rows.find_map(|(found, value)| (found == name).then_some(value))
        };
        let no = |reason: &str| Err(Failure::generic(reason));
        if value("wsrep_reject_queries").is_some_and(|rejected| rejected != "NONE") {
            return no("the database server rejects queries (wsrep_reject_queries)");
        }
        match (value("wsrep_ready"), value("wsrep_local_state"), value("read_only")) {
            (None, _, _) => no("the database server is not a Galera node"),
            (Some("ON"), Some(SYNCED), Some("OFF")) => Ok(()),
            (Some("ON"), Some(DONOR), Some("OFF")) if self.with_donor => Ok(()),
            (Some("ON"), Some(SYNCED | DONOR), Some("ON" | "1")) => {
                no("the database server is read-only")
            }
            (Some("ON"), Some(DONOR), _) => no("the database server is a donor or desynchronised"),
            _ => no("the database server is not synchronised with the cluster"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_synchronised_node_that_can_be_written_to_takes_queries() {
        let check = |rows: &str, with_donor, expected: Result<(), &str>| {
            let node = Node {
                client: String::new(),
                options: Vec::new(),
                status_file: PathBuf::new(),
                with_donor,
            };
            let rows = rows.replace(' ', "\n").replace('=', "\t");
            assert_eq!(
                node.judge(&rows).map_err(|failure| failure.reason),
                expected.map_err(str::to_owned)
            );
        };
        let synced = "wsrep_local_state=4 wsrep_ready=ON read_only=OFF";
        check(synced, false, Ok(()));
        check(&format!("{synced} wsrep_reject_queries=NONE"), false, Ok(()));
        for mode in ["ALL", "ALL_KILL"] {
            let rejecting = format!("{synced} wsrep_reject_queries={mode}");
            check(
                &rejecting,
                false,
                Err("the database server rejects queries (wsrep_reject_queries)"),
            );
        }
        let donor = "wsrep_local_state=2 wsrep_ready=ON read_only=OFF";
        check(donor, true, Ok(()));
        check(donor, false, Err("the database server is a donor or desynchronised"));
        let joining = "wsrep_local_state=1 wsrep_ready=OFF read_only=OFF";
        check(joining, true, Err("the database server is not synchronised with the cluster"));
        let alone = "wsrep_local_state=4 wsrep_ready=OFF read_only=OFF";
        check(alone, true, Err("the database server is not synchronised with the cluster"));
        let read_only = "wsrep_local_state=4 wsrep_ready=ON read_only=ON";
        check(read_only, true, Err("the database server is read-only"));
        check("read_only=OFF", true, Err("the database server is not a Galera node"));
    }
}
