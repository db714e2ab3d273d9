//! Warns of fenced compute hosts whose instances Masakari is not evacuating.

use rota_ids::{NodeName, Text};
use rota_status::{RemoteKind, RemoteReport};

use crate::state::ClusterState;
use crate::story::Names;

const UNIT: &str = "rota-masakari-notifier";

/// The private attribute in which the notifier records the incarnation that it has reported.
const NOTIFIED: &str = "masakari-notified";

/// The fenced hosts that the notifier has yet to report, if the cluster has a notifier.
pub(super) fn unreported(state: &ClusterState, remotes: &[RemoteReport]) -> Option<Text> {
    let is_unreported = |host: &&RemoteReport| {
        let notified = state.private.get(&host.node.name).and_then(|all| all.get(NOTIFIED));
        host.kind == RemoteKind::Remote
            && host.fenced.as_ref().is_some_and(|it| Some(it) != notified)
    };
    let hosts: Vec<NodeName> =
        remotes.iter().filter(is_unreported).map(|it| it.node.name.clone()).collect();
    let mut agents = state.cib.config.all_primitives().filter_map(|it| it.agent.as_deref());
    (!hosts.is_empty() && agents.any(|agent| agent.trim_end_matches(".service") == UNIT)).then(|| {
        format!(
            "Masakari has not accepted a notification for {}, so no instance is evacuated from there. See \
             'journalctl -u {UNIT}' on the node that runs the notifier",
            Names(&hosts).first(8)
        )
        .into()
    })
}
