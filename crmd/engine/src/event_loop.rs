//! The event loop. The daemon and the simulator run the same loop with different drivers.

mod driver;

pub use driver::{Driver, run_iteration};

/// The maximum number of inputs handled in one iteration of the event loop.
pub const BATCH_MAX: usize = 256;
