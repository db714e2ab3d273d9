//! The inputs and outputs of a node.

mod client;
mod input;
pub(crate) mod observer;
mod output;

use rota_types::{NodeName, Text};

use crate::protocol::keys::RotationStep;

pub use client::{ClientReply, ClientRequest, Submission};
pub use input::Input;
pub use output::Output;
pub use rota_execution::executor::{AgentOutcome, ExecStatus, Now, RunId};
pub use rota_protocol::refusal::NO_QUORUM_MESSAGE;

/// Identifies a request of a local client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// The power status that a fence device reports for a reachable node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedPowerStatus {
    /// The node whose power status was queried.
    pub target: NodeName,
    /// The fence device that was queried.
    pub device: rota_fencing::DeviceId,
    /// Whether the device reports the running node as off, which means that it controls another host.
    pub controls_wrong_host: bool,
}

/// What a fence device's start or monitor has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MonitoredPower {
    /// The fence device.
    pub device: rota_fencing::DeviceId,
    /// The device's only target, if it has just one and reports its power state.
    pub target: Option<NodeName>,
    /// That target's power state, or else the result of the device's test.
    pub reply: rota_fencing::Reply,
    /// Whether the operation was a start, which follows each change of the device.
    pub is_start: bool,
}

/// A host's completed part of a cluster-wide change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostAcknowledgement {
    /// A step of a key rotation.
    Keys {
        /// The number of the key rotation.
        number: u64,
        /// The rotation step that this host has completed.
        step: RotationStep,
    },
    /// The result of testing a change of cluster links on this host.
    Links {
        /// The number of the link change.
        number: u64,
        /// Why the host cannot use the new links; `None` if it can.
        refused: Option<Text>,
    },
    /// The watchdog that was fed, or why it is unusable.
    Watchdog(Result<crate::protocol::watchdog::ArmedDevice, Text>),
}
