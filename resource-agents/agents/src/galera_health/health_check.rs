//! Checks whether the local Galera node can serve queries.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use crate::galera::parse_progress;
use crate::ocf::Failure;
use crate::program::run;

/// A database that does not answer for this long is hung, not busy.
const QUERY_TIMEOUT: Duration = Duration::from_secs(60);

/// The health query. It returns name and value rows on every version of MariaDB and MySQL.
const HEALTH_QUERY: &str = "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_ready', 'wsrep_local_state'); \
                        SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'wsrep_reject_queries')";

/// Values of `wsrep_local_state`.
const DONOR: &str = "2";
const SYNCED: &str = "4";

/// Authentication errors, which show that the server is alive.
const AUTH_ERRORS: [&str; 2] = ["ERROR 1045", "ERROR 1698"];

/// The settings of the health check.
pub struct HealthCheck {
    /// The client program.
    pub client_program: String,
    /// The client program's options, such as the user, the socket or a password file.
    pub client_options: Vec<String>,
    /// Galera's status file, used if the login fails. A changed root password must not take every node out of the load
    /// balancer.
    pub status_file: PathBuf,
    /// Whether a state transfer donor counts as available.
    pub available_when_donor: bool,
}

impl HealthCheck {
    /// Runs the check.
    ///
    /// # Errors
    /// The reason why the node should receive no queries.
    pub fn check(&self) -> Result<(), Failure> {
        let mut client = Command::new(&self.client_program);
        // Options that name option files must come first.
        client.args(&self.client_options).args([
            "--batch",
            "--skip-column-names",
            "-e",
            HEALTH_QUERY,
        ]);
        let result = run(&mut client, QUERY_TIMEOUT)?;
        if result.status.success() {
            self.evaluate_rows(&result.output)
        } else if AUTH_ERRORS.iter().any(|refused| result.output.contains(refused))
            && self.is_status_file_healthy()
        {
            Ok(())
        } else {
            Err(Failure::generic(result.output))
        }
    }

    /// Whether the status file shows an available node. Old servers and those not started by `ocf:rota:galera` have no
    /// such file. They count as available, or a password change would leave no node.
    fn is_status_file_healthy(&self) -> bool {
        let state =
            fs::read_to_string(&self.status_file).ok().and_then(|text| parse_progress(&text));
        state.is_none_or(|state| {
            state.starts_with("synced") || self.available_when_donor && state.starts_with("donor")
        })
    }

    fn evaluate_rows(&self, rows: &str) -> Result<(), Failure> {
        let value = |name| {
            let mut rows = rows.lines().filter_map(|row| row.split_once('\t'));
            rows.find_map(|(found, value)| (found == name).then_some(value))
        };
        let unavailable = |reason: &str| Err(Failure::generic(reason));
        if value("wsrep_reject_queries").is_some_and(|rejected| rejected != "NONE") {
            return unavailable("the database server rejects queries (wsrep_reject_queries)");
        }
        match (value("wsrep_ready"), value("wsrep_local_state"), value("read_only")) {
            (None, _, _) => unavailable("the database server is not a Galera node"),
            (Some("ON"), Some(SYNCED), Some("OFF")) => Ok(()),
            (Some("ON"), Some(DONOR), Some("OFF")) if self.available_when_donor => Ok(()),
            (Some("ON"), Some(SYNCED | DONOR), Some("ON" | "1")) => {
                unavailable("the database server is read-only")
            }
            (Some("ON"), Some(DONOR), _) => {
                unavailable("the database server is a donor or desynchronised")
            }
            _ => unavailable("the database server is not synchronised with the cluster"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_synced_writable_node_is_available() {
        let check = |rows: &str, available_when_donor, expected: Result<(), &str>| {
            let node = HealthCheck {
                client_program: String::new(),
                client_options: Vec::new(),
                status_file: PathBuf::new(),
                available_when_donor,
            };
            let rows = rows.replace(' ', "\n").replace('=', "\t");
            assert_eq!(
                node.evaluate_rows(&rows).map_err(|failure| failure.reason),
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
