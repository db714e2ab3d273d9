//! The library behind `rota-agent`: the OCF interface and the agents.

pub mod cinder_volume;
mod compat;
pub mod galera;
pub mod galera_health;
pub mod haproxy;
pub mod instance;
pub mod mark;
pub mod note;
pub mod ocf;
pub mod peers;
pub mod process;
pub mod program;
pub mod rabbitmq;
pub mod vip;
