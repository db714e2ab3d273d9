//! `rota cluster keys rotate`: other keys for all nodes, while everything runs.

use std::time::{Duration, Instant};

use rota_node::report::KeysReport;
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

/// How long all nodes usually take at most; then somebody is away.
const PATIENCE: Duration = Duration::from_secs(10);

/// Has all nodes go over to new keys, and waits for it.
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

/// Waits until all use the keys of this number, which begin when hosts have been taken out: a join line from
/// before that is worthless, and meanwhile nobody is let in.
pub(super) fn wait_for(number: u64) -> Result<(), Error> {
    say_who_is_away(&wait(&mut Client::connect()?, number)?);
    Ok(())
}

/// How it stands when all use the keys of this number or newer ones, or somebody is away.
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

    /// A host that was taken out could not be let in again at once.
    #[test]
    fn new_keys_are_waited_for_before_they_have_begun() {
        let keys = |number, is_changing| KeysReport { number, is_changing, waits_for: Vec::new() };
        assert!(!are_used(&keys(3, false), 4), "the log has not begun with them");
        assert!(!are_used(&keys(4, true), 4));
        assert!(are_used(&keys(4, false), 4) && are_used(&keys(5, false), 4));
    }
}
