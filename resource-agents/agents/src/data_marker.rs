//! A persistent marker file next to a service's data directory. Without it, an unmounted disk looks like an empty one
//! after a power failure, and a partial copy looks complete.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::fd::AsRawFd as _;
use std::path::{Path, PathBuf};

use rota_system::atomic_file::AtomicFile;

use crate::ocf::Failure;

/// The recorded state of the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DataState {
    /// A copy from other nodes is pending or in progress.
    Joins,
    /// The node is a member, but some data is not yet replicated to it.
    Grows,
    /// The service has run with this data.
    Served,
}

impl DataState {
    fn as_str(self) -> &'static str {
        match self {
            Self::Joins => "joins",
            Self::Grows => "grows",
            Self::Served => "served",
        }
    }
}

/// The text appended to the marker file when the data is on a separate mount.
const SEPARATE_MOUNT_SUFFIX: &str = ", on a disk of its own";

/// The marker file.
pub struct DataMarker {
    path: PathBuf,
    data_dir: PathBuf,
}

impl DataMarker {
    /// The marker for `data_dir`. It is stored next to `home`, which is `data_dir` or an ancestor, so it stays visible when the
    /// data's disk is not mounted.
    pub fn next_to(home: &Path, data_dir: PathBuf) -> Self {
        let mut name = home.file_name().unwrap_or_default().to_owned();
        name.push(".rota");
        Self { path: home.with_file_name(name), data_dir }
    }

    /// The recorded state, or `None` if there is no marker, as for data from an older version.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read(&self) -> Result<Option<DataState>, Failure> {
        match fs::read_to_string(&self.path) {
            Ok(text) => {
                let all = [DataState::Joins, DataState::Grows, DataState::Served];
                Ok(all.into_iter().find(|state| text.starts_with(state.as_str())))
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(self.io_failure(&error)),
        }
    }

    /// Writes the marker. If that fails, removes it, because the old content would be wrong.
    ///
    /// # Errors
    /// If the marker can be neither written nor removed.
    pub fn write(&self, state: DataState) -> Result<(), Failure> {
        let suffix =
            if self.is_on_separate_mount().unwrap_or(false) { SEPARATE_MOUNT_SUFFIX } else { "" };
        let text = format!("{}{suffix}\n", state.as_str());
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
            Err(error) if error.kind() != ErrorKind::NotFound => Err(self.io_failure(&error)),
            _ => Ok(()),
        }
    }

    /// Checks that the data's disk is mounted. The bare mount point is empty or holds stale data.
    ///
    /// # Errors
    /// If the data was on a separate mount and no longer is.
    pub fn check_disk_mounted(&self) -> Result<(), Failure> {
        let text = fs::read_to_string(&self.path).unwrap_or_default();
        if !text.trim_end().ends_with(SEPARATE_MOUNT_SUFFIX)
            || self.is_on_separate_mount().map_err(|error| self.io_failure(&error))?
        {
            return Ok(());
        }
        Err(self.data_missing_failure())
    }

    /// The failure for data that has disappeared.
    pub fn data_missing_failure(&self) -> Failure {
        let (data, marker) = (self.data_dir.display(), self.path.display());
        Failure::generic(format!(
            "the data directory {data} has lost its contents: check that its disk is mounted. If \
             the data is permanently lost, remove {marker}; the next start then copies the data \
             from another node"
        ))
    }

    /// Whether the marker and the data are on different mounts. Comparing device numbers would miss a bind mount.
    fn is_on_separate_mount(&self) -> io::Result<bool> {
        let parent = self.path.parent().unwrap_or(Path::new("/"));
        Ok(mount_id(&self.data_dir)? != mount_id(parent)?)
    }

    fn io_failure(&self, error: &io::Error) -> Failure {
        Failure::generic(format!("{}: {error}", self.path.display()))
    }
}

/// The proc(5) mount ID of a directory, or of its nearest existing ancestor.
fn mount_id(directory: &Path) -> io::Result<Option<String>> {
    for ancestor in directory.ancestors() {
        let opened = match File::open(ancestor) {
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
        let marker = DataMarker::next_to(&data, data.clone());
        assert_eq!(marker.read().unwrap(), None);
        marker.write(DataState::Served).unwrap();
        assert_eq!(marker.read().unwrap(), Some(DataState::Served));
        // The marker and the data are on the same mount.
        marker.check_disk_mounted().unwrap();
        let file = directory.path().join("data.rota");
        fs::write(&file, format!("served{SEPARATE_MOUNT_SUFFIX}\n")).unwrap();
        assert_eq!(marker.read().unwrap(), Some(DataState::Served));
        let why = marker.check_disk_mounted().unwrap_err().reason;
        assert!(why.contains(file.to_str().unwrap()), "{why}");
    }

    #[test]
    fn mount_points_are_recognised() {
        let is_apart = |path: &str| {
            DataMarker::next_to(Path::new(path), path.into()).is_on_separate_mount().unwrap()
        };
        assert!(is_apart("/proc"));
        assert!(!is_apart("/proc/self"));
        assert!(!is_apart("/proc/self/missing"));
    }
}
