//! Fence device drivers: the built-in IPMI and Redfish clients, and standard fence agents.
//!
//! [`Registry::run`] runs one action on one device and always returns a [`Reply`]. A power-off is reported as confirmed
//! only after a status query.

mod address;
mod agent;
mod builtin;
mod child;
mod compat;
mod device;
mod failure;
mod glue;
mod helped;
pub mod ipmi;
mod known;
mod limits;
mod listing;
mod looked;
pub mod metadata;
pub mod redfish;
mod registry;
mod secrecy;
mod simulated;
pub mod standalone;
mod words;

use rota_ids::Text;

pub use builtin::BuiltIn;
pub use compat::{ActionInfo, Metadata, Parameter};
pub use device::{DeviceCall, Params};
pub use listing::Listing;
pub use looked::Looked;
pub use metadata::Kind;
pub use registry::{Finding, Registry, Tools};
pub use rota_fencing::{Action, Reply};
pub use secrecy::write_no_core;

/// Why a device cannot be used as configured. Nothing was done to any host.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A parameter is missing, unknown or wrong.
    #[error("{name}: {problem}")]
    Parameter {
        /// The parameter name.
        name: Text,
        /// What is wrong.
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
        /// What happened.
        problem: Text,
    },
}
