//! One cluster node as a state machine (pure).
//!
//! The daemon drives [`Node`] with real sockets, disks and agents, and the simulator with simulated ones. Data flows
//! one way: [`Input`] → [`entry::Proposal`] → Raft log → [`state::ClusterState::apply`] → scheduler and [`controller`]
//! on the DC → logged operation request → executor → result, which is a proposal again.
//! `docs/contributing/architecture.md` describes the layers.

mod activity;
mod cib;
mod consensus;
mod context;
pub mod controller;
mod controller_inputs;
mod dampening;
mod event;
pub mod event_loop;
mod execution;
mod fencing;
mod hash;
mod host_settings;
pub mod import;
pub mod limits;
mod log_event;
mod membership;
mod node;
mod parameter_checks;
mod peers;
pub mod planner;
mod proposer;
mod provisional;
mod quorum_loss;
mod remote;
mod replica_health;
pub mod report;
mod request_checks;
mod request_error;
mod restarts;
mod restore;
mod retries;
mod shutdown;
pub mod state;
pub mod status_snapshot;
pub mod table;
mod tickets;
mod unit_guards;
mod upgrade;
mod voting;
mod watchdogs;

use rota_protocol as protocol;

pub use consensus::consistency;
pub use consensus::stall::CommitStall;
pub use event::observer::{ObserverEvent, TransitionSummary};
pub use event::{
    AgentOutcome, ClientReply, ClientRequest, ExecStatus, HostAcknowledgement, Input,
    MonitoredPower, NO_QUORUM_MESSAGE, Now, ObservedPowerStatus, Output, RequestId, RunId,
    Submission,
};
pub use fencing::configured as fences;
pub use fencing::rejected_logins::{LOGIN_REJECTED, recorded_rejection};

pub use log_event::LogEvent;
pub use membership::follower_progress;
pub use node::{Config, Error, Node};
pub use peers::{Evidence, Suspicion};
pub use planner::{SchedulerJob, SchedulerResult, unreachable};
pub use protocol::stream::{CheckTarget, StreamEvent, StreamId};
pub use protocol::{
    api_token, cluster_settings, disk, entry, keys, level, links, message, pending_actions,
    promotion_hold, quorum_device, remote as remotes, rolling, ticket, timers, timing, watchdog,
};
pub use restore::{RestoreError, beyond_lost_log};
pub use rota_execution::executor::{action_request, notifications};
pub use rota_scheduler::agent_params::AgentParams;
