//! Finds out whether the local server is in a Primary component.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use super::decision::{ServerState, UnitState};
use super::deployment::Deployment;
use crate::process::Process;

const STATUS_QUERY: &str = "SHOW GLOBAL STATUS WHERE Variable_name IN \
                            ('wsrep_cluster_status', 'wsrep_incoming_addresses')";

/// The flags of a listening socket in `/proc/net/unix`.
const LISTENING_FLAGS: &str = "00010000";

/// A server's answer to the status query.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Membership {
    pub(super) is_primary: bool,
    /// The servers in its component. An arbitrator has no data, and is not counted.
    pub(super) servers: usize,
}

/// Queries the server, or returns why that failed.
pub(super) fn query_membership(deployment: &Deployment<'_>) -> Result<Membership, String> {
    let rows = deployment.query(STATUS_QUERY).map_err(|failure| failure.reason)?;
    parse_membership(&rows).ok_or_else(|| "the server reported no Galera status".to_owned())
}

fn parse_membership(rows: &str) -> Option<Membership> {
    let value = |name: &str| {
        let mut pairs = rows.lines().filter_map(|line| line.split_once('\t'));
        pairs.find(|(found, _)| *found == name).map(|(_, value)| value)
    };
    let addresses = value("wsrep_incoming_addresses").unwrap_or_default().split(',');
    Some(Membership {
        is_primary: value("wsrep_cluster_status")? == "Primary",
        servers: addresses.filter(|address| !address.is_empty()).count(),
    })
}

/// The host's server processes, including those in containers.
#[derive(Debug, Default)]
pub(super) struct Processes {
    /// A server runs in the data directory.
    pub(super) uses_datadir: bool,
    /// That server has a listening socket.
    is_listening: bool,
    /// A server in another directory has one.
    is_other_listening: bool,
}

impl Processes {
    pub(super) fn find(datadir: &Path) -> Self {
        let identity = |path: &Path| fs::metadata(path).ok().map(|it| (it.dev(), it.ino()));
        let datadir = identity(datadir);
        let is_server = |process: &Process| matches!(process.name.as_str(), "mariadbd" | "mysqld");
        let mut found = Self::default();
        for process in Process::all().into_iter().filter(is_server) {
            let directory = Path::new("/proc").join(process.pid.to_string());
            if datadir.is_some() && identity(&directory.join("cwd")) == datadir {
                found.uses_datadir = true;
                found.is_listening |= is_listening(&directory);
            } else {
                found.is_other_listening |= is_listening(&directory);
            }
        }
        found
    }

    /// The state of a server whose status query has failed. That alone proves nothing: a wrong parameter or a broken
    /// container engine must not get a healthy cluster stopped. A server opens its socket only after it has joined a
    /// Primary component, so one without a socket is not serving.
    pub(super) fn state(&self, unit: UnitState) -> ServerState {
        let may_be_elsewhere =
            !self.uses_datadir && self.is_other_listening && unit == UnitState::Active;
        if self.is_listening || may_be_elsewhere {
            ServerState::Unknown
        } else if self.uses_datadir {
            ServerState::NotPrimary
        } else {
            ServerState::Absent
        }
    }
}

fn is_listening(proc_directory: &Path) -> bool {
    let table = fs::read_to_string(proc_directory.join("net/unix")).unwrap_or_default();
    let listening = listening_sockets(&table);
    let descriptors = fs::read_dir(proc_directory.join("fd")).into_iter().flatten().flatten();
    descriptors
        .filter_map(|descriptor| fs::read_link(descriptor.path()).ok())
        .any(|target| listening.iter().any(|socket| Path::new(socket) == target))
}

/// The listening sockets in `/proc/net/unix`, named as in `/proc/PID/fd`.
fn listening_sockets(table: &str) -> Vec<String> {
    let sockets =
        table.lines().filter_map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
            [_, _, _, LISTENING_FLAGS, _, _, inode, ..] => Some(format!("socket:[{inode}]")),
            _ => None,
        });
    sockets.collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;

    use super::*;

    #[test]
    fn membership_counts_servers_but_no_arbitrator() {
        let rows = "a warning\nwsrep_incoming_addresses\ta:0,,b:0\nwsrep_cluster_status\tPrimary";
        assert_eq!(parse_membership(rows), Some(Membership { is_primary: true, servers: 2 }));
        let cut_off = parse_membership("wsrep_cluster_status\tnon-Primary");
        assert_eq!(cut_off, Some(Membership { is_primary: false, servers: 0 }));
        assert_eq!(parse_membership(""), None);
    }

    #[test]
    fn a_failed_query_means_down_only_if_the_units_server_cannot_be_listening() {
        for (uses_datadir, is_listening, is_other_listening, unit, expected) in [
            (true, true, false, UnitState::Active, ServerState::Unknown),
            (false, false, true, UnitState::Active, ServerState::Unknown),
            (false, false, true, UnitState::Stopped, ServerState::Absent),
            (false, false, false, UnitState::Active, ServerState::Absent),
            (true, false, true, UnitState::Active, ServerState::NotPrimary),
        ] {
            let processes = Processes { uses_datadir, is_listening, is_other_listening };
            assert_eq!(processes.state(unit), expected, "{processes:?} {unit:?}");
        }
    }

    #[test]
    fn only_listening_sockets_count() {
        let table = "Num RefCount Protocol Flags Type St Inode Path\n\
                     00: 00000002 00000000 00010000 0001 01  4711 /run/mysqld/mysqld.sock\n\
                     00: 00000003 00000000 00000000 0001 03 4712\n";
        assert_eq!(listening_sockets(table), ["socket:[4711]"]);
        let directory = tempfile::tempdir().unwrap();
        let _listener = UnixListener::bind(directory.path().join("socket")).unwrap();
        assert!(is_listening(Path::new("/proc/self")));
    }
}
