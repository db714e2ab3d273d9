//! Getting entries into the Raft log, and checking that replicas agree on their effect.

pub(crate) mod appender;
pub mod consistency;
pub(crate) mod lost_logs;
pub(crate) mod proposals;
pub(crate) mod stall;
pub(crate) mod validation;
