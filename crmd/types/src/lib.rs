//! Identifier and time types shared by all crates, the duration parser, shell quoting, XML escaping and the
//! format of OpenStack's configuration files.
//!
//! Each identifier is a newtype, so that a view id cannot be passed as a term.

pub mod duration;
mod moment;
mod names;
mod numeric_ids;
mod op_kind;
pub mod oslo_config;
pub mod shell;
pub mod xml;

pub use moment::{Moment, WallTime};
pub use names::{BadNodeName, NODE_NAME_MAX, NodeName, strip_instance_suffix};
pub use numeric_ids::{BootId, Incarnation, LinkId, MachineDigest, NodeId, StartId, Term, ViewId};
pub use op_kind::OpKind;

/// Short strings that are cheap to clone: up to 23 bytes in place, longer ones shared.
pub type Text = smol_str::SmolStr;
