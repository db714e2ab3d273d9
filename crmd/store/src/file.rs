//! System calls on the log's file: locking, reserving space, and reading past the page cache.

use std::fs::{File, TryLockError};
use std::io;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

use nix::fcntl::{FallocateFlags, OFlag, PosixFadviseAdvice, fallocate, posix_fadvise};
use nix::libc;
use nix::sys::statvfs::fstatvfs;
use nix::unistd::geteuid;

use crate::Error;

/// The disk space reserved per file. The log is compacted at 8 MiB, and redb doubles its file when it grows.
const RESERVE_BYTES: u64 = 32 << 20;

/// On a small file system, one file reserves at most this fraction.
const RESERVE_DIVISOR: u64 = 8;

/// Direct I/O needs buffers and lengths that are multiples of the device's block size.
const ALIGNMENT: usize = 4_096;

/// Takes the exclusive lock that redb also takes.
pub fn lock_exclusive(file: File) -> Result<File, Error> {
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Err(Error::InUse),
        // Ignore other errors: NFS cannot lock a directory, or a file that is open for reading.
        Ok(()) | Err(TryLockError::Error(_)) => Ok(file),
    }
}

/// Opens an empty file with space reserved beyond its end. An empty file keeps its reservation.
pub fn open_reserved(path: &Path) -> io::Result<File> {
    let mut options = File::options();
    let file =
        options.read(true).write(true).create(true).truncate(false).mode(0o600).open(path)?;
    if file.metadata()?.len() > 0 {
        file.set_len(0)?;
    }
    disable_copy_on_write(&file);
    reserve(&file);
    Ok(file)
}

/// Makes btrfs overwrite an empty file's future blocks in place. With copy-on-write, each overwrite needs space outside
/// the reservation. Other file systems refuse or ignore the flag.
#[expect(unsafe_code, reason = "nix has no wrapper for the inode flags")]
fn disable_copy_on_write(file: &File) {
    /// See ioctl_iflags(2).
    const FS_NOCOW_FL: libc::c_int = 0x0080_0000;
    let (fd, mut flags): (_, libc::c_int) = (file.as_raw_fd(), 0);
    // SAFETY: both calls take a pointer to an `int`, which outlives them.
    unsafe {
        if libc::ioctl(fd, libc::FS_IOC_GETFLAGS, &raw mut flags) == 0 && flags & FS_NOCOW_FL == 0 {
            flags |= FS_NOCOW_FL;
            libc::ioctl(fd, libc::FS_IOC_SETFLAGS, &raw const flags);
        }
    }
}

/// Preallocates disk space for the file, as far as possible. Without it, writes fail once the disk is full.
pub fn reserve(file: &File) {
    let reserve = || -> io::Result<()> {
        let (disk, allocated) = (fstatvfs(file)?, file.metadata()?.blocks() * 512);
        let bytes = |blocks: u64| blocks.saturating_mul(disk.fragment_size());
        let free = if geteuid().is_root() { disk.blocks_free() } else { disk.blocks_available() };
        let possible = allocated.saturating_add(bytes(free));
        let wanted = RESERVE_BYTES.min(bytes(disk.blocks()) / RESERVE_DIVISOR).min(possible);
        if allocated < wanted {
            fallocate(file, FallocateFlags::FALLOC_FL_KEEP_SIZE, 0, wanted.cast_signed())?;
        }
        Ok(())
    };
    if let Err(error) = reserve() {
        tracing::debug!(%error, "could not reserve disk space for the Raft log");
    }
}

/// Reads a file from the device, bypassing the page cache.
pub fn read_uncached(path: &Path) -> io::Result<Vec<u8>> {
    match read_direct(path) {
        // The file system has no direct I/O.
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => {
            posix_fadvise(File::open(path)?, 0, 0, PosixFadviseAdvice::POSIX_FADV_DONTNEED)?;
            std::fs::read(path)
        }
        result => result,
    }
}

fn read_direct(path: &Path) -> io::Result<Vec<u8>> {
    let file = File::options().read(true).custom_flags(OFlag::O_DIRECT.bits()).open(path)?;
    let length = usize::try_from(file.metadata()?.len()).map_err(io::Error::other)?;
    let mut bytes = vec![0; length + ALIGNMENT];
    let start = bytes.as_ptr().addr().wrapping_neg() % ALIGNMENT;
    file.read_exact_at(&mut bytes[start..start + length], 0)?;
    bytes.drain(..start);
    bytes.truncate(length);
    Ok(bytes)
}

/// A file for redb that never shrinks, because truncating it would release its reservation. redb
/// opens a file that is longer than its header says.
#[derive(Debug)]
pub struct ReservedFile {
    file: File,
    /// The length that redb has set.
    length: AtomicU64,
}

impl ReservedFile {
    /// Wraps an empty file.
    pub const fn new(file: File) -> Self {
        Self { file, length: AtomicU64::new(0) }
    }
}

impl redb::StorageBackend for ReservedFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.length.load(Ordering::SeqCst))
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(out, offset)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        let (old, actual) = (self.len()?, self.file.metadata()?.len());
        // redb expects new space to be zeroed.
        let reused = length.min(actual).saturating_sub(old);
        self.write(old, &vec![0; usize::try_from(reused).map_err(io::Error::other)?])?;
        if length > actual {
            self.file.set_len(length)?;
        }
        self.length.store(length, Ordering::SeqCst);
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.file.write_all_at(data, offset)
    }
}
