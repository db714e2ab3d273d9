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

pub(crate) mod root_aliases {
    pub use crate::{OpenOutcome as Opened, next_backup_path as place_aside};
}

pub(crate) mod limits_aliases {
    pub use crate::limits::{CHUNK_BYTES as PIECE_BYTES, DAMAGED_STORES_MAX as DAMAGED_MAX};
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use crate::{Archive, Error, Key};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Archive {
        pub fn sealed_with(self, key: Option<Key>) -> Self {
            self.with_encryption(key)
        }

        pub fn forget_before(&mut self, key: &[u8]) -> Result<(), Error> {
            self.remove_before(key)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Key {
        pub fn seal(&self, record_key: &[u8], plaintext: &[u8]) -> Result<Vec<u8>, Error> {
            self.encrypt(record_key, plaintext)
        }

        pub fn open(&self, record_key: &[u8], value: &[u8]) -> Result<Vec<u8>, Error> {
            self.decrypt(record_key, value)
        }
    }
}
