//! Read-only views of a job.

use rota_types::{Moment, Text};

use super::{FencingJob, State};
use crate::device::DeviceId;
use crate::request::Request;

/// A job's state, for display.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Waiting out a delay.
    Delaying {
        /// When the fencing delay ends.
        until: Moment,
    },
    /// Device actions are in progress.
    Trying {
        /// The fencing level being tried, counted from 1.
        level: usize,
        /// The failures so far in this pass through the levels; empty at first.
        failures: Text,
    },
    /// All levels failed.
    Exhausted {
        /// Each device's failure.
        why: Text,
        /// When the job retries, starting at the first level.
        retry_at: Moment,
    },
    /// The target is being powered on.
    TurningOn,
    /// The job has finished.
    Ended,
}

impl FencingJob {
    /// The job's state, for display.
    pub fn phase(&self) -> Phase {
        match &self.state {
            State::Delaying { until, .. } => Phase::Delaying { until: *until },
            State::Trying { level, .. } => {
                Phase::Trying { level: level + 1, failures: self.attempt_log.summary() }
            }
            State::Exhausted { retry_at } => {
                Phase::Exhausted { why: self.attempt_log.summary(), retry_at: *retry_at }
            }
            State::TurningOn { .. } => Phase::TurningOn,
            State::Ended => Phase::Ended,
        }
    }

    /// The pending requests, oldest first.
    pub fn requests(&self) -> impl Iterator<Item = &Request> {
        self.requests.iter()
    }

    /// Whether the power-off is in progress, or follows after a delay.
    pub(crate) fn is_powering_off(&self) -> bool {
        matches!(self.state, State::Delaying { .. } | State::Trying { .. })
    }

    /// Whether the target must stay powered off.
    pub(crate) fn stays_off(&self) -> bool {
        self.requests.must_stay_off()
    }

    /// The devices with a running action for this job.
    pub(crate) fn busy_devices(&self) -> impl Iterator<Item = &DeviceId> {
        let tasks = match &self.state {
            State::Trying { tasks, .. } | State::TurningOn { tasks } => tasks.as_slice(),
            State::Delaying { .. } | State::Exhausted { .. } | State::Ended => &[],
        };
        tasks.iter().filter(|task| task.running_on().is_some()).map(|task| &task.device)
    }
}
