//! Waits for other hosts' daemons to exit without a local daemon. A daemon's peer port stays open until it exits.

use std::time::{Duration, Instant};

use rota_client::out;
use rota_edit::error::Error;
use rota_settings::{DaemonLiveness, Member};

/// How long a host may be silent before it counts as unreachable.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a daemon may take to exit after leaving the cluster.
const EXIT_TIMEOUT: Duration = Duration::from_secs(15);

/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Waits until these hosts' daemons have exited.
///
/// # Errors
/// When a daemon is still running after `timeout`, or its host is unreachable.
pub(super) fn wait_for_daemons_exit(members: &[Member], timeout: Duration) -> Result<(), Error> {
    let started_at = Instant::now();
    let mut pending: Vec<(&Member, Instant)> =
        members.iter().map(|one| (one, started_at)).collect();
    let mut lost = Vec::new();
    while !pending.is_empty() {
        pending.retain_mut(|(member, last_seen)| match member.probe_daemon() {
            DaemonLiveness::Ended => {
                out!("{} has left and its daemon has ended.", member.name);
                false
            }
            DaemonLiveness::Silent if last_seen.elapsed() > UNREACHABLE_TIMEOUT => {
                lost.push(member.name.as_str());
                false
            }
            DaemonLiveness::Silent => true,
            DaemonLiveness::Runs => {
                *last_seen = Instant::now();
                true
            }
        });
        if started_at.elapsed() > timeout {
            break;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    let still_running: Vec<&str> = pending.iter().map(|(member, _)| member.name.as_str()).collect();
    let parts = [
        (still_running, "resources are still running; see 'rota status' on that node"),
        (lost, "the node is unreachable from this host, so its resources may still be running"),
    ];
    let parts = parts.iter().filter(|(names, _)| !names.is_empty());
    let parts: Vec<String> =
        parts.map(|(names, problem)| format!("{}: {problem}", names.join(", "))).collect();
    if parts.is_empty() { Ok(()) } else { Err(Error::TimedOut(parts.join("\n"))) }
}

/// Waits for a daemon that has left the cluster to exit, so that the next command there does not find it running.
/// Returns whether it exited.
pub(super) fn wait_for_daemon_exit(member: &Member) -> bool {
    let started_at = Instant::now();
    // The loop needs no sleep, because probing a running daemon already takes time.
    while member.probe_daemon() == DaemonLiveness::Runs {
        if started_at.elapsed() > EXIT_TIMEOUT {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use rota_types::NodeId;

    use super::*;

    #[test]
    fn daemon_counts_as_running_while_its_port_is_open() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let links = vec![listener.local_addr().expect("its address")];
        let member = Member { node_id: NodeId(2), name: "n2".to_owned(), links };
        let result = wait_for_daemons_exit(std::slice::from_ref(&member), Duration::ZERO);
        assert!(
            matches!(result, Err(Error::TimedOut(reason)) if reason.starts_with("n2: resources are still"))
        );
        drop(listener);
        assert!(wait_for_daemons_exit(&[member], Duration::from_secs(60)).is_ok());
    }
}
