//! The daemon's socket, at which nobody may listen for a moment.

use std::io::{ErrorKind, Result};
use std::path::Path;
use std::time::{Duration, Instant};

use rota_settings::reload::{Locks, START_TIMEOUT};
use tokio::net::UnixStream;
use tokio::time::sleep;

/// How long a daemon may take to listen again, or to show that it is reloading.
const RESTARTS_WITHIN: Duration = Duration::from_secs(2);

/// Between two tries.
const AGAIN_AFTER: Duration = Duration::from_millis(50);

/// Connects. An upgrade replaces the daemon, and its supervisor starts it again when it dies: whoever calls
/// in that moment waits for it instead of failing.
///
/// # Errors
/// When nobody has listened in all that time, there is no socket, or this user may not use it.
pub async fn connect(path: &Path) -> Result<UnixStream> {
    let began = Instant::now();
    let mut deadline = began + RESTARTS_WITHIN;
    loop {
        let error = match UnixStream::connect(path).await {
            Ok(stream) => return Ok(stream),
            Err(error) => error,
        };
        if began.elapsed() < START_TIMEOUT && Locks::beside(path).is_reloading() {
            deadline = Instant::now() + RESTARTS_WITHIN;
        } else if error.kind() != ErrorKind::ConnectionRefused || Instant::now() >= deadline {
            return Err(error);
        }
        sleep(AGAIN_AFTER).await;
    }
}
