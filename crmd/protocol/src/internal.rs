//! Items that only the workspace needs. They are not public API, and change between releases.

mod observations;
mod timers;

pub use observations::{Interruption, PowerReading};
pub use rota_fencing::two_node::WINDOW as FENCE_RACE_WINDOW;
pub use timers::Timers;

/// From this feature level on, the default detection time is [`Timers::DEFAULT`], evidence of a node's death ends the
/// wait for it, and interruptions are recorded.
pub const SUSPICION: u32 = 34;

/// The gRPC metadata key with which the tools that agents call identify their changes.
pub const TOOL_KEY: &str = "rota-tool";
