//! Checks that the agent and the server's configuration use the same data directory.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::mark::Mark;
use crate::ocf::{Call, Failure, OcfCode};
use crate::process::done;

/// How long it may take to read some small files.
const PATIENCE: Duration = Duration::from_secs(10);

/// If `datadir` is not set, checks that its default matches the server's configuration. The default directory may be
/// empty or hold only the package's databases, and a new cluster would be bootstrapped from that. The check is skipped
/// for a directory that has already been used.
///
/// # Errors
/// If the directories differ.
pub fn check(call: &Call, datadir: &Path, mark: &Mark) -> Result<(), Failure> {
    if call.variable("OCF_RESKEY_datadir").is_some() || mark.read()?.is_some() {
        return Ok(());
    }
    let mut tool = Command::new("my_print_defaults");
    if let Some(config) = call.text("config") {
        tool.arg(format!("--defaults-file={config}"));
    }
    let said = match done(tool.arg("--mysqld"), PATIENCE) {
        Ok(said) => said,
        Err(failure) => {
            eprintln!(
                "could not read the database's options with my_print_defaults; assuming that the \
                 data directory is {}: {failure}",
                datadir.display()
            );
            return Ok(());
        }
    };
    match configured(&said) {
        Some(other) if real(other) != real(datadir) => {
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

/// The last `--datadir` option wins.
fn configured(said: &str) -> Option<&Path> {
    said.lines().filter_map(|line| line.strip_prefix("--datadir=")).next_back().map(Path::new)
}

/// Resolves symbolic links.
fn real(path: &Path) -> PathBuf {
    fs::canonicalize(path).unwrap_or_else(|_| path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_datadir_option_wins() {
        let said = "--user=mysql\n--datadir=/a\n--datadir=/b/\n--basedir=/usr\n";
        assert_eq!(configured(said), Some(Path::new("/b")));
        assert_eq!(configured("--user=mysql"), None);
    }
}
