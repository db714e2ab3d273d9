//! Protection for processes that hold passwords.

/// Disables core dumps if the process runs as root. An unprivileged process holds no real passwords and must stay
/// dumpable, because the sandbox finds its processes by reading their environment.
pub fn disable_core_dumps() {
    if nix::unistd::geteuid().is_root() {
        // This fails only on systems that do not support it.
        let _ = nix::sys::prctl::set_dumpable(false);
    }
}
