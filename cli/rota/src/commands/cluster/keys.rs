//! `rota cluster keys rotate`: replaces the keys of a running cluster.

use std::time::{Duration, Instant};

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::out;
use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_status::KeysReport;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new("cluster keys rotate", "", "Replace the keys of the running cluster", |_| {
        rotate_keys()
    }),
    Command::new("cluster authkey corosync", "", "Replace the keys of the running cluster", |_| {
        rotate_keys()
    }),
];

/// How long to wait for a rotation before assuming that a node is offline.
const ROTATION_TIMEOUT: Duration = Duration::from_secs(10);

/// Rotates the keys and waits for all nodes.
///
/// # Errors
/// When the key rotation is refused, or the cluster has no quorum.
pub fn rotate_keys() -> Result<(), Error> {
    let mut client = Client::connect()?;
    client.submit(&ClientRequest::RotateKeys)?;
    let keys = poll_key_generation(&mut client, 0)?;
    let has_remotes = !client.status()?.remotes.is_empty();
    if !keys.is_changing && has_remotes {
        out!(
            "All members use the new keys, and their old keys are no longer valid. Remote and guest nodes keep their \
             own keys, and renew their certificates when they next connect."
        );
    } else if !keys.is_changing {
        out!("All nodes use the new keys, and the old keys are no longer valid.");
    }
    print_pending_nodes(&keys);
    Ok(())
}

/// Waits for the key rotation that follows a node removal. It invalidates join tokens, and blocks joins while it runs.
pub(super) fn wait_for_rotation(generation: u64) -> Result<(), Error> {
    print_pending_nodes(&poll_key_generation(&mut Client::connect()?, generation)?);
    Ok(())
}

/// Waits until all nodes use key generation `generation` or later, or until the timeout. Returns the last report.
fn poll_key_generation(client: &mut Client, generation: u64) -> Result<KeysReport, Error> {
    let deadline = Instant::now() + ROTATION_TIMEOUT;
    loop {
        let keys = client.status()?.keys;
        if is_generation_active(&keys, generation) || Instant::now() > deadline {
            return Ok(keys);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn is_generation_active(keys: &KeysReport, generation: u64) -> bool {
    !keys.is_changing && keys.number >= generation
}

fn print_pending_nodes(keys: &KeysReport) {
    if !keys.is_changing {
        return;
    }
    let names: Vec<&str> = keys.waits_for.iter().map(|name| name.as_str()).collect();
    out!(
        "The key rotation is waiting for {}: until then the old keys stay valid. The rotation resumes when the \
         node rejoins ('rota status' shows it); if it is permanently lost, remove it with 'rota cluster node \
         remove'.",
        names.join(", ")
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Otherwise a removed host could not rejoin immediately.
    #[test]
    fn rotation_that_has_not_started_is_not_complete() {
        let keys = |generation, is_changing| KeysReport {
            number: generation,
            is_changing,
            waits_for: Vec::new(),
        };
        assert!(!is_generation_active(&keys(3, false), 4), "the log has not begun with them");
        assert!(!is_generation_active(&keys(4, true), 4));
        assert!(
            is_generation_active(&keys(4, false), 4) && is_generation_active(&keys(5, false), 4)
        );
    }
}
