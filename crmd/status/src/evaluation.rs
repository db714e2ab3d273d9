//! Cluster health: whether all services are available, and whether they would survive the loss of each node.
//!
//! `rota health`, the HTTP endpoints and the metrics all render one [`HealthReport`].

mod assessment;
mod evaluator;
mod node_loss;
mod report;
mod simulation;
#[cfg(test)]
mod tests;
mod votes;

pub use assessment::{Assessment, FencingAbility};
pub use evaluator::{Evaluator, Forecast};
pub use report::{HealthLevel, HealthReport, NodeLoss, Problem, UnavailableService};
pub use simulation::SimulationCache;
pub use votes::{QuorumProblem, Votes};
