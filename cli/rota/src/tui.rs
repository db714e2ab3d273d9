//! `rota monitor`: a live terminal view. It shows the same state as `rota status`, and its keys run ordinary `rota`
//! commands.
//!
//! [`screen`] holds the state, [`render_screen`] renders it, and [`event_sources`] supplies events. This module drives the terminal.

mod event_sources;
mod key_bindings;
mod render;
mod screen;
#[cfg(test)]
mod tests;
mod theme;

use std::io::IsTerminal;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use ratatui::DefaultTerminal;
use ratatui::text::Text;
use rota_client::command::Command;
use rota_edit::error::Error;

use render::{Size, render_screen};
use screen::{Effect, Event, Screen};
use theme::Theme;

/// The commands of this module.
pub const COMMANDS: &[Command] =
    &[Command::new("monitor", "", "Show the live status in an interactive terminal view", |_| {
        run()
    })];

/// The redraw interval without events, which keeps the displayed age current.
const REDRAW_INTERVAL: Duration = Duration::from_secs(1);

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
    // `try_init` also installs a panic hook that restores the terminal.
    let terminal = ratatui::try_init();
    let result = terminal.map(|terminal| {
        // The event loop fails only when the terminal is gone, so its error cannot be shown.
        drop(run_event_loop(terminal));
    });
    drop(ratatui::try_restore());
    result.map_err(|error| Error::File(format!("the terminal cannot be used: {error}")))
}

fn run_event_loop(mut terminal: DefaultTerminal) -> std::io::Result<()> {
    let (sender, events) = channel();
    event_sources::spawn_event_sources(&sender);
    let (mut screen, theme) = (Screen::new(), Theme::from_env());
    let mut last_status_at = Instant::now();
    let mut effects = Vec::new();
    loop {
        terminal.draw(|frame| {
            let area = frame.area();
            let size = Size { width: area.width.into(), height: area.height.into() };
            frame.render_widget(
                Text::from(render_screen(&screen, size, last_status_at.elapsed(), theme)),
                area,
            );
        })?;
        let first = match events.recv_timeout(REDRAW_INTERVAL) {
            Ok(event) => event,
            Err(RecvTimeoutError::Timeout) => Event::Redraw,
            Err(RecvTimeoutError::Disconnected) => Event::Terminated,
        };
        // Handle all queued events before redrawing.
        for event in [first].into_iter().chain(events.try_iter()) {
            if matches!(event, Event::StatusUpdated(_)) {
                last_status_at = Instant::now();
            }
            screen.handle_event(event, &mut effects);
        }
        for effect in effects.drain(..) {
            match effect {
                Effect::RunCommand(args) => event_sources::spawn_command(args, &sender),
                Effect::Quit => return Ok(()),
            }
        }
    }
}
