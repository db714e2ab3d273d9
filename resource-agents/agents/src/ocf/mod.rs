//! What all agents share: the contract of OCF 1.1 (the resource agent API of the Open Cluster
//! Framework) between a cluster manager and an agent.

mod agent;
mod call;
mod code;
mod meta;

pub use crate::compat::Code;
pub use agent::{Agent, State, run};
pub use call::Call;
pub use code::{Failure, exit_status};
pub use meta::{Action, Kind, Meta, Parameter};
pub use rota_instance::OcfCode;
