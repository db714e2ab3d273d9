//! What `rotad` puts into the container of a bundle's replica, and where `rota-remoted` finds it.

pub use crate::compat::bundle_replica_aliases::*;

/// The variable with the replica's node name.
pub const NAME_VARIABLE: &str = "ROTA_REPLICA";

/// The variable with the name of the member that runs the container.
pub const HOST_VARIABLE: &str = "ROTA_REPLICA_HOST";

/// The directory of Rota's programs.
pub const PROGRAMS_DIR: &str = "/usr/lib/rota";

/// The directory of the member's socket.
pub const SOCKET_DIR: &str = "/run/rota-gateway";

/// The socket's name.
pub const SOCKET: &str = "gateway.sock";
