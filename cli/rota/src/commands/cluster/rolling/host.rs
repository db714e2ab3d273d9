//! Runs the operator's command on a host, one run at a time.

use rota_edit::error::Error;
use rota_types::shell::quote;

use super::super::ssh::HostShell;

/// The start of a script that runs its arguments under the host's lock. A command can outlive the runner that started
/// it, and must not overlap with its repetition. Only the lock file's owner can open it.
const WITH_HOST_LOCK: &str = r#"lock="${ROTA_SOCKET:-/run/rota}-rolling.lock"; (umask 077; : >>"$lock") || exit; flock -n "$lock" true || echo '  waiting: an earlier run of the command has not ended'; exec flock -o "$lock""#;

pub(super) fn shell(node: &str, local_node: &str) -> Result<HostShell, Error> {
    if node == local_node { Ok(HostShell::Local) } else { HostShell::connect(node) }
}

/// Runs the command as soon as no earlier run is left.
pub(super) fn run_command(shell: &HostShell, node: &str, command: &str) -> Result<(), Error> {
    let script = format!("{WITH_HOST_LOCK} env ROTA_NODE={} sh -c {}", quote(node), quote(command));
    let result = shell.run(&script)?;
    match result.success() {
        true => Ok(()),
        false => Err(Error::Unsettled(format!("the command failed on {node} ({result})"))),
    }
}

/// Waits until no run of a command is left.
pub(super) fn wait_for_command(shell: &HostShell) -> Result<(), Error> {
    let result = shell.run(&format!("{WITH_HOST_LOCK} true"))?;
    match result.success() {
        true => Ok(()),
        false => Err(Error::Unsettled(format!("failed to take the command's lock ({result})"))),
    }
}
