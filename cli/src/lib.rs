//! The `rota` command line and the Pacemaker-compatible tools.
//!
//! The library exists for the program and its tests, and is not a stable API. Each module imports only modules that
//! are declared above it; `tests/layers.rs` checks that.

#[macro_use]
mod output;

mod emulated;
pub mod error;

pub mod args;
mod host;

mod client;
mod document;
pub mod edit;
mod view;

mod agents;
mod report;
pub mod transaction;

mod compat;

pub mod commands;
mod sandbox;
mod tui;

pub mod app;
