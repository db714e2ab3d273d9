//! Checks that the agent and the server's configuration use the same data directory.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::data_marker::DataMarker;
use crate::ocf::{AgentCall, Failure, OcfCode};
use crate::process::run_checked;

/// The timeout of `my_print_defaults`, which only reads a few small files.
const TOOL_TIMEOUT: Duration = Duration::from_secs(10);

/// If `datadir` is not set, checks that its default matches the server's configuration. The default directory may be
/// empty or hold only the package's databases, and a new cluster would be bootstrapped from that. The check is skipped
/// for a directory that has already been used.
///
/// # Errors
/// If the directories differ.
pub fn check_matches_config(
    call: &AgentCall,
    datadir: &Path,
    marker: &DataMarker,
) -> Result<(), Failure> {
    if call.env_var("OCF_RESKEY_datadir").is_some() || marker.read()?.is_some() {
        return Ok(());
    }
    let mut tool = Command::new("my_print_defaults");
    if let Some(config) = call.param("config") {
        tool.arg(format!("--defaults-file={config}"));
    }
    let output = match run_checked(tool.arg("--mysqld"), TOOL_TIMEOUT) {
        Ok(output) => output,
        Err(failure) => {
            eprintln!(
                "could not read the database's options with my_print_defaults; assuming that the \
                 data directory is {}: {failure}",
                datadir.display()
            );
            return Ok(());
        }
    };
    match parse_datadir_option(&output) {
        Some(other) if canonical_path(other) != canonical_path(datadir) => {
            let (other, datadir) = (other.display(), datadir.display());
            let reason = format!(
                "the server's configuration sets the data directory to {other}, not \
                     {datadir}: correct the parameter datadir"
            );
            Err(Failure::new(OcfCode::InvalidParameter, reason))
        }
        _ => Ok(()),
    }
}

/// Extracts the data directory from the output of `my_print_defaults`. The last `--datadir` wins.
fn parse_datadir_option(output: &str) -> Option<&Path> {
    output.lines().filter_map(|line| line.strip_prefix("--datadir=")).next_back().map(Path::new)
}

/// Resolves symbolic links.
fn canonical_path(path: &Path) -> PathBuf {
    fs::canonicalize(path).unwrap_or_else(|_| path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_datadir_option_wins() {
        let output = "--user=mysql\n--datadir=/a\n--datadir=/b/\n--basedir=/usr\n";
        assert_eq!(parse_datadir_option(output), Some(Path::new("/b")));
        assert_eq!(parse_datadir_option("--user=mysql"), None);
    }
}
