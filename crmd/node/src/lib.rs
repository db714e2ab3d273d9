//! One cluster node as a state machine (pure).
//!
//! The daemon drives [`Node`] with real sockets, disks and agents, and the simulator with simulated
//! ones. Data flows one way: [`Event`] → [`entry::Proposal`] → Raft log →
//! [`state::ClusterState::apply`] → scheduler and [`controller`] on the DC → logged intent → executor →
//! report, which is a proposal again. `docs/architecture.md` has the layers.

mod activity;
mod cib;
mod compat;
mod consensus;
mod context;
pub mod controller;
mod controller_inputs;
mod dampening;
pub mod drive;
mod event;
mod execution;
mod fencing;
mod hash;
mod host_settings;
mod legacy;
pub mod limits;
mod membership;
mod node;
mod peers;
pub mod planner;
mod proposer;
mod quorum_loss;
mod remote;
mod replica_health;
pub mod report;
mod request_checks;
mod request_error;
mod restore;
mod retries;
mod shutdown;
pub mod sight;
pub mod state;
mod story;
pub mod table;
mod upgrade;
mod watchdogs;

use rota_protocol as protocol;

pub use compat::local;
pub use consensus::consistency;
pub use consensus::stall::CommitStall;
pub use event::logged::{Logged, PlanTold};
pub use event::{
    AgentOutcome, Ask, Effect, Event, ExecStatus, Followed, NOT_WRITTEN_ALONE, Now, RequestId,
    RunId, Shown, Told,
};
pub use fencing::configured as fences;
pub use membership::following;
pub use node::{Config, Error, Node};
pub use planner::{PlanJob, PlanMade, unreachable};
pub use protocol::remote as remotes;
pub use protocol::stream::{CheckTarget, StreamEvent, StreamId};
pub use protocol::{common, disk, doings, entry, keys, level, links, message, timing, watchdog};
pub use restore::{RestoreError, beyond_lost_log};
pub use rota_executor::{notices, order};
pub use rota_policy::agents::AgentParams;
pub use story::Story;
