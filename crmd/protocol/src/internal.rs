//! Items that only the workspace needs. They are not public API, and change between releases.

mod observations;
mod timers;

pub use observations::{Interruption, PowerReading};
pub use timers::Timers;

/// From this feature level on, the default detection time is [`Timers::DEFAULT`], evidence of a node's death ends the
/// wait for it, and interruptions are recorded.
pub const SUSPICION: u32 = 34;
