//! `rota monitor`: a live terminal view. It shows the same state as `rota status`, and its keys run ordinary `rota`
//! commands.
//!
//! [`screen`] holds the state, [`page`] renders it, and [`feed`] supplies events. This module drives the terminal.

mod feed;
mod look;
mod page;
mod screen;
#[cfg(test)]
mod tests;
mod verbs;

use std::io::IsTerminal;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use ratatui::DefaultTerminal;
use ratatui::text::Text;

use crate::args::Command;
use crate::error::Error;
use look::Look;
use page::{Size, page};
use screen::{Effect, Event, Screen};

/// The commands of this module.
pub const COMMANDS: &[Command] =
    &[Command::new("monitor", "", "Show the live status in an interactive terminal view", |_| {
        run()
    })];

/// The redraw interval without events, which keeps the displayed age current.
const TICK: Duration = Duration::from_secs(1);

/// Shows the cluster until the user quits.
///
/// # Errors
/// When there is no terminal.
pub fn run() -> Result<(), Error> {
    if !std::io::stdout().is_terminal() || !std::io::stdin().is_terminal() {
        let text =
            "'rota monitor' needs a terminal; use 'rota status' or 'rota events --follow' instead";
        return Err(Error::Usage(text.to_owned()));
    }
    // This also installs a panic hook that restores the terminal.
    let terminal = ratatui::try_init();
    let begun = terminal.map(|terminal| {
        // It fails only when the terminal is gone, so the error cannot be shown.
        drop(show(terminal));
    });
    drop(ratatui::try_restore());
    begun.map_err(|error| Error::File(format!("the terminal cannot be used: {error}")))
}

fn show(mut terminal: DefaultTerminal) -> std::io::Result<()> {
    let (into, events) = channel();
    feed::begin(&into);
    let (mut screen, look) = (Screen::new(), Look::wanted());
    let mut seen = Instant::now();
    let mut todo = Vec::new();
    loop {
        terminal.draw(|frame| {
            let area = frame.area();
            let size = Size { width: area.width.into(), height: area.height.into() };
            frame.render_widget(Text::from(page(&screen, size, seen.elapsed(), look)), area);
        })?;
        let first = match events.recv_timeout(TICK) {
            Ok(event) => event,
            Err(RecvTimeoutError::Timeout) => Event::Redraw,
            Err(RecvTimeoutError::Disconnected) => Event::Ended,
        };
        // Handle all queued events before redrawing.
        for event in [first].into_iter().chain(events.try_iter()) {
            if matches!(event, Event::Seen(_)) {
                seen = Instant::now();
            }
            screen.step(event, &mut todo);
        }
        for effect in todo.drain(..) {
            match effect {
                Effect::Run(words) => feed::run(words, &into),
                Effect::Leave => return Ok(()),
            }
        }
    }
}
