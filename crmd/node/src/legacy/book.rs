//! Reading and repairing the operation history.

mod awaited;
mod carried_role;
mod migrated;
mod records;
mod roles;
mod settling;
mod what_if;

pub use crate::cib::*;
pub use awaited::*;
pub use carried_role::*;
pub use migrated::*;
pub use records::*;
pub use roles::*;
pub use settling::*;
pub use what_if::*;
