//! A client of the virtual IP that records the answering host and outages.

use std::io::Read;
use std::net::{SocketAddr, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use nix::sched::{CloneFlags, setns};

use crate::process::wait_until;

/// The pause between requests.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The timeout of a request.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(100);

/// Polls an address for its host's name from the client's namespace.
#[derive(Debug)]
pub struct AvailabilityProbe {
    answers: Arc<Mutex<Vec<(Instant, String)>>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl AvailabilityProbe {
    pub(crate) fn start(namespace: PathBuf, address: SocketAddr) -> Result<Self> {
        let file = std::fs::File::open(&namespace).context("the client's namespace")?;
        let answers = Arc::new(Mutex::new(Vec::new()));
        let stop = Arc::new(AtomicBool::new(false));
        let (write, stop_flag) = (Arc::clone(&answers), Arc::clone(&stop));
        let thread = std::thread::spawn(move || {
            // Only this thread enters the namespace. If that fails, no request can succeed.
            if setns(file, CloneFlags::CLONE_NEWNET).is_err() {
                return;
            }
            while !stop_flag.load(Ordering::Relaxed) {
                let sent_at = Instant::now();
                if let Some(name) = query_hostname(address) {
                    write.lock().unwrap_or_else(PoisonError::into_inner).push((sent_at, name));
                }
                std::thread::sleep(POLL_INTERVAL);
            }
        });
        Ok(Self { answers, stop, thread: Some(thread) })
    }

    /// Waits until the address has answered without a gap for half a second. Returns the answering host.
    ///
    /// # Errors
    /// It does not within `timeout`.
    pub fn wait_until_stable(&self, timeout: Duration) -> Result<String> {
        let quiet = Duration::from_millis(500);
        wait_until("the address answers steadily", timeout, || {
            let Some(from) = Instant::now().checked_sub(quiet) else { return Ok(false) };
            let began =
                self.with_answers(|answers| answers.first().is_some_and(|(at, _)| *at <= from));
            Ok(began && self.outage_since(from) < REQUEST_TIMEOUT * 2)
        })?;
        self.last_responder().context("nobody answers")
    }

    /// The host that answered last.
    pub fn last_responder(&self) -> Option<String> {
        self.with_answers(|answers| answers.last().map(|(_, name)| name.clone()))
    }

    /// The longest time without an answer since `from`, up to now.
    pub fn outage_since(&self, from: Instant) -> Duration {
        let mut last = from;
        let mut worst = Duration::ZERO;
        let now = Instant::now();
        self.with_answers(|answers| {
            let times = answers.iter().map(|(at, _)| *at).filter(|at| *at > from);
            for at in times.chain(std::iter::once(now)) {
                worst = worst.max(at.saturating_duration_since(last));
                last = at;
            }
        });
        worst
    }

    /// Waits until a host other than `old_host` answers. Returns its name and the outage since `from`.
    ///
    /// # Errors
    /// No other host answers within `timeout`.
    pub fn wait_for_failover(
        &self,
        old_host: &str,
        from: Instant,
        timeout: Duration,
    ) -> Result<(String, Duration)> {
        wait_until("another host answers", timeout, || {
            Ok(self.last_responder().is_some_and(|name| name != old_host))
        })?;
        Ok((self.last_responder().context("nobody answers")?, self.outage_since(from)))
    }

    /// Names of all hosts that have answered since `from`, without repetition.
    pub fn responders_since(&self, from: Instant) -> Vec<String> {
        self.with_answers(|answers| {
            let mut names: Vec<String> =
                answers.iter().filter(|(at, _)| *at > from).map(|(_, name)| name.clone()).collect();
            names.sort();
            names.dedup();
            names
        })
    }

    fn with_answers<T>(&self, read: impl FnOnce(&Vec<(Instant, String)>) -> T) -> T {
        read(&self.answers.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

fn query_hostname(address: SocketAddr) -> Option<String> {
    let mut stream = TcpStream::connect_timeout(&address, REQUEST_TIMEOUT).ok()?;
    stream.set_read_timeout(Some(REQUEST_TIMEOUT)).ok()?;
    let mut name = String::new();
    stream.read_to_string(&mut name).ok()?;
    let name = name.trim();
    (!name.is_empty()).then(|| name.to_owned())
}

impl Drop for AvailabilityProbe {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

impl AvailabilityProbe {
    /// Fails with the names when more than one host answered since `from`.
    ///
    /// # Errors
    /// Others than `expected` answered.
    pub fn ensure_sole_responder(&self, expected: &str, from: Instant) -> Result<()> {
        let seen = self.responders_since(from);
        if seen != [expected] {
            bail!("answers came from {seen:?}, expected from {expected} alone");
        }
        Ok(())
    }
}
