//! Orders the changes of a cleanup. Each is a separate commit, and the scheduler acts between them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use rota_cib::{Cib, Text};
use rota_ids::{WallTime, strip_instance_suffix};

/// Moves the stopped resources to the end, with later group members before earlier ones. Otherwise a resource could
/// start while the failures of its group still exclude the best node, and move a moment later.
pub(crate) fn sort_for_cleanup(resources: &mut [Text], cib: &Cib, now: WallTime) {
    if resources.len() < 2 {
        return;
    }
    let instances = rota_policy::instance_statuses(cib, now, &rota_settings::system_zone());
    let stopped: BTreeMap<&str, Reverse<usize>> = instances
        .iter()
        .enumerate()
        .filter(|(_, instance)| instance.nodes.is_empty())
        .map(|(position, instance)| (strip_instance_suffix(&instance.id), Reverse(position)))
        .collect();
    resources.sort_by_key(|id| stopped.get(strip_instance_suffix(id)).copied());
}
