//! The `rota` program: its commands, the live view in the terminal and the sandbox.
//!
//! The library exists for the program and its tests.

pub mod app;
pub mod commands;
mod sandbox;
mod tui;
