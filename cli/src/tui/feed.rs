//! Where the events of the live view come from: one thread for each source, each for as long as the
//! program runs. A daemon that goes away is asked again until it is back.

use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{sleep, spawn};
use std::time::Duration;

use ratatui::crossterm::event;
use rota_eyes::history::{Place, Record};
use tokio::signal::unix::{SignalKind, signal};

use super::screen::Event;
use crate::client::{Client, Remembered};
use crate::commands::status;
use crate::error::Error;

/// How often the state is asked for where nothing happens.
const EVERY: Duration = Duration::from_secs(1);

/// How long what happens at once is waited for before the state is asked for.
const TOGETHER: Duration = Duration::from_millis(150);

/// How many events of the past are shown at the beginning.
const PAST: u32 = 30;

/// Begins all of them.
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
        // A panic has given the terminal back: nothing may be drawn on it any more.
        if ended.is_err() {
            drop(into.send(Event::Ended));
        }
    });
}

/// Runs `rota WORDS…` in the background, as if somebody had typed it.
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
        // Nobody reads it once the view is left.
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

/// Asks for the state: every second, and at once when something happened.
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

fn seen(client: &mut Option<Client>) -> Result<rota_node::report::StatusReport, Error> {
    let mut connected = client.take().map_or_else(Client::connect, Ok)?;
    let report = status::seen(&mut connected)?;
    *client = Some(connected);
    Ok(report)
}

/// Hands on what happens, and goes on where it was when the daemon comes back.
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

/// Somebody ends the program, or closes its terminal: the terminal is given back all the same.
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
