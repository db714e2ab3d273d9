//! Atomic file replacement: readers see either the old content or all of the new.
//!
//! The content is written to `.NAME.new` in the same directory, which is then renamed to `NAME`. The temporary name is
//! fixed so that the next write removes what a crash has left behind.

use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _, fchown};
use std::path::Path;

use tempfile::NamedTempFile;

const TEMPORARY_PREFIX: &str = ".";
const TEMPORARY_SUFFIX: &str = ".new";

/// A file to create or replace, and the attributes of its new version.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct AtomicFile<'a> {
    path: &'a Path,
    mode: Option<u32>,
    uid: Option<u32>,
    gid: Option<u32>,
    is_owner_required: bool,
    is_in_shared_directory: bool,
}

impl<'a> AtomicFile<'a> {
    /// Prepares to write `path`. By default the caller owns the file, and the umask determines its mode. A symlink is
    /// replaced, not followed.
    pub fn new(path: &'a Path) -> Self {
        Self {
            path,
            mode: None,
            uid: None,
            gid: None,
            is_owner_required: false,
            is_in_shared_directory: false,
        }
    }

    /// Sets the mode. The umask does not restrict the access of the group or of others.
    pub fn mode(self, mode: u32) -> Self {
        Self { mode: Some(mode), ..self }
    }

    /// Sets the owner, the group or both. The replacement fails if that is not permitted.
    pub fn owner(self, uid: Option<u32>, gid: Option<u32>) -> Self {
        Self { uid, gid, is_owner_required: true, ..self }
    }

    /// Sets the owner and the group if the caller may do so.
    pub fn owner_if_permitted(self, uid: u32, gid: u32) -> Self {
        Self { uid: Some(uid), gid: Some(gid), is_owner_required: false, ..self }
    }

    /// Marks the directory as not owned by Rota. The temporary name becomes random, because other writers may exist. A
    /// failed directory sync is ignored, because the directory may be unreadable or on any file system.
    pub fn in_shared_directory(self) -> Self {
        Self { is_in_shared_directory: true, ..self }
    }

    /// Replaces the file without waiting for the disk. This survives a crash of the process, but not a power cut.
    ///
    /// # Errors
    /// On an I/O error. The file is then unchanged.
    pub fn replace(self, content: &[u8]) -> io::Result<()> {
        self.write_temporary(content)?.persist(self.path)?;
        Ok(())
    }

    /// Replaces the file, and syncs it and its directory.
    ///
    /// # Errors
    /// On an I/O error. The file is then unchanged, unless only the sync of the directory failed.
    pub fn replace_durably(self, content: &[u8]) -> io::Result<()> {
        let temporary = self.write_temporary(content)?;
        temporary.as_file().sync_all()?;
        temporary.persist(self.path)?;
        let synced = File::open(self.directory()).and_then(|directory| directory.sync_all());
        if self.is_in_shared_directory { Ok(()) } else { synced }
    }

    fn directory(&self) -> &Path {
        self.path.parent().filter(|parent| *parent != Path::new("")).unwrap_or(Path::new("."))
    }

    fn write_temporary(&self, content: &[u8]) -> io::Result<NamedTempFile> {
        let mut prefix = OsString::from(TEMPORARY_PREFIX);
        prefix.push(self.path.file_name().unwrap_or_default());
        // The group and others get access only after the owner is set.
        let initial_mode = self.mode.map_or(0o666, |_| 0o600);
        let create = |path: &Path| {
            if !self.is_in_shared_directory {
                // Ignore a failure to remove a stale temporary file: `create_new` then reports the error.
                let _ = fs::remove_file(path);
            }
            File::options().write(true).create_new(true).mode(initial_mode).open(path)
        };
        let temporary = tempfile::Builder::new()
            .prefix(&prefix)
            .rand_bytes(if self.is_in_shared_directory { 6 } else { 0 })
            .suffix(TEMPORARY_SUFFIX)
            .make_in(self.directory(), create)?;
        let mut file = temporary.as_file();
        file.write_all(content)?;
        if self.uid.or(self.gid).is_some()
            && let Err(error) = fchown(file, self.uid, self.gid)
            && self.is_owner_required
        {
            return Err(error);
        }
        // Change the mode only if necessary, because some file systems refuse any chmod.
        if let Some(mode) = self.mode.filter(|mode| *mode != initial_mode) {
            file.set_permissions(Permissions::from_mode(mode))?;
        }
        Ok(temporary)
    }
}

/// Maps a temporary file's name to its target's name; `None` if the name is not that of a temporary file.
pub fn target_name(temporary_name: &str) -> Option<&str> {
    temporary_name.strip_prefix(TEMPORARY_PREFIX)?.strip_suffix(TEMPORARY_SUFFIX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stale_temporary_file_is_removed_and_not_followed() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("key");
        std::os::unix::fs::symlink("other", dir.path().join(".key.new")).unwrap();
        AtomicFile::new(&path).mode(0o660).replace_durably(b"new").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o660);
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
    }

    #[test]
    fn a_failure_returns_the_os_error_and_leaves_no_temporary_file() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("directory")).unwrap();
        for name in ["directory", "missing/file"] {
            let error = AtomicFile::new(&dir.path().join(name)).replace(b"new").unwrap_err();
            assert!(error.raw_os_error().is_some(), "{error}");
        }
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
    }

    #[test]
    fn other_files_in_a_shared_directory_are_kept() {
        let dir = tempfile::tempdir().unwrap();
        let other = dir.path().join(".cib.new");
        fs::write(&other, "other").unwrap();
        AtomicFile::new(&dir.path().join("cib")).in_shared_directory().replace(b"new").unwrap();
        assert_eq!(fs::read(other).unwrap(), b"other");
    }
}
