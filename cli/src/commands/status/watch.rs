//! `rota status --watch`: redraws the status periodically.

use std::time::Duration;

use crate::args::Words;
use crate::error::Error;

/// The default interval.
const EVERY: Duration = Duration::from_secs(2);

/// Shows the status until interrupted or the output is closed. Continues while the daemon is unavailable.
///
/// # Errors
/// When the interval is invalid.
pub fn run(words: &Words<'_>) -> Result<(), Error> {
    let every = match words.value("--watch") {
        None => EVERY,
        Some(text) => {
            rota_cib::value::parse_duration(text).filter(|every| !every.is_zero()).ok_or_else(
                || Error::Usage(format!("'{text}' is not a valid time; give a number of seconds, or a number with a unit such as 1min")),
            )?
        }
    };
    loop {
        let text =
            super::render_styled_page(words).unwrap_or_else(|error| format!("{error}\n").into());
        if crate::output::screen(&text).is_err() {
            return Ok(());
        }
        std::thread::sleep(every);
    }
}
