//! The scheduler: a pure function from cluster state and time to a plan.
//!
//! Data flows through `read` (CIB to dense tables), `history` (current state and failures), `assign` (scores, nodes and
//! roles), `act` (actions and orderings) and `graph` (transition graph and summary). `plan` runs these stages. Each
//! produces its own type and leaves the earlier ones unchanged: `Facts`, `Assignment`, `Actions`, the graph.
//! `rota-check` verifies plans and shares no code with the stages.

mod act;
mod asked;
mod assign;
mod cancel;
mod compat;
mod date;
pub mod explain;
mod facts;
mod graph;
mod held;
mod history;
pub mod left_running;
mod model;
pub mod observed;
pub mod picture;
mod plan;
mod read;
mod reads;
mod running;
mod score;
pub mod simulate;
mod values;

pub use act::fence::{PriorityFencing, priority_fencing};
pub use asked::{Options, Semantics};
pub use cancel::{Cancellation, Cancelled};
pub use compat::{check, is_found};
pub use graph::agents;
pub use plan::{Placed, Plan, plan, plan_since};
pub use read::options::{fences, recheck_interval};
pub use reads::reads_attribute;
pub use rota_transition::digest::parameters_digest;
pub use running::{Running, in_standby_by_failure, lacks_fencer, running, running_under, unclean};
