//! Commands on this host's Raft store. `rotad` carries them out, as only it can read a store.

use std::process::{Command, ExitCode};

use super::sibling;
use crate::args;
use crate::args::Words;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[args::Command] = &[
    args::Command::with_code(
        "cluster recover",
        "[--yes] [--force] [--config DIR]",
        "Rebuild the cluster from this node's disk after the majority is permanently lost",
        recover,
    ),
    args::Command::with_code(
        "cluster restore",
        "[--config DIR]",
        "Restore the newest saved configuration after every node has lost its Raft log",
        restore,
    ),
    args::Command::with_code(
        "cluster resync",
        "[--config DIR]",
        "Make this stopped node replace its diverged cluster state with the DC's",
        resync,
    ),
    args::Command::with_code(
        "cluster export-store",
        "STORE [--config DIR]",
        "Print the CIB from an old Raft log that Rota kept on this host",
        export,
    ),
];

/// `rota cluster recover`
///
/// # Errors
/// When `rotad` cannot be run.
pub fn recover(words: &Words<'_>) -> Result<ExitCode, Error> {
    let flags = ["--yes", "--force"].into_iter().filter(|flag| words.has(flag));
    rotad(words, ["recover"].into_iter().chain(flags))
}

/// `rota cluster restore`
fn restore(words: &Words<'_>) -> Result<ExitCode, Error> {
    rotad(words, ["restore"])
}

/// `rota cluster resync`
///
/// # Errors
/// When `rotad` cannot be run.
pub fn resync(words: &Words<'_>) -> Result<ExitCode, Error> {
    rotad(words, ["resync"])
}

/// `rota cluster export-store STORE`
///
/// # Errors
/// When `rotad` cannot be run.
pub fn export(words: &Words<'_>) -> Result<ExitCode, Error> {
    let [store] = words.words() else {
        return Err(Error::Usage(
            "expected exactly one argument: the directory of the Raft log to export. If Rota has kept an old log, \
             'rota status' shows its directory"
                .into(),
        ));
    };
    rotad(words, ["export-store", "--", store])
}

/// Runs `rotad` with these arguments on this host's settings.
pub(crate) fn rotad<'a>(
    words: &Words<'_>,
    args: impl IntoIterator<Item = &'a str>,
) -> Result<ExitCode, Error> {
    let directory = crate::host::directory(words.value("--config"));
    let program = sibling("rotad");
    let status =
        Command::new(&program).arg("--config").arg(directory.path()).args(args).status().map_err(
            |error| Error::File(format!("could not run {}: {error}", program.display())),
        )?;
    Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
