//! Real-time priority for the heartbeat thread, and memory that is not swapped out.

use std::io;

use nix::sys::mman::{MlockAllFlags, mlockall};
use nix::sys::resource::{RLIM_INFINITY, Resource, getrlimit};

/// The heartbeat thread's real-time priority: above ordinary threads, below the kernel's own (50 and 99).
const PRIORITY: i32 = 10;

/// The bit of CAP_IPC_LOCK in a capability set (capability.h).
const CAP_IPC_LOCK: u32 = 14;

/// The privileges that the thread was granted or refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Privileges {
    /// Round-robin real-time scheduling.
    pub realtime: PrivilegeOutcome,
    /// Memory that stays in RAM.
    pub locked_memory: PrivilegeOutcome,
}

/// The result of requesting a privilege.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PrivilegeOutcome {
    /// The privilege was granted.
    Granted,
    /// The privilege was refused, for the given reason. Heartbeats continue without it.
    Refused(String),
    /// Disabled in the configuration.
    NotAsked,
}

impl PrivilegeOutcome {
    fn request_if(enabled: bool, request: impl FnOnce() -> io::Result<()>) -> Self {
        if !enabled {
            return Self::NotAsked;
        }
        request().map_or_else(|error| Self::Refused(error.to_string()), |()| Self::Granted)
    }
}

/// Requests real-time priority for the calling thread, and locked memory for the whole process.
pub(crate) fn request_privileges(realtime: bool, lock_memory: bool) -> Privileges {
    Privileges {
        realtime: PrivilegeOutcome::request_if(realtime, set_realtime),
        locked_memory: PrivilegeOutcome::request_if(lock_memory, lock_all_memory),
    }
}

#[expect(unsafe_code, reason = "nix has no wrapper for sched_setscheduler or setpriority")]
fn set_realtime() -> io::Result<()> {
    let param = libc::sched_param { sched_priority: PRIORITY };
    // SAFETY: `param` lives through the call, which only reads it; 0 means the calling thread.
    let rc = unsafe {
        libc::sched_setscheduler(0, libc::SCHED_RR | libc::SCHED_RESET_ON_FORK, &raw const param)
    };
    if rc == 0 {
        return Ok(());
    }
    let refusal = io::Error::last_os_error();
    // A control group without a real-time budget still allows the highest normal priority.
    // SAFETY: the call takes no pointers; on Linux, 0 means the calling thread.
    unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, -20) };
    Err(refusal)
}

/// Locks each page into RAM on first use, so that merely reserved stacks and arenas take no memory.
fn lock_all_memory() -> io::Result<()> {
    // Do not lock under a finite `RLIMIT_MEMLOCK`, which would make later allocations fail.
    if !may_lock_without_limit()? {
        return Err(io::Error::other(
            "the process has a limit on locked memory (RLIMIT_MEMLOCK) and lacks the capability \
             CAP_IPC_LOCK; remove the limit or grant the capability",
        ));
    }
    let on_fault = MlockAllFlags::from_bits_retain(libc::MCL_ONFAULT);
    Ok(mlockall(MlockAllFlags::MCL_CURRENT | MlockAllFlags::MCL_FUTURE | on_fault)?)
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
