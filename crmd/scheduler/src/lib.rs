//! The scheduler: a pure function from cluster state and time to a plan.
//!
//! Data flows through `unpack` (CIB to dense tables), `history` (current state and failures), `assign` (scores, nodes and
//! roles), `schedule` (actions and orderings) and `graph` (transition graph and summary). `plan` runs these stages. Each
//! produces its own type and leaves the earlier ones unchanged: `SchedulerInput`, `Assignment`, `Actions`, the graph.
//! `rota-verifier` verifies plans and shares no code with the stages.

mod assign;
mod blocked_moves;
mod cancel;
mod current_state;
mod date;
pub mod definitions;
mod deleted;
pub mod explain;
mod graph;
mod history;
mod input;
pub mod left_running;

pub mod lifecycle;
mod limits;
mod management;
mod model;
mod nvset_resolver;
pub mod observed;
mod observers;
mod options;
mod plan;
mod relevant_attributes;
mod schedule;
mod score;
pub mod services;
pub mod simulate;
pub mod status_tree;
mod unpack;
mod validation;

pub use cancel::{Cancellation, Cancelled};
pub use current_state::{
    InstanceStatus, in_standby_by_failure, instance_statuses, instance_statuses_with, lacks_fencer,
    unclean_nodes, unprobed_instances,
};
pub use deleted::{RetainedOrdering, deletion_marker};
pub use graph::agent_params;
pub use history::multiple_active::failure_to_count;
pub use limits::{ConfiguredLimits, ResourceLimits};
pub use model::FenceTrigger;
pub use observers::missing_services;
pub use options::{Options, Semantics};
pub use plan::{InstancePlacement, Plan, plan, plan_live, plan_since, plan_with_limits};
pub use relevant_attributes::depends_on_attribute;
pub use rota_execution::transition::digest::parameters_digest;
pub use schedule::fence::{PriorityFencing, priority_fencing};
pub use unpack::options::{is_fencing_enabled, recheck_interval};
pub use validation::{ValidationCalls, WithheldSecret, validation_calls};
