//! Whether the agent and the server's own configuration mean the same databases.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::mark::Mark;
use crate::ocf::{Call, Code, Failure};
use crate::process::done;

/// How long it may take to read some small files.
const PATIENCE: Duration = Duration::from_secs(10);

/// Who sets no `datadir` means what the configuration says. In the default place there may be nothing, or
/// what came with the package, and a new cluster would begin with that. Where the server has served
/// already, it goes on.
///
/// # Errors
/// When they differ.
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
            Err(Failure::new(Code::Arguments, reason))
        }
        _ => Ok(()),
    }
}

/// Of several the last one counts.
fn configured(said: &str) -> Option<&Path> {
    said.lines().filter_map(|line| line.strip_prefix("--datadir=")).next_back().map(Path::new)
}

/// Without links on the way.
fn real(path: &Path) -> PathBuf {
    fs::canonicalize(path).unwrap_or_else(|_| path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_place_counts() {
        let said = "--user=mysql\n--datadir=/a\n--datadir=/b/\n--basedir=/usr\n";
        assert_eq!(configured(said), Some(Path::new("/b")));
        assert_eq!(configured("--user=mysql"), None);
    }
}
