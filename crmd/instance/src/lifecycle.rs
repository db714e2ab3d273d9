//! The stages of a definition (agent and parameters) that has not run.
//!
//! A change to a running instance is first *proposed* to the agent, which validates it. A definition that the agent
//! refuses to work with is *rejected* ([`Rejection`]). One that may have run is in [`crate::Instance::definitions`]
//! until a stop, a probe or an administrator releases it.

use serde::{Deserialize, Serialize};

use crate::instance::Instance;
use crate::operation::{OcfCode, Op};
use crate::role::Role;

/// The agent action that checks parameters. Like a notification, it has no effect on the instance's state, so it is
/// logged as [`Op::Notify`].
pub const VALIDATE_ACTION: &str = "validate-all";

/// The definition that an agent has rejected in every call since its instance was inactive.
///
/// Many agents check their parameters before every action. Nothing runs with parameters that have only ever been
/// rejected, so their rejected stop is no failure. The stop still runs, in case the agent can clean up.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Rejection<D>(Option<D>);

impl<D> Default for Rejection<D> {
    fn default() -> Self {
        Self(None)
    }
}

impl<D: Clone + PartialEq> Rejection<D> {
    /// Whether no definition is rejected.
    pub const fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Records the exit code of an agent call. `was_inactive` is [`counts_as_inactive`] at the start of the operation.
    pub fn record(&mut self, op: Op, definition: &D, was_inactive: bool, code: OcfCode) {
        match op {
            Op::Notify => {}
            Op::Start | Op::Stop | Op::Probe { .. } | Op::Monitor { .. } if code.is_rejection() => {
                if was_inactive {
                    self.0 = Some(definition.clone());
                }
            }
            _ => drop(self.0.take_if(|rejected| rejected == definition)),
        }
    }

    /// What the recorded exit code means for the instance. The probe of a definition that `is_configured` remains a
    /// failure, so that it is repeated after the correction.
    pub fn interpret(&self, op: Op, definition: &D, is_configured: bool, code: OcfCode) -> OcfCode {
        match op {
            _ if self.0.as_ref() != Some(definition) => code,
            Op::Stop => OcfCode::Success,
            Op::Probe { .. } if !is_configured => OcfCode::NotRunning,
            _ => code,
        }
    }
}

/// Whether a rejection of this operation shows that nothing runs with its definition. A probe also decides this for a
/// start whose outcome is unknown, such as one that the node has declined.
pub fn counts_as_inactive<D, P>(instance: &Instance<D, P>, op: Op) -> bool {
    instance.settled.highest() == Role::Stopped
        || matches!(op, Op::Probe { .. }) && !instance.was_running
}
