//! `rota status --watch`: redraws the status periodically.

use std::time::Duration;

use rota_edit::args::CommandArgs;
use rota_edit::error::Error;

/// The default interval.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(2);

/// Shows the status until interrupted or the output is closed. Continues while the daemon is unavailable.
///
/// # Errors
/// When the interval is invalid.
pub fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    let interval = match args.value("--watch") {
        None => DEFAULT_INTERVAL,
        Some(text) => {
            rota_cib::value::parse_duration(text).filter(|interval| !interval.is_zero()).ok_or_else(
                || Error::Usage(format!("'{text}' is not a valid time; give a number of seconds, or a number with a unit such as 1min")),
            )?
        }
    };
    loop {
        let text =
            super::render_styled_page(args).unwrap_or_else(|error| format!("{error}\n").into());
        if rota_client::output::redraw_screen(&text).is_err() {
            return Ok(());
        }
        std::thread::sleep(interval);
    }
}
