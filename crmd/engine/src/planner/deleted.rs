//! Adds the deleted resources that may still be active to the scheduler's input.

use rota_cib::Config;
use rota_scheduler::{RetainedOrdering, deletion_marker};

use crate::state::deletions::{Deletions, StopOrdering};
use crate::table::InstanceTable;

/// Adds the resources as orphans, and returns their orderings.
pub(super) fn add_to(
    config: &mut Config,
    deletions: &Deletions,
    table: &InstanceTable,
) -> Vec<RetainedOrdering> {
    let mut deletions = deletions.clone();
    deletions.forget_ended(config, table);
    for mut resource in deletions.resources_beside(config) {
        let marker = deletion_marker(resource.id());
        resource.meta_mut().push(marker);
        config.resources.push(resource);
    }
    let convert = |StopOrdering { first, first_action, then, then_action, is_mandatory }| {
        RetainedOrdering { first, first_action, then, then_action, is_mandatory }
    };
    deletions.orderings().iter().cloned().map(convert).collect()
}
