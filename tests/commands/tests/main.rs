//! `rota`'s command handlers, verdicts and forecasts, compared with what simulated hosts really do.
//!
//! `ROTA_SEEDS=FIRST..END` selects other seeds, and `ROTA_SIM_TAIL` how many lines of a failing one are shown.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod availability;
mod client;
mod deletions;
mod forecasts;
mod seeds;
mod site;
mod unchanged_file;

mod web_ui;
