//! Items that only the workspace uses. They are not part of the public API.

pub use crate::blips::{Blip, BlipRun, MOVABLE_ADDRESS, run_with_blips};
pub use crate::checker_bugs::CheckerBug;
pub use crate::operator::harm::Cause;
pub use crate::pairs::run_with_advice;
pub use crate::replicated_pair::{ReplicatedPair, run_with_database};

/// An event that a daemon has passed to its history, with the time and the host.
pub type Observed = (
    crate::clock::Time,
    usize,
    rota_node::ObserverEvent,
    Option<Box<rota_node::extension::Extension>>,
);
