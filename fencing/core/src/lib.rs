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
pub mod arp_check;
mod cause;
pub mod config;
pub mod coverage;
mod device;
mod device_task;
mod executors;
mod fencer;
pub mod gate;
mod history;
mod job;
mod level_order;
pub mod lifecycle;
mod limits;
pub mod multi_host;
pub mod off_state;
mod params;
mod pending_requests;
mod post_fence_check;
mod proof;
mod request;
pub mod shared_outlets;
mod topology;
pub mod two_node;
mod wrong_target;

pub use cause::FenceCause;
pub use device::{Attempts, Delay, Device, DeviceId, Targets, Timeouts};
pub use device_task::{AttemptId, JobContext};
pub use executors::{Executor, should_keep_session};
pub use fencer::{Effect, Event, Fencer, JobView};
pub use history::{History, HistoryEntry, Outcome, TimestampedEntry};
pub use job::{FencingJob, JobEvent, Phase};
pub use limits::HISTORY_ENTRIES_MAX;
pub use params::{InvalidParameter, TIMEOUT};
pub use proof::{DeviceProof, Proof, Reply, Verdict};
pub use request::{Action, ExtendedBackoff, FenceGoal, RandomFraction, Request, RequestDelay};
pub use topology::Topology;
pub use wrong_target::WrongTargetDevice;
