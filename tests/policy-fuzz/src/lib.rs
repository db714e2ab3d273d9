//! Fuzzes the policy engine with random CIBs. Each is planned, checked, executed in simulation and, if `crm_simulate`
//! is installed, compared with it.
//!
//! `generate` creates documents from a seed, `invariants` checks the invariants, `compare` runs `crm_simulate`, and `reduce`
//! minimises a failing document. `graph` compares whole graphs with those from `reference`, and `admission` replays a
//! transition through the admission check.

pub mod admission;
pub mod compare;
pub mod generate;
pub mod graph;
pub mod invariants;
pub mod known_differences;
pub mod recorded_suite;
pub mod reduce;
pub mod reference;
pub mod rng;
pub mod xml;
