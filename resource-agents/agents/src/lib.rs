//! The library behind `rota-agent`: the OCF interface and the agents.

pub mod cinder_volume;
pub mod cmdline_matcher;
pub mod connection_guard;
pub mod data_marker;
pub mod dlm;
pub mod galera;
pub mod galera_health;
pub mod haproxy;
mod network;
pub mod node_attributes;
mod observer;
pub mod ocf;
mod pool_drain;
pub mod process;
pub mod program;
pub mod rabbitmq;
pub mod state_file;
pub mod vip;

pub use observer::Observer;
