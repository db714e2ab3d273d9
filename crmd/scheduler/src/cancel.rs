//! Cancelling a scheduler run from another thread.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// A cancellation flag that is shared by a scheduler run and the thread that started it.
#[derive(Clone, Debug, Default)]
pub struct Cancellation(Arc<AtomicBool>);

/// The panic payload of a cancelled scheduler run. The caller catches it with [`std::panic::catch_unwind`].
#[derive(Debug)]
pub struct Cancelled;

impl Cancellation {
    /// Makes the scheduler run unwind at its next cancellation check.
    pub fn cancel(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(crate) fn unwind_if_cancelled(&self) {
        if self.0.load(Ordering::Relaxed) {
            std::panic::resume_unwind(Box::new(Cancelled));
        }
    }
}
