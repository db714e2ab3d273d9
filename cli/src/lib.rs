//! The `rota` command line and the Pacemaker-compatible tools.
//!
//! The library exists for the program and its tests, and is not a stable API. Each module imports only modules that
//! are declared above it; `tests/module_layers.rs` checks that.

#[macro_use]
mod output;

mod emulated_versions;
pub mod error;

pub mod args;
mod host;

mod client;
mod document;
pub mod edit;
mod status_view;

mod agents;
mod report;
pub mod transaction;

mod crm_tools;

pub mod commands;
mod sandbox;
mod tui;

pub mod app;
