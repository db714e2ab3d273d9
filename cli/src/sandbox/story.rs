//! Shows the recovery from a fault live: daemon log lines, and the outage that clients see.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use super::place::{Host, Place};
use super::{service, show};
use crate::client::compat;
use crate::error::Error;

/// The interval between requests to the service.
const PROBE_EVERY: Duration = Duration::from_millis(5);

/// The timeout of each request.
const PROBE_PATIENCE: Duration = Duration::from_millis(150);

/// How long to wait for the recovery.
const PATIENCE: Duration = Duration::from_secs(60);

/// How long to watch when no reaction is expected.
const QUIET: Duration = Duration::from_secs(3);

/// The condition that ends the observation.
pub enum Ends {
    /// The host is fenced, and the service answers.
    Fenced(Host),
    /// Any host is fenced, and the service answers.
    FencedAny,
    /// The service answers again after an outage.
    Answers,
    /// Nothing should happen.
    Quiet,
}

/// What clients saw.
#[derive(Clone, Debug, Default)]
struct Seen {
    /// The time and host of the last successful request.
    good: Option<(Instant, String)>,
    /// The start of the current outage.
    away_since: Option<Instant>,
    /// The longest time without an answer.
    outage: Duration,
}

impl Seen {
    fn take(&mut self, asked: Instant, answer: Option<String>) {
        match (answer, self.good.as_ref()) {
            (Some(host), _) => {
                let since = self.away_since.take().unwrap_or(asked);
                self.outage = self.outage.max(asked.saturating_duration_since(since));
                self.good = Some((asked, host));
            }
            (None, Some((last, _))) => {
                self.away_since.get_or_insert(*last);
            }
            (None, None) => {}
        }
    }
}

/// An observation in progress.
pub struct Follow {
    place: Place,
    logs: Logs,
    seen: Arc<Mutex<Seen>>,
    over: Arc<AtomicBool>,
    probe: Option<JoinHandle<()>>,
    first: Option<String>,
}

impl Follow {
    /// Starts observing. Times are relative to this call.
    pub fn begin(place: &Place) -> Self {
        let seen = Arc::new(Mutex::new(Seen::default()));
        let over = Arc::new(AtomicBool::new(false));
        let first = show::holder(place);
        let probe = {
            let (address, seen, over) = (place.service(), Arc::clone(&seen), Arc::clone(&over));
            std::thread::spawn(move || probe(address, &seen, &over))
        };
        // Get one answer before the fault is injected.
        let deadline = Instant::now() + PROBE_PATIENCE;
        while first.is_some() && look(&seen).good.is_none() && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(1));
        }
        let logs = Logs::from_now(place);
        Self { place: place.clone(), logs, seen, over, probe: Some(probe), first }
    }

    /// Prints events until `ends` is met, then the outage.
    ///
    /// # Errors
    /// On timeout.
    pub fn until(mut self, ends: &Ends) -> Result<(), Error> {
        let began = Instant::now();
        let mut proven = BTreeSet::new();
        loop {
            for line in self.logs.new_lines() {
                if let Some(host) = self
                    .place
                    .hosts()
                    .find(|host| compat::logs_fencing_of(&line.text, &host.name()))
                {
                    proven.insert(host);
                }
                line.print();
            }
            let seen = look(&self.seen);
            let answers =
                seen.away_since.is_none() && (seen.good.is_some() || self.first.is_none());
            let over = answers
                && match ends {
                    Ends::Fenced(host) => proven.contains(host) && self.settled(&seen, *host),
                    Ends::FencedAny => !proven.is_empty() && began.elapsed() > QUIET,
                    Ends::Answers => !seen.outage.is_zero(),
                    Ends::Quiet => began.elapsed() > QUIET,
                };
            if over {
                break;
            }
            if began.elapsed() > PATIENCE {
                self.stop();
                return Err(Error::TimedOut(format!(
                    "the cluster has not settled after {} s; see '{} status'",
                    PATIENCE.as_secs(),
                    super::up::called()
                )));
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        self.stop();
        out!("{}", self.summary());
        Ok(())
    }

    /// Whether the service has left the lost host, if it ran there.
    fn settled(&self, seen: &Seen, lost: Host) -> bool {
        let was_there = self.first.as_deref() == Some(lost.name().as_str());
        let now_there = seen.good.as_ref().is_some_and(|(_, host)| *host == lost.name());
        !(was_there && now_there)
    }

    fn stop(&mut self) {
        self.over.store(true, Ordering::Relaxed);
        if let Some(probe) = self.probe.take() {
            let _ = probe.join();
        }
    }

    fn summary(&self) -> String {
        let seen = look(&self.seen);
        let now = seen.good.map_or_else(|| "nobody".to_owned(), |(_, host)| host);
        let address = self.place.service();
        // Short gaps between requests are normal on a busy machine.
        if seen.outage < PROBE_EVERY * 4 {
            return format!("http://{address} stayed available, and is now served by {now}.");
        }
        format!(
            "http://{address} was unavailable for {:.2} s; now {now} answers.",
            seen.outage.as_secs_f64()
        )
    }
}

fn look(seen: &Mutex<Seen>) -> Seen {
    seen.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

fn probe(address: std::net::SocketAddr, seen: &Mutex<Seen>, over: &AtomicBool) {
    while !over.load(Ordering::Relaxed) {
        let asked = Instant::now();
        let answer = service::ask(address, PROBE_PATIENCE)
            .and_then(|said| said.split_whitespace().next().map(str::to_owned));
        seen.lock().unwrap_or_else(PoisonError::into_inner).take(asked, answer);
        std::thread::sleep(PROBE_EVERY.saturating_sub(asked.elapsed()));
    }
}

/// Redraws the status and recent events until interrupted.
///
/// # Errors
/// When the sandbox is gone.
pub fn watch(place: &Place) -> Result<(), Error> {
    const EVERY: Duration = Duration::from_secs(1);
    const LINES: usize = 15;
    let mut logs = Logs::from_now(place);
    let mut recent: Vec<String> = Vec::new();
    loop {
        recent.extend(logs.new_lines().into_iter().map(|line| line.clock()));
        recent.drain(..recent.len().saturating_sub(LINES));
        let text = show::text(place)?;
        // Move home, erase the rest of each line, then erase below.
        let lines: Vec<&str> = text.lines().chain([""]).collect();
        let screen = (lines.join("\x1b[K\n"), recent.join("\x1b[K\n"));
        let drawn = writeln!(std::io::stdout(), "\x1b[H{}\x1b[K\n{}\x1b[J", screen.0, screen.1);
        if drawn.is_err() {
            return Ok(());
        }
        std::thread::sleep(EVERY);
    }
}

/// Follows the daemon logs.
struct Logs {
    began: Duration,
    files: Vec<(Host, std::path::PathBuf, u64, String)>,
    told: BTreeSet<String>,
}

/// A daemon log line.
struct Line {
    host: Host,
    /// Seconds since the observation began.
    after: f64,
    text: String,
    /// The time of day as the daemon wrote it.
    at: String,
}

impl Line {
    fn print(&self) {
        out!("  {:>+7.3} s  {}  {}", self.after, self.host.name(), self.text);
    }

    fn clock(&self) -> String {
        format!("{}  {}  {}", self.at, self.host.name(), self.text)
    }
}

impl Logs {
    fn from_now(place: &Place) -> Self {
        let began = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let files = place
            .hosts()
            .map(|host| {
                let path = place.log(host);
                let length = std::fs::metadata(&path).map_or(0, |found| found.len());
                (host, path, length, String::new())
            })
            .collect();
        Self { began, files, told: BTreeSet::new() }
    }

    /// The relevant lines since the last call, without duplicates.
    fn new_lines(&mut self) -> Vec<Line> {
        let began = self.began;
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
                found.extend(parse(*host, line, began));
                *rest = left.to_owned();
            }
        }
        found.retain(|line| self.told.insert(line.text.clone()));
        found.sort_by(|a, b| a.after.total_cmp(&b.after));
        found
    }
}

/// Takes a line apart: `2026-11-22T08:00:00.123456Z  INFO rotad::logging::events: text`.
fn parse(host: Host, line: &str, began: Duration) -> Option<Line> {
    const DAY: f64 = 86_400.0;
    let mut words = line.splitn(2, ' ');
    let stamp = words.next()?.strip_suffix('Z')?;
    let (_level, rest) = words.next()?.trim_start().split_once(' ')?;
    let (origin, text) = rest.trim_start().split_once(": ")?;
    let (_, clock) = stamp.split_once('T')?;
    if !is_part_of_the_story(origin, text) {
        return None;
    }
    let mut parts = clock.split(':').map(str::parse::<f64>);
    let (h, m, s) = (parts.next()?.ok()?, parts.next()?.ok()?, parts.next()?.ok()?);
    let began_today = began.as_secs_f64() % DAY;
    // Handle the wrap at midnight.
    let after = (h * 3600.0 + m * 60.0 + s - began_today + DAY / 2.0).rem_euclid(DAY) - DAY / 2.0;
    let at = clock.split('.').next().unwrap_or(clock).to_owned();
    Some(Line { host, after, text: text.to_owned(), at })
}

/// Whether to show a log line. Details of links and action requests are omitted.
fn is_part_of_the_story(origin: &str, text: &str) -> bool {
    let told_by = [
        "rotad::logging::events",
        "rotad::effects",
        "rotad::fencing::devices",
        "rotad::lifecycle::supervisor",
        "rotad::lifecycle::start",
    ];
    told_by.contains(&origin) && !compat::is_log_detail(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_lasts_from_the_last_answer_to_the_next() {
        let begin = Instant::now();
        let at = |ms| begin + Duration::from_millis(ms);
        let mut seen = Seen::default();
        seen.take(at(0), Some("n1".into()));
        seen.take(at(5), None);
        seen.take(at(150), None);
        assert!(seen.away_since.is_some());
        seen.take(at(400), Some("n2".into()));
        assert_eq!(seen.outage, Duration::from_millis(400));
        assert_eq!(seen.good.unwrap().1, "n2");
    }

    #[test]
    fn log_times_are_relative_to_the_start() {
        let began = Duration::from_secs(20_000 * 86_400 + 8 * 3600);
        let line = "2026-11-22T08:00:00.250000Z  WARN rotad::logging::events: n1 is off: proven";
        let line = parse(Host(2), line, began).unwrap();
        assert!((line.after - 0.25).abs() < 1e-6);
        assert_eq!(line.text, "n1 is off: proven");
        let over_midnight = Duration::from_secs(20_000 * 86_400 - 1);
        let line = "2026-11-22T00:00:00.500000Z  INFO rotad::logging::events: quorum is back";
        assert!((parse(Host(2), line, over_midnight).unwrap().after - 1.5).abs() < 1e-6);
        assert!(parse(Host(2), "not a line of ours", began).is_none());
    }
}
