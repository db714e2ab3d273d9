//! A host's local files: its settings and the cluster's keys. Also defines the join token.
//!
//! | file | content | readable by |
//! |---|---|---|
//! | `rotad.toml` | [`Settings`] | everybody, unless agents are given passwords in it |
//! | `rotad.toml.d/*.toml` | an operator's overrides of those | the same |
//! | `last-settings.toml` | the last settings that worked, used if those above are damaged | root |
//! | `ca.pem`, `ca.key` | the cluster's certificate authority | root |
//! | `node.pem`, `node.key` | this node's certificate | root |
//! | `link.key` | the key that encrypts datagrams | root |
//! | `keys.ring` | the keys after a rotation, which override those above | root |
//! | `web.pem`, `web.key` | the web UI certificate, which an operator may replace | root |
//! | `roster.toml` | the last known nodes, used if the store is lost | root |
//! | `corosync.conf` | the cluster's name and nodes, for Pacemaker's clients | everybody |

mod corosync_conf;
mod daemon_probe;
mod drop_in;
mod files;
pub mod formats;
mod identity;
mod join_token;
pub mod markers;
pub mod permissions;
pub mod reload;
pub mod remote;
mod settings;
pub mod supervisor;
mod text_file;
mod time_zone;

pub use daemon_probe::DaemonLiveness;
pub use files::{ConfigDir, Error};
pub use identity::{
    ANY_MEMBER, CertificateAuthority, Identity, LinkKey, node_of_certificate, server_name,
};
pub use join_token::{JoinToken, SECRET_LEN, secret_digest};
pub use settings::{DEFAULT_PORT, LogLevel, Member, Roster, Settings, Timing};
pub use time_zone::system_zone;

/// Request metadata with which a client asks that its change keeps waiting while a two-node cluster fences its
/// lost node.
pub const AWAIT_FENCING_KEY: &str = "rota-await-fencing";

/// Request metadata that lets the daemon omit what is costly in a large cluster: a CIB's resources and constraints, or
/// a status report's resources, remote nodes and warnings. Older daemons and remote nodes ignore it.
pub const BRIEF_REPLY_KEY: &str = "rota-brief";

/// Request metadata that marks the calls of a recurring monitor, for which a remote node hardly waits for a gateway.
pub const MONITOR_KEY: &str = "rota-monitor";
