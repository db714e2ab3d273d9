//! Items that only the workspace needs. They are not public API, and change between releases.

use std::time::Duration;

use crate::options::CLUSTER;
use crate::typed_options::{TypedOption, duration_value};
pub use crate::validate::movable_addresses::movable_addresses;

/// `fencing-turn`.
pub const FENCING_TURN: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["fencing-turn"], duration_value);
