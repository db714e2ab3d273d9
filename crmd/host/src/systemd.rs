//! Notifications to systemd. They do nothing outside a unit.

use std::time::Duration;

use rota_types::Moment;
use sd_notify::NotifyState;

/// Whether standard output is the journal. `JOURNAL_STREAM` must match it, since a desktop session may also set it.
pub fn stdout_is_journal() -> bool {
    let Ok(journal) = std::env::var("JOURNAL_STREAM") else { return false };
    nix::sys::stat::fstat(std::io::stdout())
        .is_ok_and(|stdout| journal == format!("{}:{}", stdout.st_dev, stdout.st_ino))
}

/// Whether systemd runs this daemon, and starts it again when it fails.
pub fn runs_under_systemd() -> bool {
    std::env::var_os("NOTIFY_SOCKET").is_some()
}

/// The systemd watchdog timeout during a reload. It covers opening the Raft store, for which peers allow 30 s.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(40);

/// Extends the watchdog timeout for a reload.
pub fn extend_watchdog(extra_time: Duration) {
    set_watchdog(RELOAD_TIMEOUT, extra_time);
}

/// Sets the systemd watchdog timeout to `WatchdogSec` plus `extra_time`, so that a stall that the peers tolerate does
/// not restart the daemon.
pub fn reset_watchdog_timeout(extra_time: Duration) {
    set_watchdog(Duration::ZERO, extra_time);
}

fn set_watchdog(minimum: Duration, extra_time: Duration) {
    if let Some(limit) = sd_notify::watchdog_enabled() {
        let limit =
            u32::try_from((limit.max(minimum) + extra_time).as_micros()).unwrap_or(u32::MAX);
        notify(&[NotifyState::WatchdogUsec(limit)]);
    }
}

/// The unit's watchdog (`WatchdogSec=`), which restarts the daemon if the event loop stalls.
pub struct Watchdog {
    interval: Option<Duration>,
    next_ping_at: Moment,
}

impl Watchdog {
    /// Reports that the daemon is ready.
    pub fn start(now: Moment, extra_time: Duration) -> Self {
        notify(&[NotifyState::Ready]);
        // Restore the normal watchdog timeout, which a reload may have extended.
        reset_watchdog_timeout(extra_time);
        Self { interval: sd_notify::watchdog_enabled().map(|limit| limit / 3), next_ping_at: now }
    }

    /// Pings the watchdog if that is due.
    pub fn ping(&mut self, now: Moment) {
        if let Some(interval) = self.interval
            && now >= self.next_ping_at
        {
            self.next_ping_at = now + interval;
            notify(&[NotifyState::Watchdog]);
        }
    }
}

/// Reports that a graceful shutdown has begun.
pub fn notify_stopping() {
    notify(&[NotifyState::Stopping, NotifyState::Status("moving resources away")]);
}

fn notify(state: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(state) {
        tracing::warn!(%error, "could not notify systemd");
    }
}
