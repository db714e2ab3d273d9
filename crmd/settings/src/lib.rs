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

mod drop_in;
mod files;
pub mod formats;
mod identity;
mod join_line;
pub mod marks;
pub mod private;
pub mod reload;
pub mod remote;
mod seen;
mod settings;
pub mod supervisor;
mod zone;

pub use files::{Directory, Error};
pub use identity::{ANY_MEMBER, Authority, Identity, LinkKey, node_of_certificate, server_name};
pub use join_line::{JoinLine, SECRET_LEN, secret_digest};
pub use seen::Seen;
pub use settings::{DEFAULT_PORT, LogLevel, Member, Roster, Settings, Timing};
pub use zone::system_zone;

/// Request metadata with which a client asks that its change keeps waiting while a two-node cluster fences its
/// lost node.
pub const AWAIT_FENCING_KEY: &str = "rota-await-fencing";
