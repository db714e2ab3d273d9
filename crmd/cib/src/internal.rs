//! Items that only the workspace needs. They are not public API, and change between releases.

use std::time::Duration;

use crate::options::CLUSTER;
use crate::typed_options::{TypedOption, duration_value};
pub use crate::validate::movable_addresses::movable_addresses;

/// `fencing-turn`.
pub const FENCING_TURN: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["fencing-turn"], duration_value);

/// The longest [`FENCING_TURN`]. One node waits a whole turn before it fences a hung peer.
pub const FENCING_TURN_MAX: std::time::Duration = std::time::Duration::from_secs(300);
