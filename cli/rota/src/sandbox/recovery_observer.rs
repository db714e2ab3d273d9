//! Shows the recovery from a fault live: daemon log lines, and the outage that clients see.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use rota_client::out;
use rota_edit::error::Error;

use super::layout::{Host, Sandbox};
use super::{service, show};

/// The interval between requests to the service.
const PROBE_INTERVAL: Duration = Duration::from_millis(5);

/// The timeout of each request.
const PROBE_TIMEOUT: Duration = Duration::from_millis(150);

/// How long to wait for the recovery.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

/// How long to watch when no reaction is expected.
const QUIET_PERIOD: Duration = Duration::from_secs(3);

/// The condition that ends the observation.
pub enum ExpectedOutcome {
    /// The host is fenced, and the service answers.
    Fenced(Host),
    /// Any host is fenced, and the service answers.
    FencedAny,
    /// The service answers again after an outage.
    ServiceRecovers,
    /// The cluster is not expected to react to the fault.
    NoReaction,
}

/// The demo service's availability, as measured by periodic client requests.
#[derive(Clone, Debug, Default)]
struct ProbeStats {
    /// The time and host of the last successful request.
    last_success: Option<(Instant, String)>,
    /// The start of the current outage.
    outage_started_at: Option<Instant>,
    /// The longest time without an answer.
    longest_outage: Duration,
}

impl ProbeStats {
    fn record(&mut self, sent_at: Instant, answer: Option<String>) {
        match (answer, self.last_success.as_ref()) {
            (Some(host), _) => {
                let since = self.outage_started_at.take().unwrap_or(sent_at);
                self.longest_outage =
                    self.longest_outage.max(sent_at.saturating_duration_since(since));
                self.last_success = Some((sent_at, host));
            }
            (None, Some((last, _))) => {
                self.outage_started_at.get_or_insert(*last);
            }
            (None, None) => {}
        }
    }
}

/// Follows the daemon logs and measures the service outage while a fault is injected.
pub struct RecoveryObserver {
    sandbox: Sandbox,
    logs: LogFollower,
    probe_stats: Arc<Mutex<ProbeStats>>,
    stop_requested: Arc<AtomicBool>,
    probe_thread: Option<JoinHandle<()>>,
    initial_host: Option<String>,
}

impl RecoveryObserver {
    /// Starts observing. Times are relative to this call.
    pub fn start(sandbox: &Sandbox) -> Self {
        let stats = Arc::new(Mutex::new(ProbeStats::default()));
        let stop_requested = Arc::new(AtomicBool::new(false));
        let initial_host = show::serving_host(sandbox);
        let probe = {
            let (address, stats, stop_requested) =
                (sandbox.virtual_ip_addr(), Arc::clone(&stats), Arc::clone(&stop_requested));
            std::thread::spawn(move || run_probe_loop(address, &stats, &stop_requested))
        };
        // Wait for one successful request, so that the outage is measured from before the fault.
        let deadline = Instant::now() + PROBE_TIMEOUT;
        while initial_host.is_some()
            && snapshot(&stats).last_success.is_none()
            && Instant::now() < deadline
        {
            std::thread::sleep(Duration::from_millis(1));
        }
        let logs = LogFollower::from_now(sandbox);
        Self {
            sandbox: sandbox.clone(),
            logs,
            probe_stats: stats,
            stop_requested,
            probe_thread: Some(probe),
            initial_host,
        }
    }

    /// Prints events until `expected` is met, then the outage.
    ///
    /// # Errors
    /// On timeout.
    pub fn wait_for(mut self, expected: &ExpectedOutcome) -> Result<(), Error> {
        let started_at = Instant::now();
        let mut fenced = BTreeSet::new();
        loop {
            for line in self.logs.new_lines() {
                if let Some(host) =
                    self.sandbox.hosts().find(|host| logs_fencing_of(&line.text, &host.name()))
                {
                    fenced.insert(host);
                }
                line.print();
            }
            let stats = snapshot(&self.probe_stats);
            let is_available = stats.outage_started_at.is_none()
                && (stats.last_success.is_some() || self.initial_host.is_none());
            let is_done = is_available
                && match expected {
                    ExpectedOutcome::Fenced(host) => {
                        fenced.contains(host) && self.has_left_host(&stats, *host)
                    }
                    ExpectedOutcome::FencedAny => {
                        !fenced.is_empty() && started_at.elapsed() > QUIET_PERIOD
                    }
                    ExpectedOutcome::ServiceRecovers => !stats.longest_outage.is_zero(),
                    ExpectedOutcome::NoReaction => started_at.elapsed() > QUIET_PERIOD,
                };
            if is_done {
                break;
            }
            if started_at.elapsed() > RECOVERY_TIMEOUT {
                self.stop();
                return Err(Error::TimedOut(format!(
                    "the cluster has not settled after {} s; see '{} status'",
                    RECOVERY_TIMEOUT.as_secs(),
                    super::up::command_name()
                )));
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        self.stop();
        out!("{}", self.summary());
        Ok(())
    }

    /// Whether the service has left the lost host, if it ran there.
    fn has_left_host(&self, stats: &ProbeStats, lost: Host) -> bool {
        let was_there = self.initial_host.as_deref() == Some(lost.name().as_str());
        let now_there = stats.last_success.as_ref().is_some_and(|(_, host)| *host == lost.name());
        !(was_there && now_there)
    }

    fn stop(&mut self) {
        self.stop_requested.store(true, Ordering::Relaxed);
        if let Some(probe) = self.probe_thread.take() {
            let _ = probe.join();
        }
    }

    fn summary(&self) -> String {
        let stats = snapshot(&self.probe_stats);
        let current_host =
            stats.last_success.map_or_else(|| "no node".to_owned(), |(_, host)| host);
        let address = self.sandbox.virtual_ip_addr();
        // Short gaps between requests are normal on a busy machine.
        if stats.longest_outage < PROBE_INTERVAL * 4 {
            return format!(
                "http://{address} stayed available, and is now served by {current_host}."
            );
        }
        format!(
            "http://{address} was unavailable for {:.2} s; now {current_host} answers.",
            stats.longest_outage.as_secs_f64()
        )
    }
}

fn snapshot(stats: &Mutex<ProbeStats>) -> ProbeStats {
    stats.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

fn run_probe_loop(
    address: std::net::SocketAddr,
    stats: &Mutex<ProbeStats>,
    stop_requested: &AtomicBool,
) {
    while !stop_requested.load(Ordering::Relaxed) {
        let sent_at = Instant::now();
        let answer = service::http_get(address, PROBE_TIMEOUT)
            .and_then(|response| response.split_whitespace().next().map(str::to_owned));
        stats.lock().unwrap_or_else(PoisonError::into_inner).record(sent_at, answer);
        std::thread::sleep(PROBE_INTERVAL.saturating_sub(sent_at.elapsed()));
    }
}

/// Redraws the status and recent events until interrupted.
///
/// # Errors
/// When the sandbox is gone.
pub fn watch(sandbox: &Sandbox) -> Result<(), Error> {
    const REDRAW_INTERVAL: Duration = Duration::from_secs(1);
    const MAX_EVENT_LINES: usize = 15;
    let mut logs = LogFollower::from_now(sandbox);
    let mut recent: Vec<String> = Vec::new();
    loop {
        recent.extend(logs.new_lines().into_iter().map(|line| line.render_with_time()));
        recent.drain(..recent.len().saturating_sub(MAX_EVENT_LINES));
        let text = show::render_status(sandbox)?;
        // Move the cursor to the top left, erase the rest of each line, then erase everything below.
        let lines: Vec<&str> = text.lines().chain([""]).collect();
        let screen = (lines.join("\x1b[K\n"), recent.join("\x1b[K\n"));
        let drawn = writeln!(std::io::stdout(), "\x1b[H{}\x1b[K\n{}\x1b[J", screen.0, screen.1);
        if drawn.is_err() {
            return Ok(());
        }
        std::thread::sleep(REDRAW_INTERVAL);
    }
}

/// Follows the daemon logs.
struct LogFollower {
    started_at: Duration,
    files: Vec<(Host, std::path::PathBuf, u64, String)>,
    printed_lines: BTreeSet<String>,
}

/// A daemon log line.
struct LogLine {
    host: Host,
    /// Seconds since the observation began.
    elapsed_s: f64,
    text: String,
    /// The time of day as the daemon wrote it.
    time_of_day: String,
}

impl LogLine {
    fn print(&self) {
        out!("  {:>+7.3} s  {}  {}", self.elapsed_s, self.host.name(), self.text);
    }

    fn render_with_time(&self) -> String {
        format!("{}  {}  {}", self.time_of_day, self.host.name(), self.text)
    }
}

impl LogFollower {
    fn from_now(sandbox: &Sandbox) -> Self {
        let started_at = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let files = sandbox
            .hosts()
            .map(|host| {
                let path = sandbox.log_path(host);
                let length = std::fs::metadata(&path).map_or(0, |found| found.len());
                (host, path, length, String::new())
            })
            .collect();
        Self { started_at, files, printed_lines: BTreeSet::new() }
    }

    /// The relevant lines since the last call, without duplicates.
    fn new_lines(&mut self) -> Vec<LogLine> {
        let started_at = self.started_at;
        let mut found = Vec::new();
        for (host, path, offset, rest) in &mut self.files {
            let Ok(mut file) = File::open(&*path) else { continue };
            let mut bytes = Vec::new();
            if file.seek(SeekFrom::Start(*offset)).is_err() || file.read_to_end(&mut bytes).is_err()
            {
                continue;
            }
            *offset += bytes.len() as u64;
            rest.push_str(&String::from_utf8_lossy(&bytes));
            while let Some((line, left)) = rest.split_once('\n') {
                found.extend(parse_log_line(*host, line, started_at));
                *rest = left.to_owned();
            }
        }
        found.retain(|line| self.printed_lines.insert(line.text.clone()));
        found.sort_by(|a, b| a.elapsed_s.total_cmp(&b.elapsed_s));
        found
    }
}

/// Parses a daemon log line such as `2026-11-22T08:00:00.123456Z  INFO rotad::logging::events: text`.
fn parse_log_line(host: Host, line: &str, started_at: Duration) -> Option<LogLine> {
    const DAY: f64 = 86_400.0;
    let mut words = line.splitn(2, ' ');
    let stamp = words.next()?.strip_suffix('Z')?;
    let (_level, rest) = words.next()?.trim_start().split_once(' ')?;
    let (origin, text) = rest.trim_start().split_once(": ")?;
    let (_, clock) = stamp.split_once('T')?;
    if !is_relevant_line(origin, text) {
        return None;
    }
    let mut parts = clock.split(':').map(str::parse::<f64>);
    let (h, m, s) = (parts.next()?.ok()?, parts.next()?.ok()?, parts.next()?.ok()?);
    let began_today = started_at.as_secs_f64() % DAY;
    // Handle the wrap at midnight.
    let elapsed_s =
        (h * 3600.0 + m * 60.0 + s - began_today + DAY / 2.0).rem_euclid(DAY) - DAY / 2.0;
    let time_of_day = clock.split('.').next().unwrap_or(clock).to_owned();
    Some(LogLine { host, elapsed_s, text: text.to_owned(), time_of_day })
}

/// Whether to show a log line. Details of links and action requests are omitted.
fn is_relevant_line(origin: &str, text: &str) -> bool {
    let log_targets = [
        "rotad::logging::events",
        "rotad::effects",
        "rotad::fencing::devices",
        "rotad::lifecycle::supervisor",
        "rotad::lifecycle::start",
    ];
    log_targets.contains(&origin) && !is_log_detail(text)
}

/// Whether a log message confirms the fencing of a node.
fn logs_fencing_of(text: &str, node: &str) -> bool {
    text.starts_with(&format!("{node} is off"))
}

/// Whether a log message is about a single link, action request or monitor.
fn is_log_detail(text: &str) -> bool {
    let details = ["link ", " is reachable", "requesting ", "_monitor_", "was not scheduled"];
    details.iter().any(|part| text.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_lasts_from_the_last_answer_to_the_next() {
        let begin = Instant::now();
        let at = |ms| begin + Duration::from_millis(ms);
        let mut stats = ProbeStats::default();
        stats.record(at(0), Some("n1".into()));
        stats.record(at(5), None);
        stats.record(at(150), None);
        assert!(stats.outage_started_at.is_some());
        stats.record(at(400), Some("n2".into()));
        assert_eq!(stats.longest_outage, Duration::from_millis(400));
        assert_eq!(stats.last_success.unwrap().1, "n2");
    }

    #[test]
    fn log_times_are_relative_to_the_start() {
        let started_at = Duration::from_secs(20_000 * 86_400 + 8 * 3600);
        let line = "2026-11-22T08:00:00.250000Z  WARN rotad::logging::events: n1 is off: proven";
        let line = parse_log_line(Host(2), line, started_at).unwrap();
        assert!((line.elapsed_s - 0.25).abs() < 1e-6);
        assert_eq!(line.text, "n1 is off: proven");
        let over_midnight = Duration::from_secs(20_000 * 86_400 - 1);
        let line = "2026-11-22T00:00:00.500000Z  INFO rotad::logging::events: quorum is back";
        assert!(
            (parse_log_line(Host(2), line, over_midnight).unwrap().elapsed_s - 1.5).abs() < 1e-6
        );
        assert!(parse_log_line(Host(2), "not a line of ours", started_at).is_none());
    }
}
