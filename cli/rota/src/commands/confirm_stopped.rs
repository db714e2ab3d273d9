//! `rota resource confirm-stopped RESOURCE NODE`: an administrator's confirmation that an instance is stopped.

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::entry::ConfirmStopped;
use rota_protocol::request::ClientRequest;

/// The commands of this module.
pub(super) const COMMANDS: &[Command] = &[Command::new(
    "resource confirm-stopped",
    "RESOURCE NODE [--force]",
    "Confirm manually that a resource is stopped on a node\n\nIf it is still running there, this can \
     corrupt data.",
    confirm_stopped,
)];

fn confirm_stopped(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [resource, node] = args.positionals() else {
        return Err(Error::Usage("name one resource and one node".to_owned()));
    };
    if !args.has_option("--force") {
        return Err(Error::Refused(format!(
            "if {resource} is still running on {node}, it can run twice and data can be lost. After \
             verifying that it is stopped, repeat the command with --force"
        )));
    }
    let confirmation = ConfirmStopped {
        resource: (*resource).into(),
        node: (*node).into(),
        by: Default::default(),
    };
    Client::connect()?.submit(&ClientRequest::ConfirmStopped(confirmation))?;
    out!("{resource} is confirmed as stopped on {node}.");
    Ok(())
}
