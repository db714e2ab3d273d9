//! Back-off between failed starts. systemd restarts rotad immediately, so a persistent failure
//! would flood the journal.

use std::path::Path;
use std::time::Duration;

use rota_host::files;

/// The uptime after which a start counts as successful and the restart back-off is reset.
pub const STABLE_UPTIME: Duration = Duration::from_secs(2);

/// The restart delay after the first failed start.
pub const DELAY_MIN: Duration = Duration::from_millis(100);
/// The upper limit of the restart delay.
pub const DELAY_MAX: Duration = Duration::from_secs(5);

/// The file that counts consecutive failed starts.
const FAILED_STARTS_FILE: &str = "failed-starts";

/// The delay before the next start. `was_idle`: no resources run here, so a restart is not urgent.
pub fn restart_delay(run_dir: &Path, uptime: Duration, was_idle: bool) -> Duration {
    let path = run_dir.join(FAILED_STARTS_FILE);
    if uptime >= STABLE_UPTIME {
        // Reset the count of failed starts; the file usually does not exist.
        let _ = std::fs::remove_file(path);
        return Duration::ZERO;
    }
    let failures = std::fs::read_to_string(&path).ok().and_then(|count| count.parse().ok());
    let failures: u32 = failures.unwrap_or(0);
    if let Err(error) = files::replace(&path, failures.saturating_add(1).to_string().as_bytes()) {
        tracing::warn!(
            "could not save the count of failed starts, so rotad uses the longest restart delay: {error:#}"
        );
        return DELAY_MAX;
    }
    if was_idle {
        DELAY_MAX
    } else {
        (DELAY_MIN * 2_u32.saturating_pow(failures.min(16))).min(DELAY_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restart_delay_doubles_up_to_a_limit() {
        let run = tempfile::tempdir().unwrap();
        let brief = Duration::from_millis(10);
        let waits: Vec<u128> =
            (0..8).map(|_| restart_delay(run.path(), brief, false).as_millis()).collect();
        assert_eq!(waits, [100, 200, 400, 800, 1600, 3200, 5000, 5000]);
        assert_eq!(restart_delay(run.path(), STABLE_UPTIME, false), Duration::ZERO);
        assert_eq!(restart_delay(run.path(), brief, false), DELAY_MIN, "it died of something new");
        assert_eq!(restart_delay(run.path(), brief, true), DELAY_MAX, "nobody misses it");
    }
}
