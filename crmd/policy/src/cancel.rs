//! Cancelling a scheduler run from another thread.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Shared by a scheduler run and its owner.
#[derive(Clone, Debug, Default)]
pub struct Cancellation(Arc<AtomicBool>);

/// The payload with which a cancelled run unwinds. Its owner uses [`std::panic::catch_unwind`].
#[derive(Debug)]
pub struct Cancelled;

impl Cancellation {
    /// Makes the run unwind at its next checkpoint.
    pub fn cancel(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(crate) fn unwind_if_cancelled(&self) {
        if self.0.load(Ordering::Relaxed) {
            std::panic::resume_unwind(Box::new(Cancelled));
        }
    }
}
