//! The integration tests of `rota-engine`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod attribute_dampening;
mod cross_transition_ordering;
mod encoding;
mod no_op_changes;
mod node_admission;
mod node_status;
mod operations;
mod rejections;
mod remote_model;
mod scheduler_input;
mod single_node;
mod state;
mod unenrolled_remotes;
