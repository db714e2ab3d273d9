//! CIB patches in Pacemaker's `<diff format="2">` format. `crm_diff` creates them; `crm_diff` and `cibadmin --patch`
//! apply them.

mod apply;
mod create;

pub use apply::{PatchError, apply};
pub use create::{VersionInfo, create_patch};

/// The version attributes, most significant first.
const VERSION_ATTRIBUTES: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];
