//! Prefixes log lines with their syslog priority, which the journal reads and strips (sd-daemon(3)).

use std::io::{self, Write};

use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

use super::output::LogWriter;

/// Standard output, when it is connected to the journal.
pub struct Journal;

impl MakeWriter<'_> for Journal {
    type Writer = EventWriter;

    fn make_writer(&self) -> EventWriter {
        EventWriter(Level::INFO)
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> EventWriter {
        EventWriter(*event.level())
    }
}

/// Writes one event, which the formatter passes in a single call.
pub struct EventWriter(Level);

impl Write for EventWriter {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let prefix: &[u8] = match self.0 {
            Level::ERROR => b"<3>",
            Level::WARN => b"<4>",
            Level::INFO => b"<6>",
            _ => b"<7>",
        };
        // Each line becomes a journal entry of its own.
        let lines = event.split_inclusive(|byte| *byte == b'\n');
        let parts: Vec<&[u8]> = lines.flat_map(|line| [prefix, line]).collect();
        LogWriter.write_all(&parts.concat())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        LogWriter.flush()
    }
}
