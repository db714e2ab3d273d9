//! `rota status --watch`: the status again and again, from the top of the screen.

use std::time::Duration;

use crate::args::Words;
use crate::error::Error;

/// How often, where nobody says.
const EVERY: Duration = Duration::from_secs(2);

/// Shows the status until it is interrupted, or nobody reads any more. A daemon that does not answer
/// is waited for.
///
/// # Errors
/// When the interval is no length of time.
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
            crate::commands::status::page(words).unwrap_or_else(|error| format!("{error}\n"));
        if crate::output::screen(&text, crate::commands::status::colour).is_err() {
            return Ok(());
        }
        std::thread::sleep(every);
    }
}
