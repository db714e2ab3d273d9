//! Notifications to systemd. They do nothing outside a unit.

use std::time::Duration;

use rota_ids::Moment;
use sd_notify::NotifyState;

/// Compares standard output with `JOURNAL_STREAM`, which may also be inherited from a desktop
/// session.
pub fn stdout_is_journal() -> bool {
    let Ok(journal) = std::env::var("JOURNAL_STREAM") else { return false };
    nix::sys::stat::fstat(std::io::stdout())
        .is_ok_and(|stdout| journal == format!("{}:{}", stdout.st_dev, stdout.st_ino))
}

/// Whether systemd runs this daemon, and starts it again when it fails.
pub fn is_unit() -> bool {
    std::env::var_os("NOTIFY_SOCKET").is_some()
}

/// A re-executed daemon opens its store first, for which the peers allow 30 s.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(40);

/// Extends the watchdog timeout for a reload.
pub fn extend_watchdog(slack: Duration) {
    set_watchdog(RELOAD_TIMEOUT, slack);
}

/// Sets the watchdog timeout to the unit's plus `slack`, so that a stall that the peers tolerate causes no restart.
pub fn retime_watchdog(slack: Duration) {
    set_watchdog(Duration::ZERO, slack);
}

fn set_watchdog(minimum: Duration, slack: Duration) {
    if let Some(limit) = sd_notify::watchdog_enabled() {
        let limit = u32::try_from((limit.max(minimum) + slack).as_micros()).unwrap_or(u32::MAX);
        notify(&[NotifyState::WatchdogUsec(limit)]);
    }
}

/// The unit's watchdog (`WatchdogSec=`), which restarts the daemon if the event loop stalls.
pub struct Watchdog {
    interval: Option<Duration>,
    next: Moment,
}

impl Watchdog {
    /// Reports that the daemon is ready.
    pub fn begin(now: Moment, slack: Duration) -> Self {
        notify(&[NotifyState::Ready]);
        // A reload has extended the timeout.
        retime_watchdog(slack);
        Self { interval: sd_notify::watchdog_enabled().map(|limit| limit / 3), next: now }
    }

    /// Pings the watchdog if that is due.
    pub fn ping(&mut self, now: Moment) {
        if let Some(interval) = self.interval
            && now >= self.next
        {
            self.next = now + interval;
            notify(&[NotifyState::Watchdog]);
        }
    }
}

/// Reports that a graceful shutdown has begun.
pub fn stopping() {
    notify(&[NotifyState::Stopping, NotifyState::Status("moving resources away")]);
}

fn notify(state: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(state) {
        tracing::warn!(%error, "could not notify systemd");
    }
}
