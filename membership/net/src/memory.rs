//! Keeps a process in RAM, so that it never waits for a disk to load or swap in one of its pages.

use std::io;
use std::ops::Range;

use nix::sys::mman::{MlockAllFlags, mlockall};
use nix::sys::resource::{RLIM_INFINITY, Resource, getrlimit};

/// The bit of CAP_IPC_LOCK in a capability set (capability.h).
const CAP_IPC_LOCK: u32 = 14;

/// Loads and locks the program and its libraries. All other pages are locked on first use, so that merely reserved
/// stacks and arenas take no memory.
pub fn lock_memory() -> io::Result<()> {
    // Do not lock under a finite `RLIMIT_MEMLOCK`, which would make later allocations fail.
    if !may_lock_without_limit()? {
        return Err(io::Error::other(
            "the process has a limit on locked memory (RLIMIT_MEMLOCK) and lacks the capability \
             CAP_IPC_LOCK; remove the limit or grant the capability",
        ));
    }
    let on_fault = MlockAllFlags::from_bits_retain(libc::MCL_ONFAULT);
    mlockall(MlockAllFlags::MCL_CURRENT | MlockAllFlags::MCL_FUTURE | on_fault)?;
    let maps = std::fs::read("/proc/self/maps")?;
    String::from_utf8_lossy(&maps).lines().filter_map(readable_file_mapping).try_for_each(load)
}

/// Parses a line of `/proc/PID/maps`: addresses, permissions, offset, device and inode.
fn readable_file_mapping(line: &str) -> Option<Range<usize>> {
    let mut fields = line.split_whitespace();
    let (start, end) = fields.next()?.split_once('-')?;
    let (permissions, inode) = (fields.next()?, fields.nth(2)?);
    let address = |hex| usize::from_str_radix(hex, 16).ok();
    (permissions.starts_with('r') && inode != "0").then_some(address(start)?..address(end)?)
}

#[expect(unsafe_code, reason = "mlock takes an address")]
fn load(pages: Range<usize>) -> io::Result<()> {
    // SAFETY: the call changes no memory, and fails if the range is not mapped.
    match unsafe { libc::mlock(std::ptr::without_provenance(pages.start), pages.len()) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

fn may_lock_without_limit() -> io::Result<bool> {
    let (soft, _hard) = getrlimit(Resource::RLIMIT_MEMLOCK)?;
    if soft == RLIM_INFINITY {
        return Ok(true);
    }
    let status = std::fs::read_to_string("/proc/self/status")?;
    let effective = status.lines().find_map(|line| line.strip_prefix("CapEff:"));
    let bits = effective.and_then(|hex| u64::from_str_radix(hex.trim(), 16).ok());
    Ok(bits.is_some_and(|bits| bits & (1 << CAP_IPC_LOCK) != 0))
}
