//! Fence device drivers: the built-in IPMI and Redfish clients, and standard fence agents.
//!
//! [`Registry::run`] runs one action on one device and always returns a [`Reply`]. A power-off is reported as confirmed
//! only after a status query.

mod address;
mod agent;
mod builtin;
mod child;
mod cluster_glue;
mod core_dumps;
mod device;
mod failure;
mod host_check;
mod host_list;
mod implied_parameters;
pub mod ipmi;
mod limits;
pub mod metadata;
mod monitor;
mod preflight;
pub mod redfish;
mod registry;
mod sanitize;
mod simulated_bmc;
pub mod standalone;

use rota_types::Text;

pub use builtin::BuiltIn;
pub use core_dumps::disable_core_dumps;
pub use device::{DeviceCall, Params};
pub use host_list::HostList;
pub use metadata::ParameterType;
pub use monitor::MonitorResult;
pub use preflight::PreflightReport;
pub use registry::{ClusterToolPaths, ParameterProblem, Registry};
pub use rota_fencing::{Action, Reply};

/// Why a device cannot be used as configured. Nothing was done to any host.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A parameter is missing, unknown or wrong.
    #[error("{name}: {problem}")]
    Parameter {
        /// The parameter name.
        name: Text,
        /// Why the parameter is invalid.
        problem: Text,
    },
    /// There is no such agent.
    #[error("there is no fence agent {0}")]
    NoAgent(Text),
    /// The agent could not be run, or failed.
    #[error("{agent}: {problem}")]
    Agent {
        /// The agent name.
        agent: Text,
        /// Why the agent failed or could not be run.
        problem: Text,
    },
}
