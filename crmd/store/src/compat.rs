//! Items that only earlier releases used. New code must not use them.

use crate::{Archive, Error};

/// How many events release bbe5289 kept. [`Archive::add`] now takes a limit in bytes.
pub const ARCHIVE_EVENTS_MAX: usize = 1_000;

/// The size to which release bbe5289 truncated an event.
pub const ARCHIVE_EVENT_BYTES_MAX: usize = 4 << 10;

impl Archive {
    /// At most `count` events, newest first.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn newest(&self, count: usize) -> Result<Vec<Vec<u8>>, Error> {
        self.range(..).rev().take(count).map(|event| Ok(event?.1)).collect()
    }
}
