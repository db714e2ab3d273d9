//! Connects to the daemon's socket, waiting through a restart.

use std::io::{ErrorKind, Result};
use std::path::Path;
use std::time::{Duration, Instant};

use rota_settings::reload::{Locks, START_TIMEOUT};
use tokio::net::UnixStream;
use tokio::time::sleep;

/// How long a daemon may take to listen again, or to show that it is reloading.
const RESTARTS_WITHIN: Duration = Duration::from_secs(2);

/// The delay between attempts.
const AGAIN_AFTER: Duration = Duration::from_millis(50);

/// Connects, and waits if the daemon is being reloaded or restarted by its supervisor.
///
/// # Errors
/// When the wait times out, the socket does not exist, or access is denied.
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
