//! What all agents share: the contract of OCF 1.1 (the resource agent API of the Open Cluster
//! Framework) between a cluster manager and an agent.

mod agent;
mod call;
mod code;
mod meta;

pub use agent::{Agent, ResourceState, run};
pub use call::AgentCall;
pub use code::{Failure, exit_status};
pub use meta::{Action, AgentMetadata, Parameter, ParameterType};
pub use rota_instance::OcfCode;
