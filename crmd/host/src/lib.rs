//! What `rotad` and `rota-remoted` share: clocks, boot identity, agents, TLS and logging.

pub mod agents;
pub mod clock;
pub mod files;
pub mod incarnation;
pub mod logging;
mod machine;
pub mod network_check;
pub mod replica;
pub mod runtime;
pub mod socket;
pub mod systemd;
pub mod tls;
