//! What an agent knows of a service's data beyond a boot: a word in a file beside them. After a
//! power-cut a disk that is not mounted looks like an empty one, and half a copy like a whole one.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::os::fd::AsRawFd as _;
use std::path::{Path, PathBuf};

use crate::ocf::Failure;

/// What is known of the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Known {
    /// They are being copied from other nodes, or were to be.
    Joins,
    /// They are those of a member, and some of what the others have is not copied yet.
    Grows,
    /// The service has served with them.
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

/// What follows when the data are on a disk of their own.
const OWN_DISK: &str = ", on a disk of its own";

/// The file.
pub struct Mark {
    path: PathBuf,
    data: PathBuf,
}

impl Mark {
    /// The mark of `data`, beside the directory `home`: themselves, or what they are in. There it is
    /// seen without their disk.
    pub fn beside(home: &Path, data: PathBuf) -> Self {
        let mut name = home.file_name().unwrap_or_default().to_owned();
        name.push(".rota");
        Self { path: home.with_file_name(name), data }
    }

    /// What is known; nothing where there is no mark, as of data from before there were any.
    ///
    /// # Errors
    /// The disk's.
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

    /// Writes it anew. Where that cannot be done there is none from then on: an old one would be wrong.
    ///
    /// # Errors
    /// When the old one cannot be removed either.
    pub fn write(&self, known: Known) -> Result<(), Failure> {
        let where_it_is = if self.is_apart().unwrap_or(false) { OWN_DISK } else { "" };
        let text = format!("{}{where_it_is}\n", known.text());
        if fs::read_to_string(&self.path).is_ok_and(|old| old == text) {
            return Ok(());
        }
        let Err(error) = self.replace(&text) else { return Ok(()) };
        eprintln!("could not write {}, continuing without it: {error}", self.path.display());
        self.remove()
    }

    /// At any moment of a power-cut there is the old one or the new one.
    fn replace(&self, text: &str) -> io::Result<()> {
        let mut next = self.path.clone().into_os_string();
        next.push(".next");
        let mut file = File::create(&next)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(&next, &self.path)?;
        File::open(self.path.parent().unwrap_or(Path::new("/")))?.sync_all()
    }

    /// Removes it; that there is none is no error.
    ///
    /// # Errors
    /// The disk's.
    pub fn remove(&self) -> Result<(), Failure> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(self.cannot(&error)),
            _ => Ok(()),
        }
    }

    /// Whether the disk is there that the data were on. What is found without it is of before it was
    /// first mounted, or nothing.
    ///
    /// # Errors
    /// When they were on one of their own and are not now.
    pub fn check_disk(&self) -> Result<(), Failure> {
        let text = fs::read_to_string(&self.path).unwrap_or_default();
        if !text.trim_end().ends_with(OWN_DISK)
            || self.is_apart().map_err(|error| self.cannot(&error))?
        {
            return Ok(());
        }
        Err(self.missing())
    }

    /// Data are not there that have been.
    pub fn missing(&self) -> Failure {
        let (data, mark) = (self.data.display(), self.path.display());
        Failure::generic(format!(
            "the data directory {data} has lost its contents: check that its disk is mounted. If \
             the data is permanently lost, remove {mark}; the next start then copies the data \
             from another node"
        ))
    }

    /// Whether there is a mount between the mark and the data. The number of the device would not do:
    /// a directory of the same disk can be mounted there.
    fn is_apart(&self) -> io::Result<bool> {
        let beside = self.path.parent().unwrap_or(Path::new("/"));
        Ok(mount(&self.data)? != mount(beside)?)
    }

    fn cannot(&self, error: &io::Error) -> Failure {
        Failure::generic(format!("{}: {error}", self.path.display()))
    }
}

/// The mount that a directory is in, as proc(5) numbers them; of one that is missing, the one that it
/// would be made in.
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
    fn a_disk_that_is_not_mounted_is_missed() {
        let directory = tempfile::tempdir().unwrap();
        let data = directory.path().join("data");
        let mark = Mark::beside(&data, data.clone());
        assert_eq!(mark.read().unwrap(), None);
        mark.write(Known::Served).unwrap();
        assert_eq!(mark.read().unwrap(), Some(Known::Served));
        // The disk of the mark is the data's.
        mark.check_disk().unwrap();
        let file = directory.path().join("data.rota");
        fs::write(&file, format!("served{OWN_DISK}\n")).unwrap();
        assert_eq!(mark.read().unwrap(), Some(Known::Served));
        let why = mark.check_disk().unwrap_err().reason;
        assert!(why.contains(file.to_str().unwrap()), "{why}");
    }

    #[test]
    fn what_is_mounted_is_told_from_what_is_not() {
        let is_apart = |path: &str| Mark::beside(Path::new(path), path.into()).is_apart().unwrap();
        assert!(is_apart("/proc"));
        assert!(!is_apart("/proc/self"));
        assert!(!is_apart("/proc/self/missing"));
    }
}
