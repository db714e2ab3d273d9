//! The fencing state machine, without I/O, clock or randomness.
//!
//! [`Effect::Proven`] is emitted only with a [`Proof`]: every device of one level confirmed the power-off, an
//! administrator confirmed it, or the target was seen in a new boot. The caller times watchdog fencing and reports it
//! with [`Event::Waited`]. The verdict is emitted as soon as the power is off, and the following power-on is best
//! effort.
//!
//! Success is not guaranteed. A target whose devices all fail is reported as [`Effect::Exhausted`], and is retried
//! periodically and whenever devices or nodes change.
//!
//! The crate has no configuration format. The caller supplies [`Device`]s and a [`Topology`], executes [`Effect`]s and
//! feeds [`Event`]s into [`Fencer::step`].

pub mod agents;
mod compat;
pub mod config;
mod device;
mod executors;
mod fencer;
mod history;
mod job;
mod leg;
pub mod lifecycle;
mod limits;
mod looks;
mod merge;
mod params;
mod plan;
mod proof;
pub mod reach;
mod request;
pub mod roll_call;
pub mod several;
mod strangers;
mod topology;
pub mod two_node;

pub use compat::duration;
pub use device::{Attempts, Delay, Device, DeviceId, Targets, Timeouts};
pub use executors::{Executor, keeps_session};
pub use fencer::{Effect, Event, Fencer, JobView};
pub use history::{History, HistoryEntry, Outcome, Recorded};
pub use job::{FencingJob, JobEvent, Phase};
pub use leg::{AttemptId, Surroundings};
pub use limits::HISTORY_ENTRIES_MAX;
pub use params::{Finding, TIMEOUT};
pub use proof::{DeviceProof, Proof, Reply, Verdict};
pub use request::{Action, Chance, Pause, Request, RequestDelay, Wish};
pub use strangers::Mistaken;
pub use topology::Topology;
