//! Warns if Masakari is not evacuating a fenced compute host, or could not be told of one.

use super::warning::Warning;
use crate::state::ClusterState;
use crate::state::evacuations::notifiers;

/// The private attribute in which the notifier records why its access check has failed.
const ACCESS_ATTRIBUTE: &str = "masakari-access-error";

pub(super) fn warnings(state: &ClusterState) -> Vec<Warning> {
    let hosts: Vec<_> = state.unreported_fencings().into_keys().collect();
    let unreported = (!hosts.is_empty()).then_some(Warning::MasakariNotNotified { hosts });
    let instances = notifiers(&state.cib.config)
        .flat_map(|notifier| state.instance_table().rows_of(&notifier.id));
    let failed_checks = instances.filter(|(_, row)| row.may_be_active()).filter_map(|(key, _)| {
        let node = state.name_of(key.node)?.clone();
        let error = state.private.get(&node)?.get(ACCESS_ATTRIBUTE)?.clone();
        Some(Warning::MasakariInaccessible { node, error })
    });
    unreported.into_iter().chain(failed_checks).collect()
}
