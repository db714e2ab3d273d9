//! How far a job is, for people and for the fencer.

use rota_ids::{Moment, Text};

use super::{FencingJob, State};
use crate::device::DeviceId;
use crate::request::Request;

/// A job's state as people see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Waiting out a delay.
    Delaying {
        /// Until when.
        until: Moment,
    },
    /// Devices are at work.
    Trying {
        /// Which level, counted from 1.
        level: usize,
        /// What has failed in this round so far; empty at first.
        failures: Text,
    },
    /// All levels failed.
    Exhausted {
        /// What each device said.
        why: Text,
        /// When the next round begins.
        retry_at: Moment,
    },
    /// Proven; being switched on.
    TurningOn,
    /// Over.
    Ended,
}

impl FencingJob {
    /// The state for people.
    pub fn phase(&self) -> Phase {
        match &self.state {
            State::Delaying { until, .. } => Phase::Delaying { until: *until },
            State::Trying { level, .. } => {
                Phase::Trying { level: level + 1, failures: self.ledger.summary() }
            }
            State::Exhausted { retry_at } => {
                Phase::Exhausted { why: self.ledger.summary(), retry_at: *retry_at }
            }
            State::TurningOn { .. } => Phase::TurningOn,
            State::Ended => Phase::Ended,
        }
    }

    /// What stands asked, in the order of asking.
    pub fn requests(&self) -> impl Iterator<Item = &Request> {
        self.requests.iter()
    }

    /// Whether the target is to stay off.
    pub(crate) fn stays_off(&self) -> bool {
        self.requests.stay_off()
    }

    /// The devices at work for this job.
    pub(crate) fn devices_at_work(&self) -> impl Iterator<Item = &DeviceId> {
        let legs = match &self.state {
            State::Trying { legs, .. } | State::TurningOn { legs } => legs.as_slice(),
            State::Delaying { .. } | State::Exhausted { .. } | State::Ended => &[],
        };
        legs.iter().filter(|leg| leg.running_on().is_some()).map(|leg| &leg.device)
    }
}
