//! `rota sandbox down`: kills all sandbox processes and deletes the sandbox's files.

use std::fs;

use rota_client::out;
use rota_edit::error::Error;

use super::layout::{SANDBOX_ENV_VAR, Sandbox, check_owned_dir, file_error};
use super::processes::{ProcessFilter, kill_all};

/// Destroys this user's sandbox, regardless of its state.
///
/// # Errors
/// When a process or a file cannot be removed.
pub fn destroy_sandbox() -> Result<(), Error> {
    let dir = Sandbox::configured_dir();
    if !dir.is_absolute() {
        return Err(Error::Usage(format!("{SANDBOX_ENV_VAR} must be an absolute path")));
    }
    kill_all(ProcessFilter::UnderDir(&dir))?;
    if !check_owned_dir(&dir)? {
        out!("There is no sandbox.");
        return Ok(());
    }
    // Delete only a directory that `sandbox up` created: the environment may name another one by mistake.
    if !dir.join("network").exists() && fs::read_dir(&dir).is_ok_and(|mut all| all.next().is_some())
    {
        return Err(Error::Refused(format!(
            "directory {} was not removed, because it is not a sandbox directory",
            dir.display()
        )));
    }
    fs::remove_dir_all(&dir).map_err(|error| file_error("deleting", &dir, &error))?;
    out!("Removed the sandbox in {}.", dir.display());
    Ok(())
}
