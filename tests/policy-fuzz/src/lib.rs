//! Fuzzes the policy engine with random CIBs. Each is planned, checked, executed in simulation and, if `crm_simulate`
//! is installed, compared with it.
//!
//! `generate` creates documents from a seed, `trial` checks the invariants, `compare` runs `crm_simulate`, and `reduce`
//! minimises a failing document.

pub mod compare;
pub mod generate;
pub mod known;
pub mod recorded;
pub mod reduce;
pub mod rng;
pub mod trial;
pub mod xml;
