//! Differences between documents as Pacemaker writes them (`<diff format="2">`): made by
//! `crm_diff`, applied by it and by `cibadmin --patch`.

mod apply;
mod create;

pub use apply::{PatchError, apply};
pub use create::{VersionInfo, create_patch};

/// The version attributes, most significant first.
const VERSION_ATTRIBUTES: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];
