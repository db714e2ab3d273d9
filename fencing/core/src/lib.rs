//! Making sure that a node is off: the planning half, without sockets, clock or randomness.
//!
//! The promise: [`Effect::Proven`] is said only with a [`Proof`]: every device of one level has
//! shown the power off, or the administrator vouched for it, or a new boot of the target was seen.
//! (The time of a watchdog is counted by the caller, who knows the log: [`Event::Waited`].)
//! It is said as soon as the power is off; switching on again afterwards is best effort.
//!
//! What it does not promise: that a proof ever comes. A target whose devices all fail stays
//! [`Effect::Exhausted`]: visible, tried again at intervals and whenever devices or nodes change.
//!
//! The crate knows no configuration format: the caller hands in [`Device`]s and a [`Topology`],
//! carries out [`Effect`]s and feeds [`Event`]s back into [`Fencer::step`].

pub mod agents;
mod compat;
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
