//! The integration tests of `rota-agents`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod agent_metadata;
mod cinder_volume;
mod connection_guard;
mod galera;
mod galera_health;
mod galera_recovery;
mod haproxy;
mod hosts;
mod observer;
mod rabbitmq;
mod vip;
