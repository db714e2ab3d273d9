//! The elements and attributes that a command adds to the CIB only while it runs.

use std::time::Duration;

use rota_cib::node::Node;
use rota_protocol::rolling::ROLLING_ATTRIBUTE;

use crate::nvsets::first_value;

/// The id prefix of the meta attribute set that leaves a resource unmanaged while it is run by hand.
pub const MANUAL_RUN_PREFIX: &str = "cli-debug-";

/// How long temporary constraints last if their command is killed. A command that waits longer extends the lifetime.
pub const TEMPORARY_CONSTRAINT_LIFETIME: Duration = Duration::from_secs(20 * 60);

/// Removes the progress of `rota cluster rolling`, and the standby that it has set.
pub(crate) fn remove_rolling_state(node: &mut Node) {
    let phase =
        first_value(&node.attributes, ROLLING_ATTRIBUTE).and_then(|it| it.split(':').next());
    let is_drained = matches!(phase, Some("draining" | "rebooting")) && !node.is_witness();
    for set in &mut node.attributes {
        set.pairs.retain(|pair| match pair.name.as_deref() {
            Some(ROLLING_ATTRIBUTE) => false,
            Some("standby") => !is_drained,
            _ => true,
        });
    }
}
