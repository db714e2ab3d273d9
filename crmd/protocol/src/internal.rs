//! Items that only the workspace needs. They are not public API, and change between releases.

mod command;
mod observations;
pub mod rolling;
mod timers;

pub use command::{API_TOKEN_VARIABLE, CommandRecord, CommandResult, HTTP_CLIENT_VARIABLE};
pub use observations::{Interruption, PowerReading};
pub use rota_fencing::two_node::WINDOW as FENCE_RACE_WINDOW;
pub use timers::Timers;

/// From this feature level on, the default detection time is [`Timers::DEFAULT`], evidence of a node's death ends the
/// wait for it, and interruptions are recorded.
pub const SUSPICION: u32 = 34;

/// From this feature level on, changed parameters are validated before their commit, and whatever is committed is
/// acted on.
pub const VALIDATION_BEFORE_COMMIT: u32 = 34;

/// From this feature level on, a deleted resource keeps its ordering and the options of its stop until it has stopped.
pub const ORDERED_DELETION: u32 = 34;

/// From this feature level on, fencing ends the migrations to a node, and an unnoticed reboot of their target does not.
pub const MIGRATION_ACROSS_BOOTS: u32 = 34;

/// From this feature level on, the only member of a cluster does not trust its record of remote nodes after a reboot.
pub const SOLE_MEMBER_REBOOT: u32 = 34;

/// From this feature level on, a power-on that is reported after the node has joined is not repeated.
pub const JOIN_ENDS_POWER_ON: u32 = 34;

/// Whether the DC validates committed parameters, and keeps an instance as it is if its agent rejects them.
pub const fn validates_after_commit(level: u32) -> bool {
    level >= crate::level::DEFINITION_LIFECYCLE && level < VALIDATION_BEFORE_COMMIT
}

/// From this feature level on, the log records administrators' commands.
pub const COMMAND_RECORDS: u32 = 34;

/// The gRPC metadata key with which the tools that agents call identify their changes.
pub const TOOL_KEY: &str = "rota-tool";
