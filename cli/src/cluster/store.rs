//! Commands on this host's Raft store. `rotad` carries them out, as only it can read a store.

use std::process::{Command, ExitCode};

use super::sibling;
use crate::commands::Words;
use crate::error::Error;

/// `rota cluster recover`
///
/// # Errors
/// When `rotad` cannot be run.
pub fn recover(words: &Words<'_>) -> Result<ExitCode, Error> {
    let flags = ["--yes", "--force"].into_iter().filter(|flag| words.has(flag));
    rotad(words, ["recover"].into_iter().chain(flags))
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
            "give the directory of one store, as 'rota status' names it".into(),
        ));
    };
    rotad(words, ["export-store", "--", store])
}

fn rotad<'a>(
    words: &Words<'_>,
    args: impl IntoIterator<Item = &'a str>,
) -> Result<ExitCode, Error> {
    let directory = crate::live::directory(words.value("--config"));
    let program = sibling("rotad");
    let status =
        Command::new(&program).arg("--config").arg(directory.path()).args(args).status().map_err(
            |error| Error::File(format!("could not run {}: {error}", program.display())),
        )?;
    Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
