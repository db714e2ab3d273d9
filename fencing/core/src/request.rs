//! Fencing requests and device actions.

use std::time::Duration;

use rota_types::{Incarnation, NodeName, Text};
use serde::{Deserialize, Serialize};

/// A request to fence a node or to power it on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The node.
    pub target: NodeName,
    /// The incarnation to fence, or `None` for a node that was never seen. A newer boot is not fenced.
    pub incarnation: Option<Incarnation>,
    /// The requested action.
    pub goal: FenceGoal,
    /// A delay in addition to the devices' own.
    pub delay: RequestDelay,
    /// Whether to fence again even if the incarnation's fencing was already confirmed. An operator who repeats a
    /// request has seen that the confirmation was wrong, and may have corrected a device.
    pub must_repeat: bool,
    /// The requesting subsystem or administrator.
    pub requested_by: Text,
    /// The reason, for the history and the status.
    pub why: Text,
}

/// The action of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FenceGoal {
    /// Power off and stay off.
    Off,
    /// Power off, verify the power-off, then power on again.
    Reboot,
    /// Power on or unfence. This produces no fencing confirmation.
    On,
}

impl FenceGoal {
    /// Whether the action needs a confirmed power-off.
    pub fn needs_off(self) -> bool {
        matches!(self, Self::Off | Self::Reboot)
    }
}

/// The additional delay of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestDelay {
    /// Added to the first level's own delay (`priority-fencing-delay` and the like).
    Add(Duration),
    /// No delay, not even the devices' own.
    Skip,
}

/// An extended backoff for devices that keep failing, because constant retries may lock a BMC account. A manual
/// request, a device change or a membership change ends it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExtendedBackoff {
    /// The number of failed passes through all fencing levels after which the extended backoff applies.
    pub after: u32,
    /// The time between retries once the extended backoff applies.
    pub lasts: Duration,
}

/// One action of one device. "cycle" and "reset" are omitted on purpose: a BMC may report success for them while the
/// host stays on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Action {
    /// Switch off and verify.
    Off,
    /// Switch on.
    On,
    /// Query the power state.
    Status,
    /// Check that the device works, without a target.
    Monitor,
}

impl Action {
    /// The action's name in the fence-agent contract.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::On => "on",
            Self::Status => "status",
            Self::Monitor => "monitor",
        }
    }
}

/// A random fraction, passed in to keep the state machine deterministic. 0 is 0.0 and `u32::MAX` is 1.0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RandomFraction(pub u32);

impl RandomFraction {
    /// Multiplies `span` by this fraction.
    pub fn scale(self, span: Duration) -> Duration {
        span.mul_f64(f64::from(self.0) / f64::from(u32::MAX))
    }
}
