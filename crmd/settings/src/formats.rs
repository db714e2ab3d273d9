//! The versions of the formats in a host's directories.
//!
//! Each directory has a `formats.toml`. The versions are kept beside the files, not inside them,
//! because releases before 0.2 refuse unknown content and a rollback has to work. Those releases
//! wrote no `formats.toml`, and no format newer than listed here.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The name of the file that lists the format versions in each directory.
pub const FILE: &str = "formats.toml";

/// The newest version of each format that this release reads and writes in one directory.
#[derive(Clone, Copy, Debug)]
pub struct Formats(&'static [(&'static str, u32)]);

/// The format versions of the configuration directory.
pub const CONFIG: Formats = Formats(&[("settings", 1), ("keys", 1), ("roster", 1), ("markers", 1)]);
/// The format versions of the state directory.
pub const STATE: Formats =
    Formats(&[("store", 2), ("history", 1), ("plan-inputs", 1), ("level", 1), ("markers", 1)]);
/// The format versions of the run directory.
pub const RUN: Formats = Formats(&[("memory", 1), ("journal", 1), ("markers", 1)]);

/// A directory holds data of a later release.
#[derive(Debug, thiserror::Error)]
#[error(
    "according to file {}, the '{format}' data was written by a newer Rota release (format version {found}; this \
     release reads up to version {supported}); install the newer release",
    file.display()
)]
pub struct FormatTooNew {
    file: PathBuf,
    format: &'static str,
    found: u32,
    supported: u32,
}

impl Formats {
    /// Checks that this release can read the directory. A missing or damaged list does not stop a
    /// daemon: each reader still validates its own file.
    ///
    /// # Errors
    /// When a format is newer than this release.
    pub fn check(self, directory: &Path) -> Result<(), FormatTooNew> {
        let versions = read_versions(directory);
        self.0.iter().try_for_each(|&(format, supported)| match versions.get(format) {
            Some(&found) if found > supported => {
                Err(FormatTooNew { file: directory.join(FILE), format, found, supported })
            }
            _ => Ok(()),
        })
    }

    /// Adds any missing formats to the directory's `formats.toml`.
    ///
    /// # Errors
    /// When the list cannot be written.
    pub fn record(self, directory: &Path) -> io::Result<()> {
        let mut versions = read_versions(directory);
        if self.0.iter().all(|(format, _)| versions.contains_key(*format)) {
            return Ok(());
        }
        for &(format, version) in self.0 {
            versions.entry(format.to_owned()).or_insert(version);
        }
        let text = toml::to_string(&versions).map_err(io::Error::other)?;
        let mut file = fs::File::create(directory.join(FILE))?;
        file.write_all(
            format!("# Written by rotad: format versions in this directory.\n{text}").as_bytes(),
        )
    }
}

fn read_versions(directory: &Path) -> BTreeMap<String, u32> {
    let text = fs::read_to_string(directory.join(FILE)).unwrap_or_default();
    toml::from_str(&text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_newer_format_is_refused_and_stays_listed() {
        let directory = tempfile::tempdir().unwrap();
        let directory = directory.path();
        STATE.check(directory).unwrap();
        fs::write(directory.join(FILE), "history = 2\n").unwrap();
        STATE.record(directory).unwrap();
        assert_eq!(read_versions(directory)["store"], 2);
        let error = STATE.check(directory).unwrap_err().to_string();
        assert!(
            error.contains("'history' data was written by a newer Rota release (format version 2"),
            "{error}"
        );
        RUN.check(directory).unwrap();
    }
}
