//! The engine's interface to the daemon and the simulator. It is not public API, and changes between releases.

pub use crate::event::{Input, MonitoredPower, Output};
pub use crate::event_loop::driver::{Driver, run_iteration};
pub use crate::fencing::rejected_logins::{LOGIN_REJECTED, recorded_rejection};
pub use crate::peers::{Evidence, Suspicion};
pub use crate::planner::proposed_change::{may_change_parameters, required_validations};
pub use crate::protocol::internal::rolling;
pub use crate::protocol::internal::{SUSPICION, Timers};
pub use crate::report::build::{StatusBuilder, full_status, membership_status};
pub use crate::state::observations::InterruptionRecord;
