//! The latest result of the health check. A slow query does not change it, because a busy database is still working.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// How long a request waits for a running query before it gets the previous result.
const QUERY_WAIT: Duration = Duration::from_secs(1);

#[derive(Default)]
struct State {
    /// The response, and when it expires.
    latest: Option<(String, Instant)>,
    /// When the running query was requested.
    requested_at: Option<Instant>,
}

/// Shares one query at a time among all requests.
#[derive(Default)]
pub(super) struct ResponseCache {
    state: Mutex<State>,
    changed: Condvar,
}

impl ResponseCache {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `query` whenever a request needs it. It returns a response and how long that is valid.
    pub(super) fn run_queries(&self, query: impl Fn() -> (String, Duration)) -> ! {
        loop {
            drop(self.changed.wait_while(self.lock(), |state| state.requested_at.is_none()));
            let (response, validity) = query();
            *self.lock() =
                State { latest: Some((response, Instant::now() + validity)), requested_at: None };
            self.changed.notify_all();
        }
    }

    pub(super) fn response(&self) -> String {
        let mut state = self.lock();
        if state.latest.as_ref().is_none_or(|(_, expiry)| *expiry <= Instant::now()) {
            state.requested_at.get_or_insert_with(Instant::now);
            self.changed.notify_all();
        }
        loop {
            let wait = state.requested_at.and_then(|at| QUERY_WAIT.checked_sub(at.elapsed()));
            if let (Some((response, _)), None) = (&state.latest, wait) {
                return response.clone();
            }
            let woken = self.changed.wait_timeout(state, wait.unwrap_or(QUERY_WAIT));
            state = woken.unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}
