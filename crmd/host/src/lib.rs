//! What `rotad` and `rota-remoted` share: clocks, boot identity, agents, TLS and logging.

pub mod agents;
pub mod bundle_replica;
pub mod clock;
pub mod files;
pub mod incarnation;
pub mod logging;
mod machine_id;
pub mod network_check;
pub mod runtime;
pub mod socket;
pub mod systemd;
pub mod tls;
