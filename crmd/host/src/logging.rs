//! The daemon log: its filter, format and destination.

mod journal;
mod output;

use rota_settings::LogLevel;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::writer::BoxMakeWriter;

use crate::systemd;
pub use output::{flush, write_in_background};

/// Starts logging to standard output.
pub fn init(level: Option<LogLevel>) {
    let is_journal = systemd::stdout_is_journal();
    let writer = match is_journal {
        true => BoxMakeWriter::new(journal::Journal),
        false => BoxMakeWriter::new(|| output::LogWriter),
    };
    // Disable reports of failed log writes, which would panic if the disk is full.
    let log = tracing_subscriber::fmt().log_internal_errors(false).with_writer(writer);
    let log = log.with_env_filter(log_filter(level)).with_ansi(false);
    let as_json = std::env::var_os("ROTA_LOG_FORMAT").is_some_and(|format| format == "json");
    match (as_json, is_journal) {
        (true, _) => log.json().init(),
        // The journal adds its own timestamps.
        (false, true) => log.without_time().init(),
        (false, false) => log.init(),
    }
}

/// Builds the log filter. The settings file overrides `ROTA_LOG`, because a reload cannot change the environment.
fn log_filter(configured: Option<LogLevel>) -> EnvFilter {
    let from = |level: LogLevel| {
        EnvFilter::new(format!("{},h2=error,tonic=warn,hyper=warn", level.as_str()))
    };
    match configured {
        Some(level) => from(level),
        None => EnvFilter::try_from_env("ROTA_LOG").unwrap_or_else(|_| from(LogLevel::Info)),
    }
}
