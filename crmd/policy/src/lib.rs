//! Decides what should run where: one pure function from state and time to a plan.
//!
//! The rooms, in the order in which data flows through them: `read` (the Cib becomes dense tables),
//! `history` (what runs where, what failed), `assign` (scores become nodes and roles), `act`
//! (actions, orderings and their consequences), `graph` (what the executor and people get).
//! `plan` walks through them; each makes a type of its own and changes none before it: `Facts`,
//! `Assignment`, `Actions`, the graph. Plans are checked by `rota-check`, which shares no code with any.

mod act;
mod asked;
mod assign;
mod cancel;
mod compat;
mod date;
mod digest;
pub mod explain;
mod facts;
mod graph;
mod held;
mod history;
mod legacy;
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
pub use digest::of as parameters_digest;
pub use graph::agents;
pub use plan::{Placed, Plan, plan, plan_since};
pub use read::options::{fences, recheck_interval};
pub use reads::reads_attribute;
pub use running::{Running, in_standby_by_failure, lacks_fencer, running, running_under, unclean};
