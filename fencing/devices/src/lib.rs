//! Talking to fence devices: our own IPMI and Redfish clients, and the fence agents of the whole
//! field.
//!
//! [`Registry::run`] makes one device do one action and always ends, with a [`Reply`] that says
//! what is known afterwards. "Proven off" is said only after the power was looked at again.

mod address;
mod agent;
mod builtin;
mod child;
mod device;
mod failure;
mod glue;
mod helped;
pub mod ipmi;
mod known;
mod limits;
mod listing;
mod looked;
mod metadata;
pub mod redfish;
mod registry;
mod secrecy;
mod simulated;
pub mod standalone;
mod words;

use rota_ids::Text;

pub use builtin::BuiltIn;
pub use device::{DeviceCall, Params};
pub use listing::Listing;
pub use looked::Looked;
pub use metadata::{ActionInfo, Kind, Metadata, Parameter};
pub use registry::{Finding, Registry, Tools};
pub use rota_fencing::{Action, Reply};
pub use secrecy::write_no_core;

/// Why a device cannot be used as configured. Nothing was done to any host.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A parameter is missing, unknown or wrong.
    #[error("{name}: {problem}")]
    Parameter {
        /// Which.
        name: Text,
        /// What is wrong.
        problem: Text,
    },
    /// There is no such agent.
    #[error("there is no fence agent {0}")]
    NoAgent(Text),
    /// The agent could not be run or did not end well.
    #[error("{agent}: {problem}")]
    Agent {
        /// Which.
        agent: Text,
        /// What happened.
        problem: Text,
    },
}
