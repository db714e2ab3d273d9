//! Connects to the daemon's socket, waiting through a restart.

use std::io::{ErrorKind, Result};
use std::path::Path;
use std::time::{Duration, Instant};

use rota_settings::reload::{Locks, START_TIMEOUT};
use tokio::net::UnixStream;
use tokio::time::sleep;

/// How long a daemon may take to listen again, or to show that it is reloading.
const RESTART_TIMEOUT: Duration = Duration::from_secs(2);

/// The delay between attempts.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// Connects, and waits if the daemon is being reloaded or restarted by its supervisor.
///
/// # Errors
/// When the wait times out, the socket does not exist, or access is denied.
pub async fn connect(path: &Path) -> Result<UnixStream> {
    let started_at = Instant::now();
    let mut deadline = started_at + RESTART_TIMEOUT;
    loop {
        let error = match UnixStream::connect(path).await {
            Ok(stream) => return Ok(stream),
            Err(error) => error,
        };
        if started_at.elapsed() < START_TIMEOUT && Locks::for_socket(path).is_reloading() {
            deadline = Instant::now() + RESTART_TIMEOUT;
        } else if error.kind() != ErrorKind::ConnectionRefused || Instant::now() >= deadline {
            return Err(error);
        }
        sleep(RETRY_DELAY).await;
    }
}
