//! Real-time priority for the heartbeat thread, and memory that is not swapped out.

use std::io;

use crate::memory;

/// The heartbeat thread's real-time priority: above ordinary threads, below the kernel's own (50 and 99).
const PRIORITY: i32 = 10;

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
        locked_memory: PrivilegeOutcome::request_if(lock_memory, memory::lock_memory),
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
