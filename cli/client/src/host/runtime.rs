//! The async runtime for sockets, signals and agents.

use tokio::runtime::{Builder, LocalOptions, LocalRuntime};

/// A runtime on the caller's thread. `Builder::build` would link the multi-threaded scheduler and with it libm, which
/// every start of this program would have to load.
///
/// # Errors
/// When no file descriptors are left.
pub fn current_thread_runtime() -> std::io::Result<LocalRuntime> {
    Builder::new_current_thread().enable_all().build_local(LocalOptions::default())
}
