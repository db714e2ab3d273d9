//! The status of a cluster as `crm_simulate` prints it.

use crate::status_tree::StatusTree;
use crate::status_tree::text::{DisplayOptions, bullet_line, render_nodes, render_resource};

/// The header about maintenance mode and disabled or blocked resources.
pub(super) fn header(tree: &StatusTree) -> Option<String> {
    let maintenance_banner = tree.maintenance.then(|| {
        "\n              *** Resource management is DISABLED ***\n  \
         The cluster will not attempt to start, stop or recover services"
            .to_owned()
    });
    let StatusTree { count, disabled, blocked, .. } = tree;
    let counts = (disabled + blocked > 0).then(|| {
        format!(
            "{disabled} of {count} resource instances DISABLED and {blocked} BLOCKED from \
             further action due to failure"
        )
    });
    let parts: Vec<String> = maintenance_banner.into_iter().chain(counts).collect();
    (!parts.is_empty()).then(|| parts.join("\n\n"))
}

/// Renders the node list and the full list of resources.
pub(super) fn status(tree: &StatusTree) -> String {
    let mut out = bullet_line(1, "Node List:");
    out.push_str(&render_nodes(tree, 2));
    out.push('\n');
    out.push_str(&bullet_line(1, "Full List of Resources:"));
    out.extend(tree.resources.iter().map(|entry| render_resource(entry, 2, DisplayOptions::ALL)));
    out
}
