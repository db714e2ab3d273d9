//! Runs OCF, systemd and LSB agents.
//!
//! [`Runner::run`] takes one [`Request`] and returns one [`Outcome`]. A slow disk does not block the caller's thread,
//! and an agent that exceeds its timeout is killed with its process group. The runner waits for the agent's exit and
//! not for the end of its output, because a service may keep the pipes open forever.
//!
//! Actions that change state run under a [`keeper`], a small process that survives the daemon and records how the agent
//! ended. With the [`journal`], a restarted daemon finds every unreported result and every running agent.
//!
//! [`metadata`] fetches and caches agent metadata. `rota-engine` schedules recurring monitors.

mod child;
mod command;
mod drop_in;
mod environment;
mod exit_code;
pub mod journal;
pub mod keeper;
pub mod limits;
pub mod metadata;
mod outcome;
mod output;
mod queue;
mod recovery;
mod request;
mod runner;
mod secret_store;
mod secrets;
mod stuck_agents;
mod systemd;
mod unit_guard;
mod unjournaled_agents;

pub use environment::environment;
pub use exit_code::OcfCode;
pub use outcome::{Outcome, Status};
pub use recovery::{InFlightOperation, RecoveredOperations, RecoveredOutcome};
pub use request::{Action, Agent, AgentError, Class, OpId, Request};
pub use rota_system::process::agent_environment;
pub use runner::{Config, Error, Keeper, Runner};
pub use secret_store::{SecretError, SecretStore};
pub use secrets::resolve_secrets;
pub use unit_guard::GuardStore;
