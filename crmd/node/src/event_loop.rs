//! The event loop. The daemon and the simulator run the same loop with different drivers.

pub(crate) mod driver;

pub use crate::compat::event_loop::{Environment, run_round};
pub use crate::compat::event_loop_aliases::*;

/// The maximum number of inputs handled in one iteration of the event loop.
pub const BATCH_MAX: usize = 256;
