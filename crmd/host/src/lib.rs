//! What `rotad` and `rota-remoted` share: clocks, boot identity, agents, TLS and logging.

pub mod agents;
pub mod bundle_replica;
pub mod clock;
pub mod files;
pub mod incarnation;
pub mod logging;
mod machine_id;
pub mod network_check;
pub mod runtime;
pub mod socket;
pub mod systemd;
pub mod tls;

pub use crate::compat::root_aliases::*;
mod compat;

/// Items that only this workspace uses. They are not part of the public API.
#[doc(hidden)]
pub mod internal {
    /// The incarnation of the daemon that ran last, in this boot or an earlier one; `None` if there was none.
    pub fn last_incarnation(
        state_dir: &std::path::Path,
    ) -> anyhow::Result<Option<rota_ids::Incarnation>> {
        crate::incarnation::read_last(state_dir)
    }
}
