//! CPU priority for the threads that keep this node a member, so that busy agents cannot starve them.
//!
//! Unlike the heartbeat thread, the prioritised threads are not real-time: applying a large change takes long, and
//! would stall every other process on that CPU.

use std::io;

use nix::libc;

/// The nice value of prioritised threads, which gives about nine times an ordinary process's CPU share.
const NICE: i32 = -10;

/// Raises the calling thread's CPU priority. Threads and processes that it starts run at normal priority.
pub fn raise_thread_priority(thread: &str) {
    if let Err(error) = try_raise_priority() {
        tracing::warn!(%error, "could not raise the CPU priority of the {thread}, so busy agents can delay it");
    }
}

/// Like [`raise_thread_priority`], but returns the error.
#[expect(unsafe_code, reason = "nix wraps none of these calls")]
pub fn try_raise_priority() -> io::Result<()> {
    let check = |result| if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) };
    // SAFETY: neither call takes a pointer. On Linux, 0 is the calling thread.
    let (policy, nice) =
        unsafe { (libc::sched_getscheduler(0), libc::getpriority(libc::PRIO_PROCESS, 0)) };
    // Respect the operator's own `Nice=` or `CPUSchedulingPolicy=`.
    if policy & !libc::SCHED_RESET_ON_FORK != libc::SCHED_OTHER || nice != 0 {
        return Ok(());
    }
    let param = libc::sched_param { sched_priority: 0 };
    let policy = libc::SCHED_OTHER | libc::SCHED_RESET_ON_FORK;
    // SAFETY: `param` outlives the call, which only reads it.
    check(unsafe { libc::sched_setscheduler(0, policy, &raw const param) })?;
    // SAFETY: the call takes no pointer.
    check(unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, NICE) })
}
