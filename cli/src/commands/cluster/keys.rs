//! `rota cluster keys rotate`: replaces the keys of a running cluster.

use std::time::{Duration, Instant};

use rota_status::KeysReport;
use rota_wire::admin::NewKeys;
use rota_wire::admin::alter_request::What;

use crate::args::Command;
use crate::client::Client;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new("cluster keys rotate", "", "Replace the keys of the running cluster", |_| {
        rotate()
    }),
    Command::new("cluster authkey corosync", "", "Replace the keys of the running cluster", |_| {
        rotate()
    }),
];

/// How long to wait for a rotation before assuming that a node is offline.
const PATIENCE: Duration = Duration::from_secs(10);

/// Rotates the keys and waits for all nodes.
///
/// # Errors
/// When it is refused, or there is no quorum.
pub fn rotate() -> Result<(), Error> {
    let mut client = Client::connect()?;
    client.alter(What::Keys(NewKeys {}))?;
    let keys = wait(&mut client, 0)?;
    if !keys.is_changing {
        out!("All nodes use the new keys, and the old keys are no longer valid.");
    }
    say_who_is_away(&keys);
    Ok(())
}

/// Waits for the key rotation that follows a node removal. It invalidates join tokens, and blocks joins while it runs.
pub(super) fn wait_for(number: u64) -> Result<(), Error> {
    say_who_is_away(&wait(&mut Client::connect()?, number)?);
    Ok(())
}

/// Waits until all nodes use key generation `number` or later, or until the timeout. Returns the last report.
fn wait(client: &mut Client, number: u64) -> Result<KeysReport, Error> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let keys = client.status()?.keys;
        if are_used(&keys, number) || Instant::now() > deadline {
            return Ok(keys);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn are_used(keys: &KeysReport, number: u64) -> bool {
    !keys.is_changing && keys.number >= number
}

fn say_who_is_away(keys: &KeysReport) {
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
        let keys = |number, is_changing| KeysReport { number, is_changing, waits_for: Vec::new() };
        assert!(!are_used(&keys(3, false), 4), "the log has not begun with them");
        assert!(!are_used(&keys(4, true), 4));
        assert!(are_used(&keys(4, false), 4) && are_used(&keys(5, false), 4));
    }
}
