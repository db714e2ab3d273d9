//! Counts the attempts of a command that other clients' changes can make stale.

use rota_edit::error::Error;

use super::{MAX_ATTEMPTS, wait};

/// The attempts of one command.
#[derive(Default)]
pub struct Attempts {
    count: usize,
    has_stopped_resources: bool,
}

impl Attempts {
    /// Begins another attempt, unless all are used.
    pub const fn begin(&mut self) -> bool {
        self.count += 1;
        self.count <= MAX_ATTEMPTS
    }

    /// Whether nothing has been tried or changed before this attempt.
    pub const fn is_first(&self) -> bool {
        self.count == 1 && !self.has_stopped_resources
    }

    /// Whether no attempt remains after this one.
    pub const fn is_last(&self) -> bool {
        self.count == MAX_ATTEMPTS
    }

    /// Records that the resources to delete have stopped. The deletion gets attempts of its own, because giving up
    /// would leave it half done.
    pub const fn record_stop(&mut self) {
        if !self.has_stopped_resources {
            (self.count, self.has_stopped_resources) = (0, true);
        }
    }

    /// The error after the last attempt. `unchanged` applies if the command has had no effect.
    pub fn exhausted(&self, unchanged: Error) -> Error {
        match self.has_stopped_resources {
            true => wait::incomplete_deletion("other clients keep changing the configuration"),
            false => unchanged,
        }
    }
}
