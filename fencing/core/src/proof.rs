//! Device replies, and the evidence that confirms fencing.

use rota_types::{Incarnation, NodeId, NodeName, Text, ViewId};
use serde::{Deserialize, Serialize};

use crate::device::DeviceId;

/// The outcome of one attempt at one device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// The power-off was executed and verified.
    ProvenOff {
        /// How the power-off was verified, for the fencing history.
        how: Text,
    },
    /// A status query reported the power as off. This does not confirm fencing.
    Off,
    /// The power is on.
    On,
    /// The monitor succeeded, or a heuristic permits the fencing.
    Works,
    /// The device or its agent refused. Retrying will not help.
    Refused {
        /// The reason for the refusal.
        why: Text,
    },
    /// The device did not respond, or its agent could not be run.
    Unreachable {
        /// What was tried, and how it failed.
        why: Text,
    },
    /// The action timed out, so the power state is unknown.
    TimedOut {
        /// How far the action got before it timed out.
        why: Text,
    },
}

impl std::fmt::Display for Reply {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::ProvenOff { how } => write!(f, "power-off verified: {how}"),
            Self::Off => f.write_str("off"),
            Self::On => f.write_str("on"),
            Self::Works => f.write_str("works"),
            Self::Refused { why } => write!(f, "refused: {why}"),
            Self::Unreachable { why } => write!(f, "unreachable: {why}"),
            Self::TimedOut { why } => write!(f, "timed out: {why}"),
        }
    }
}

/// One device's confirmation that it powered the target off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceProof {
    /// The device.
    pub device: DeviceId,
    /// The device's fence agent.
    pub agent: Text,
    /// The executing node.
    pub executor: NodeId,
    /// How "off" was verified.
    pub how: Text,
}

/// The evidence that an incarnation has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Proof {
    /// Every power supply of the node was verified off.
    PoweredOff {
        /// One entry for each device of the level.
        devices: Vec<DeviceProof>,
    },
    /// An administrator manually confirmed that the node is off.
    Administrator {
        /// The administrator.
        who: Text,
    },
    /// The host has rebooted, so nothing of the earlier boot is running.
    NewBoot {
        /// The new incarnation.
        seen: Incarnation,
    },
    /// The node was not allowed to feed its watchdog for long enough, so it has stopped all resources or been reset.
    Watchdog {
        /// The ID of the first membership in which the node was not allowed to feed its watchdog.
        since: ViewId,
        /// The watchdog timeout in seconds.
        timeout_s: u32,
        /// How long the cluster waited for the watchdog to fire, in seconds.
        waited_s: u64,
    },
}

impl std::fmt::Display for Proof {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::PoweredOff { devices } => {
                for (i, device_proof) in devices.iter().enumerate() {
                    let gap = if i == 0 { "" } else { "; " };
                    let DeviceProof { device, agent, executor, how } = device_proof;
                    write!(f, "{gap}{device} ({agent}) by node {executor}: {how}")?;
                }
                Ok(())
            }
            Self::Administrator { who } => write!(f, "confirmed by {who}"),
            Self::NewBoot { seen } => write!(f, "it has rebooted (boot {})", seen.boot),
            Self::Watchdog { timeout_s, waited_s, .. } => write!(
                f,
                "reset by its watchdog ({timeout_s} s) unless it had stopped all resources; waited {waited_s} s"
            ),
        }
    }
}

/// A fencing confirmation: the fenced incarnation and the evidence. Recovery may start once it is committed to the Raft
/// log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The node.
    pub target: NodeName,
    /// The fenced incarnation, or `None` for a node that was never seen.
    pub incarnation: Option<Incarnation>,
    /// The evidence.
    pub proof: Proof,
    /// The incarnation on other hardware that is sending heartbeats under this node's name. If set, a manual
    /// confirmation applies to a member, which must be silent. Otherwise a member that has rejoined counts as alive.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_place_of: Option<Incarnation>,
}

impl Verdict {
    /// Creates a confirmation that this incarnation of the target is fenced.
    pub fn new(target: NodeName, incarnation: Option<Incarnation>, proof: Proof) -> Self {
        Self { target, incarnation, proof, in_place_of: None }
    }
}
