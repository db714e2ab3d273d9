//! Warns of fenced compute hosts whose instances Masakari is not evacuating.

use rota_ids::NodeName;
use rota_status::{RemoteKind, RemoteReport};

use super::warning::Warning;
use crate::state::ClusterState;

pub(super) const NOTIFIER_UNIT: &str = "rota-masakari-notifier";

/// The private attribute in which the notifier records the incarnation that it has reported.
const NOTIFIED_ATTRIBUTE: &str = "masakari-notified";

/// A warning for fenced hosts not yet reported to Masakari, if the cluster has a Masakari notifier.
pub(super) fn unreported_hosts_warning(
    state: &ClusterState,
    remotes: &[RemoteReport],
) -> Option<Warning> {
    let is_unreported = |host: &&RemoteReport| {
        let notified =
            state.private.get(&host.node.name).and_then(|all| all.get(NOTIFIED_ATTRIBUTE));
        host.kind == RemoteKind::Remote
            && host.fenced.as_ref().is_some_and(|it| Some(it) != notified)
    };
    let hosts: Vec<NodeName> =
        remotes.iter().filter(is_unreported).map(|it| it.node.name.clone()).collect();
    let mut agents = state.cib.config.all_primitives().filter_map(|it| it.agent.as_deref());
    (!hosts.is_empty() && agents.any(|agent| agent.trim_end_matches(".service") == NOTIFIER_UNIT))
        .then_some(Warning::MasakariNotNotified { hosts })
}
