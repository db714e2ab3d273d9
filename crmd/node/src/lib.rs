//! One whole cluster node as one state machine (pure).
//!
//! The daemon drives [`Node`] with real sockets, disks and agents; the simulator drives the very
//! same code with simulated ones. Nothing in here knows the wall clock, a socket or a process.
//!
//! The loop, in one direction: something happens ([`Event`]) → perhaps a proposal
//! ([`entry::Proposal`]) → the log → [`state::ClusterState::apply`] → on the leader a plan
//! ([`controller`]) → orders ([`order`]) → the node that is asked ([`local`]) → a result, which is
//! a proposal again.

mod admission;
mod book;
pub mod common;
pub mod consistency;
pub mod controller;
pub mod doings;
pub mod drive;
pub mod entry;
mod event;
mod fencing;
pub mod following;
mod hash;
pub mod keys;
pub mod level;
pub mod limits;
pub mod links;
pub mod local;
mod logged;
pub mod message;
mod minority;
mod node;
pub mod notices;
pub mod order;
pub mod planner;
mod proposals;
mod recall;
pub mod report;
mod retries;
pub mod sight;
pub mod state;
mod story;
pub mod timing;
pub mod unreachable;
mod views;
pub mod watchdog;

pub use event::{
    AgentOutcome, Ask, Effect, Event, ExecStatus, Followed, NOT_WRITTEN_ALONE, Now, RequestId,
    RunId, Shown, Told,
};
pub use fencing::configured as fences;
pub use logged::{Logged, PlanTold};
pub use node::{Config, Error, Node};
pub use planner::{PlanJob, PlanMade};
pub use rota_policy::agents::AgentParams;
pub use story::Story;
