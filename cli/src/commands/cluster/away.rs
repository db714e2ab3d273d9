//! Waits for other hosts' daemons to exit without a local daemon. A daemon's peer port stays open until it exits.

use std::time::{Duration, Instant};

use rota_settings::{Member, Seen};

use crate::error::Error;

/// How long a host may be silent before it counts as unreachable.
const SILENT_FOR: Duration = Duration::from_secs(10);

/// How long a daemon may take to exit after leaving the cluster.
const ENDS_WITHIN: Duration = Duration::from_secs(15);

/// The polling interval.
const LOOK_AGAIN: Duration = Duration::from_millis(250);

/// Waits until these hosts' daemons have exited.
///
/// # Errors
/// When one is still running after `patience`, or is unreachable.
pub(super) fn until_ended(members: &[Member], patience: Duration) -> Result<(), Error> {
    let began = Instant::now();
    let mut waits: Vec<(&Member, Instant)> = members.iter().map(|one| (one, began)).collect();
    let mut lost = Vec::new();
    while !waits.is_empty() {
        waits.retain_mut(|(member, heard)| match member.look() {
            Seen::Ended => {
                out!("{} has left and its daemon has ended.", member.name);
                false
            }
            Seen::Silent if heard.elapsed() > SILENT_FOR => {
                lost.push(member.name.as_str());
                false
            }
            Seen::Silent => true,
            Seen::Runs => {
                *heard = Instant::now();
                true
            }
        });
        if began.elapsed() > patience {
            break;
        }
        std::thread::sleep(LOOK_AGAIN);
    }
    let still: Vec<&str> = waits.iter().map(|(member, _)| member.name.as_str()).collect();
    let parts = [
        (still, "resources are still running; see 'rota status' on that node"),
        (lost, "the node is unreachable from this host, so its resources may still be running"),
    ];
    let parts = parts.iter().filter(|(names, _)| !names.is_empty());
    let parts: Vec<String> =
        parts.map(|(names, what)| format!("{}: {what}", names.join(", "))).collect();
    if parts.is_empty() { Ok(()) } else { Err(Error::TimedOut(parts.join("\n"))) }
}

/// Waits for a daemon that has left the cluster to exit, so that the next command there does not find it running.
/// Returns whether it exited.
pub(super) fn ends_soon(member: &Member) -> bool {
    let began = Instant::now();
    // No sleep is needed: checking a running daemon takes time.
    while member.look() == Seen::Runs {
        if began.elapsed() > ENDS_WITHIN {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use rota_ids::NodeId;

    use super::*;

    #[test]
    fn daemon_counts_as_running_while_its_port_is_open() {
        let door = TcpListener::bind("127.0.0.1:0").expect("a port");
        let links = vec![door.local_addr().expect("its address")];
        let member = Member { node_id: NodeId(2), name: "n2".to_owned(), links };
        let told = until_ended(std::slice::from_ref(&member), Duration::ZERO);
        assert!(
            matches!(told, Err(Error::TimedOut(why)) if why.starts_with("n2: resources are still"))
        );
        drop(door);
        assert!(until_ended(&[member], Duration::from_secs(60)).is_ok());
    }
}
