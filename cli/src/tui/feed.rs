//! The event sources of the live view, one thread each. They reconnect when the daemon restarts.

use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{sleep, spawn};
use std::time::Duration;

use ratatui::crossterm::event;
use rota_status::history::{Place, Record};
use rota_status::{Conditions, StatusReport};
use tokio::signal::unix::{SignalKind, signal};

use super::screen::Event;
use crate::client::{Client, Remembered};
use crate::commands::status;
use crate::error::Error;

/// The status polling interval.
const EVERY: Duration = Duration::from_secs(1);

/// How long to collect a burst of events before refreshing the status.
const TOGETHER: Duration = Duration::from_millis(150);

/// How many past events are shown at the start.
const PAST: u32 = 30;

/// Starts all sources.
pub fn begin(into: &Sender<Event>) {
    let (news, wake) = channel();
    source(into, read_keys);
    source(into, move |into| look(into, &wake));
    source(into, move |into| follow(into, &news));
    source(into, wait_for_the_end);
}

fn source(into: &Sender<Event>, bring: impl FnOnce(&Sender<Event>) + Send + 'static) {
    let into = into.clone();
    spawn(move || {
        let ended = catch_unwind(AssertUnwindSafe(|| bring(&into)));
        // The panic hook has restored the terminal, so drawing must stop.
        if ended.is_err() {
            drop(into.send(Event::Ended));
        }
    });
}

/// Runs `rota WORDS…` in the background.
pub fn run(words: Vec<String>, into: &Sender<Event>) {
    let into = into.clone();
    spawn(move || {
        let program = std::env::current_exe();
        let ended = program
            .and_then(|program| Command::new(program).args(&words).stdin(Stdio::null()).output());
        let (text, is_good) = match ended {
            Ok(done) => {
                let said = [done.stdout, done.stderr].concat();
                (String::from_utf8_lossy(&said).into_owned(), done.status.success())
            }
            Err(error) => (format!("rota cannot be run: {error}"), false),
        };
        // The receiver is gone once the view has closed.
        drop(into.send(Event::Answered { words, text, is_good }));
    });
}

fn read_keys(into: &Sender<Event>) {
    loop {
        let next = match event::read() {
            Ok(event::Event::Key(key)) if key.is_press() => Event::Key(key),
            Ok(_) => Event::Redraw,
            Err(_) => Event::Ended,
        };
        let is_end = matches!(next, Event::Ended);
        if into.send(next).is_err() || is_end {
            return;
        }
    }
}

/// Polls the status every second, and after each event.
fn look(into: &Sender<Event>, wake: &Receiver<()>) {
    let mut client = None;
    loop {
        let event = match seen(&mut client) {
            Ok(report) => Event::Seen(Box::new(report)),
            Err(error) => {
                client = None;
                Event::Silent(error.to_string())
            }
        };
        if into.send(event).is_err() {
            return;
        }
        if wake.recv_timeout(EVERY).is_ok() {
            sleep(TOGETHER);
            wake.try_iter().for_each(drop);
        }
    }
}

fn seen(client: &mut Option<Client>) -> Result<(StatusReport, Conditions), Error> {
    let mut connected = client.take().map_or_else(Client::connect, Ok)?;
    let report = status::seen(&mut connected)?;
    *client = Some(connected);
    Ok(report)
}

/// Streams history events, and resumes after a daemon restart.
fn follow(into: &Sender<Event>, news: &Sender<()>) {
    let mut wanted = Remembered { newest: Some(PAST), follow: true, ..Remembered::default() };
    loop {
        let from = wanted;
        let take = |place: Place, record: Record| {
            wanted.from = Place { part: place.part + 1, ..place };
            wanted.newest = None;
            let clock = crate::host::clock::exact(record.at_ms);
            // The time of the day will do: it is live.
            let line = format!("{}  {}", clock.get(11..19).unwrap_or(&clock), record.what);
            match into.send(Event::Happened(line)).is_ok() && news.send(()).is_ok() {
                true => ControlFlow::Continue(()),
                false => ControlFlow::Break(()),
            }
        };
        let ended = Client::connect().and_then(|mut client| client.history(from, take));
        drop(ended);
        sleep(EVERY);
    }
}

/// Ends the view on SIGTERM or SIGHUP, so that the terminal is restored.
fn wait_for_the_end(into: &Sender<Event>) {
    let Ok(runtime) = crate::host::runtime::here() else {
        return;
    };
    runtime.block_on(async {
        let kinds = (signal(SignalKind::terminate()), signal(SignalKind::hangup()));
        let (Ok(mut ended), Ok(mut hung_up)) = kinds else { return };
        tokio::select! {
            _ = ended.recv() => {}
            _ = hung_up.recv() => {}
        }
    });
    drop(into.send(Event::Ended));
}
