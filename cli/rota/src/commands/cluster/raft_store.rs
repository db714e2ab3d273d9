//! Commands on this host's Raft store. They delegate to `rotad`, the only program that can read the store.

use std::process::{Command, ExitCode};

use rota_client::command;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;

use super::sibling_program;

/// The commands of this module.
pub const COMMANDS: &[command::Command] = &[
    command::Command::with_exit_code(
        "cluster recover",
        "[--yes] [--force] [--config DIR]",
        "Rebuild the cluster from this node's disk after the majority is permanently lost",
        recover,
    ),
    command::Command::with_exit_code(
        "cluster restore",
        "[--config DIR]",
        "Restore the newest saved configuration after every node has lost its Raft log",
        restore,
    ),
    command::Command::with_exit_code(
        "cluster resync",
        "[--config DIR]",
        "Make this stopped node replace its diverged cluster state with the DC's",
        resync,
    ),
    command::Command::with_exit_code(
        "cluster export-store",
        "STORE [--config DIR]",
        "Print the CIB from an old Raft log that Rota kept on this host",
        export_store,
    ),
];

/// `rota cluster recover`
///
/// # Errors
/// When `rotad` cannot be run.
pub fn recover(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let flags = ["--yes", "--force"].into_iter().filter(|flag| args.has_option(flag));
    run_rotad(args, ["recover"].into_iter().chain(flags))
}

/// Runs `rota cluster restore`, which restores the newest saved configuration after all Raft logs are lost.
fn restore(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    run_rotad(args, ["restore"])
}

/// `rota cluster resync`
///
/// # Errors
/// When `rotad` cannot be run.
pub fn resync(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    run_rotad(args, ["resync"])
}

/// `rota cluster export-store STORE`
///
/// # Errors
/// When `rotad` cannot be run.
pub fn export_store(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let [store] = args.positionals() else {
        return Err(Error::Usage(
            "expected exactly one argument: the directory of the Raft log to export. If Rota has kept an old log, \
             'rota status' shows its directory"
                .into(),
        ));
    };
    run_rotad(args, ["export-store", "--", store])
}

/// Runs `rotad` with these arguments on this host's settings.
pub(crate) fn run_rotad<'a>(
    command_args: &CommandArgs<'_>,
    args: impl IntoIterator<Item = &'a str>,
) -> Result<ExitCode, Error> {
    let directory = rota_client::host::config_directory(command_args.value("--config"));
    let program = sibling_program("rotad");
    let status =
        Command::new(&program).arg("--config").arg(directory.path()).args(args).status().map_err(
            |error| Error::File(format!("could not run {}: {error}", program.display())),
        )?;
    Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
