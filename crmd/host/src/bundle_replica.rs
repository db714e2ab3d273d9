//! What `rotad` puts into the container of a bundle's replica, and where `rota-remoted` finds it.

/// The environment variable that holds the replica's node name.
pub const NAME_VARIABLE: &str = "ROTA_REPLICA";

/// The environment variable that holds the name of the member running the container.
pub const HOST_VARIABLE: &str = "ROTA_REPLICA_HOST";

/// The directory of Rota's programs inside the container.
pub const PROGRAMS_DIR: &str = "/usr/lib/rota";

/// The directory inside the container that holds the socket to the hosting member.
pub const SOCKET_DIR: &str = "/run/rota-gateway";

/// The file name of the socket to the hosting member.
pub const SOCKET: &str = "gateway.sock";
