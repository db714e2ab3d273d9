//! Where a command waits for sockets, signals and agents.

use tokio::runtime::{Builder, LocalOptions, LocalRuntime};

/// A runtime on the caller's thread. `Builder::build` would do as well, but links the scheduler for many threads,
/// and with it a library of mathematics that each start of this program would have to load.
///
/// # Errors
/// When no file descriptors are left.
pub fn here() -> std::io::Result<LocalRuntime> {
    Builder::new_current_thread().enable_all().build_local(LocalOptions::default())
}
