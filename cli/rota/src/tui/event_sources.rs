//! The event sources of the live view, one thread each. They reconnect when the daemon restarts.

use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{sleep, spawn};
use std::time::Duration;

use ratatui::crossterm::event;
use rota_client::client::{Client, HistoryRange};
use rota_edit::error::Error;
use rota_status::Status;
use rota_status::history::{Record, RecordPosition};
use tokio::signal::unix::{SignalKind, signal};

use super::screen::Event;
use crate::commands::status;

/// The status polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long to collect a burst of events before refreshing the status.
const DEBOUNCE_DELAY: Duration = Duration::from_millis(150);

/// How many past events are shown at the start.
const INITIAL_EVENT_COUNT: u32 = 30;

/// Starts the threads that report key presses, status updates, history events and termination signals.
pub fn spawn_event_sources(events: &Sender<Event>) {
    let (refresh, wake) = channel();
    spawn_source(events, read_keys);
    spawn_source(events, move |events| poll_status(events, &wake));
    spawn_source(events, move |events| follow_history(events, &refresh));
    spawn_source(events, wait_for_termination);
}

fn spawn_source(events: &Sender<Event>, produce: impl FnOnce(&Sender<Event>) + Send + 'static) {
    let events = events.clone();
    spawn(move || {
        let result = catch_unwind(AssertUnwindSafe(|| produce(&events)));
        // The panic hook has restored the terminal, so drawing must stop.
        if result.is_err() {
            drop(events.send(Event::Terminated));
        }
    });
}

/// Runs `rota` with `args` in the background, and sends its result as an event.
pub fn spawn_command(args: Vec<String>, events: &Sender<Event>) {
    let events = events.clone();
    spawn(move || {
        let program = std::env::current_exe();
        let result = program
            .and_then(|program| Command::new(program).args(&args).stdin(Stdio::null()).output());
        let (output, succeeded) = match result {
            Ok(output) => {
                let combined = [output.stdout, output.stderr].concat();
                (String::from_utf8_lossy(&combined).into_owned(), output.status.success())
            }
            Err(error) => (format!("rota cannot be run: {error}"), false),
        };
        // Ignore a send error, because the receiver is dropped when the monitor exits.
        drop(events.send(Event::CommandFinished { args, output, succeeded }));
    });
}

fn read_keys(events: &Sender<Event>) {
    loop {
        let next = match event::read() {
            Ok(event::Event::Key(key)) if key.is_press() => Event::Key(key),
            Ok(_) => Event::Redraw,
            Err(_) => Event::Terminated,
        };
        let is_end = matches!(next, Event::Terminated);
        if events.send(next).is_err() || is_end {
            return;
        }
    }
}

/// Polls the status every second, and after each event.
fn poll_status(events: &Sender<Event>, wake: &Receiver<()>) {
    let mut client = None;
    loop {
        let event = match fetch_report(&mut client) {
            Ok(report) => Event::StatusUpdated(Box::new(report)),
            Err(error) => {
                client = None;
                Event::StatusUnavailable(error.to_string())
            }
        };
        if events.send(event).is_err() {
            return;
        }
        if wake.recv_timeout(POLL_INTERVAL).is_ok() {
            sleep(DEBOUNCE_DELAY);
            wake.try_iter().for_each(drop);
        }
    }
}

fn fetch_report(client: &mut Option<Client>) -> Result<Status, Error> {
    let mut connected = client.take().map_or_else(Client::connect, Ok)?;
    let report = status::load_status(&mut connected)?;
    *client = Some(connected);
    Ok(report)
}

/// Streams history events, and resumes after a daemon restart.
fn follow_history(events: &Sender<Event>, refresh: &Sender<()>) {
    let mut range = HistoryRange {
        newest_count: Some(INITIAL_EVENT_COUNT),
        follow: true,
        ..HistoryRange::default()
    };
    loop {
        let from = range;
        let on_record = |position: RecordPosition, record: Record| {
            range.from = RecordPosition { part: position.part + 1, ..position };
            range.newest_count = None;
            let clock = rota_client::host::clock::format_millis(record.at_ms);
            // Show only the time of day, which is enough for live events.
            let text = rota_cib::access::display::redact_message(&record.what.to_string());
            let line = format!("{}  {text}", clock.get(11..19).unwrap_or(&clock));
            match events.send(Event::HistoryLine(line)).is_ok() && refresh.send(()).is_ok() {
                true => ControlFlow::Continue(()),
                false => ControlFlow::Break(()),
            }
        };
        let result = Client::connect().and_then(|mut client| client.history(from, on_record));
        drop(result);
        sleep(POLL_INTERVAL);
    }
}

/// Ends the view on SIGTERM or SIGHUP, so that the terminal is restored.
fn wait_for_termination(events: &Sender<Event>) {
    let Ok(runtime) = rota_client::host::runtime::current_thread_runtime() else {
        return;
    };
    runtime.block_on(async {
        let kinds = (signal(SignalKind::terminate()), signal(SignalKind::hangup()));
        let (Ok(mut sigterm), Ok(mut sighup)) = kinds else { return };
        tokio::select! {
            _ = sigterm.recv() => {}
            _ = sighup.recv() => {}
        }
    });
    drop(events.send(Event::Terminated));
}
