//! `rota`'s command handlers, verdicts and forecasts, compared with what simulated hosts really do.
//!
//! `ROTA_SEEDS=FIRST..END` selects other seeds, and `ROTA_SIM_TAIL` how many lines of a failing one are shown.

mod client;
mod forecasts;
mod seeds;
mod site;
mod upgrade;
