//! The tools that agents call, such as `crm_attribute`. Without them no promotion score can be set.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Links the tools in the run directory to the `rota` beside `daemon`. Logs a failure.
pub fn install_tools(daemon: &Path, run_dir: &Path) -> Option<PathBuf> {
    let rota = daemon.with_file_name("rota");
    let dir = run_dir.join("tools");
    let result = Command::new(&rota)
        .args(["compat", "install"])
        .arg(&dir)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .output();
    match result {
        Ok(output) if output.status.success() => return Some(dir),
        Ok(output) => {
            let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
            tracing::warn!(program = %rota.display(), stderr, "could not install the tools for agents");
        }
        Err(error) => {
            tracing::warn!(%error, program = %rota.display(), "could not install the tools for agents")
        }
    }
    None
}
