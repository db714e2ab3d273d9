//! A persistent marker file next to a service's data directory. Without it, an unmounted disk looks like an empty one
//! after a power failure, and a partial copy looks complete.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::fd::AsRawFd as _;
use std::path::{Path, PathBuf};

use rota_atomic_file::AtomicFile;

use crate::ocf::Failure;

/// The recorded state of the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Known {
    /// A copy from other nodes is pending or in progress.
    Joins,
    /// The node is a member, but some data is not yet replicated to it.
    Grows,
    /// The service has run with this data.
    Served,
}

impl Known {
    fn text(self) -> &'static str {
        match self {
            Self::Joins => "joins",
            Self::Grows => "grows",
            Self::Served => "served",
        }
    }
}

/// The suffix written when the data is on a separate mount.
const OWN_DISK: &str = ", on a disk of its own";

/// The marker file.
pub struct Mark {
    path: PathBuf,
    data: PathBuf,
}

impl Mark {
    /// The marker for `data`. It is stored next to `home`, which is `data` or an ancestor, so it stays visible when the
    /// data's disk is not mounted.
    pub fn beside(home: &Path, data: PathBuf) -> Self {
        let mut name = home.file_name().unwrap_or_default().to_owned();
        name.push(".rota");
        Self { path: home.with_file_name(name), data }
    }

    /// The recorded state, or `None` if there is no marker, as for data from an older version.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read(&self) -> Result<Option<Known>, Failure> {
        match fs::read_to_string(&self.path) {
            Ok(text) => {
                let all = [Known::Joins, Known::Grows, Known::Served];
                Ok(all.into_iter().find(|known| text.starts_with(known.text())))
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(self.cannot(&error)),
        }
    }

    /// Writes the marker. If that fails, removes it, because the old content would be wrong.
    ///
    /// # Errors
    /// If the removal fails too.
    pub fn write(&self, known: Known) -> Result<(), Failure> {
        let where_it_is = if self.is_apart().unwrap_or(false) { OWN_DISK } else { "" };
        let text = format!("{}{where_it_is}\n", known.text());
        if fs::read_to_string(&self.path).is_ok_and(|old| old == text) {
            return Ok(());
        }
        let Err(error) = AtomicFile::new(&self.path).replace_durably(text.as_bytes()) else {
            return Ok(());
        };
        eprintln!("could not write {}, continuing without it: {error}", self.path.display());
        self.remove()
    }

    /// Removes the marker if it exists.
    ///
    /// # Errors
    /// If the removal fails.
    pub fn remove(&self) -> Result<(), Failure> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(self.cannot(&error)),
            _ => Ok(()),
        }
    }

    /// Checks that the data's disk is mounted. The bare mount point is empty or holds stale data.
    ///
    /// # Errors
    /// If the data was on a separate mount and no longer is.
    pub fn check_disk(&self) -> Result<(), Failure> {
        let text = fs::read_to_string(&self.path).unwrap_or_default();
        if !text.trim_end().ends_with(OWN_DISK)
            || self.is_apart().map_err(|error| self.cannot(&error))?
        {
            return Ok(());
        }
        Err(self.missing())
    }

    /// The failure for data that has disappeared.
    pub fn missing(&self) -> Failure {
        let (data, mark) = (self.data.display(), self.path.display());
        Failure::generic(format!(
            "the data directory {data} has lost its contents: check that its disk is mounted. If \
             the data is permanently lost, remove {mark}; the next start then copies the data \
             from another node"
        ))
    }

    /// Whether the marker and the data are on different mounts. Comparing device numbers would miss a bind mount.
    fn is_apart(&self) -> io::Result<bool> {
        let beside = self.path.parent().unwrap_or(Path::new("/"));
        Ok(mount(&self.data)? != mount(beside)?)
    }

    fn cannot(&self, error: &io::Error) -> Failure {
        Failure::generic(format!("{}: {error}", self.path.display()))
    }
}

/// The proc(5) mount ID of a directory, or of its nearest existing ancestor.
fn mount(directory: &Path) -> io::Result<Option<String>> {
    for place in directory.ancestors() {
        let opened = match File::open(place) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            opened => opened?,
        };
        let info = fs::read_to_string(format!("/proc/self/fdinfo/{}", opened.as_raw_fd()))?;
        return Ok(info.lines().find(|line| line.starts_with("mnt_id:")).map(str::to_owned));
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unmounted_disk_is_detected() {
        let directory = tempfile::tempdir().unwrap();
        let data = directory.path().join("data");
        let mark = Mark::beside(&data, data.clone());
        assert_eq!(mark.read().unwrap(), None);
        mark.write(Known::Served).unwrap();
        assert_eq!(mark.read().unwrap(), Some(Known::Served));
        // The marker and the data are on the same mount.
        mark.check_disk().unwrap();
        let file = directory.path().join("data.rota");
        fs::write(&file, format!("served{OWN_DISK}\n")).unwrap();
        assert_eq!(mark.read().unwrap(), Some(Known::Served));
        let why = mark.check_disk().unwrap_err().reason;
        assert!(why.contains(file.to_str().unwrap()), "{why}");
    }

    #[test]
    fn mount_points_are_recognised() {
        let is_apart = |path: &str| Mark::beside(Path::new(path), path.into()).is_apart().unwrap();
        assert!(is_apart("/proc"));
        assert!(!is_apart("/proc/self"));
        assert!(!is_apart("/proc/self/missing"));
    }
}
