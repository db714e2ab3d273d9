//! What one host keeps in files: its settings, the cluster's keys, the join line.
//!
//! | file | what | who may read it |
//! |---|---|---|
//! | `rotad.toml` | [`Settings`] | everybody, unless agents are given passwords in it |
//! | `rotad.toml.d/*.toml` | an operator's overrides of those | the same |
//! | `last-settings.toml` | the settings of the last daemon that came up, should those above be damaged | root |
//! | `ca.pem`, `ca.key` | the cluster's certificate authority | root |
//! | `node.pem`, `node.key` | this node's certificate | root |
//! | `link.key` | the key that seals datagrams | root |
//! | `keys.ring` | the keys after a first change of them; it counts then | root |
//! | `web.pem`, `web.key` | what browsers are shown; yours, if you put it there | root |
//! | `roster.toml` | the other nodes as last known, should the store be lost | root |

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
