//! The status of a cluster as `crm_simulate` prints it.

use crate::picture::Picture;
use crate::picture::text::{Show, line, nodes, resource};

/// The header about maintenance mode and disabled or blocked resources.
pub(super) fn head(picture: &Picture) -> Option<String> {
    let nothing = picture.maintenance.then(|| {
        "\n              *** Resource management is DISABLED ***\n  \
         The cluster will not attempt to start, stop or recover services"
            .to_owned()
    });
    let Picture { count, disabled, blocked, .. } = picture;
    let counts = (disabled + blocked > 0).then(|| {
        format!(
            "{disabled} of {count} resource instances DISABLED and {blocked} BLOCKED from \
             further action due to failure"
        )
    });
    let parts: Vec<String> = nothing.into_iter().chain(counts).collect();
    (!parts.is_empty()).then(|| parts.join("\n\n"))
}

/// Node list and resources.
pub(super) fn status(picture: &Picture) -> String {
    let mut out = line(1, "Node List:");
    out.push_str(&nodes(picture, 2));
    out.push('\n');
    out.push_str(&line(1, "Full List of Resources:"));
    out.extend(picture.resources.iter().map(|shown| resource(shown, 2, Show::ALL)));
    out
}
