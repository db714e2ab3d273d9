//! Differences between documents as Pacemaker writes them (`<diff format="2">`): made by
//! `crm_diff`, applied by it and by `cibadmin --patch`.

mod apply;
mod make;

pub use apply::{Refused, apply};
pub use make::{Versions, between};

/// The version attributes, most significant first.
const VERSION: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];
