//! The confirmed fencings of remote hosts, and their delivery to Masakari.
//!
//! A node's state does not tell whether it was fenced: it may have shut down before, or have rejoined since.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::Config;
use rota_cib::change::NewValue;
use rota_cib::remote::Kind;
use rota_cib::resource::Primitive;
use rota_fencing::lifecycle::NodeState;
use rota_types::{NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

use super::{ClusterState, RemoteNode};

/// The systemd unit of the Masakari notifier.
pub(crate) const NOTIFIER_UNIT: &str = "rota-masakari-notifier";

/// The private attribute in which the notifier records the incarnation that it has reported.
const NOTIFIED_ATTRIBUTE: &str = "masakari-notified";

/// The latest confirmed fencing of a remote host.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct HostFencing {
    /// The host's last incarnation, which identifies the fencing to the notifier.
    incarnation: Text,
    /// The host's session epoch, which changes when it rejoins.
    epoch: u64,
    /// Whether the cluster had a notifier, and that has not delivered the fencing yet.
    is_pending: bool,
}

/// The resources that run the Masakari notifier.
pub(crate) fn notifiers(config: &Config) -> impl Iterator<Item = &Primitive> {
    let is_notifier = |agent: &str| agent.trim_end_matches(".service") == NOTIFIER_UNIT;
    config.all_primitives().filter(move |it| it.agent.as_deref().is_some_and(is_notifier))
}

/// Records a confirmed fencing, if the node is a remote host.
pub(super) fn record_fencing(state: &mut ClusterState, node: NodeId) {
    let Some(host) = state.remote(node).filter(|it| it.kind == Kind::Host) else { return };
    let ended = state.node_state(node).ended();
    let fencing = HostFencing {
        incarnation: ended.map_or_else(|| "unknown".into(), |it| it.to_string().into()),
        epoch: host.epoch,
        is_pending: notifiers(&state.cib.config).next().is_some(),
    };
    Arc::make_mut(&mut state.remotes).fencings.insert(node, fencing);
}

/// Records a delivery if this write of a private attribute reports one. The attribute is lost when the host rejoins.
pub(super) fn record_delivery(
    state: &mut ClusterState,
    host: &NodeName,
    name: &str,
    value: &NewValue,
) {
    if name == NOTIFIED_ATTRIBUTE
        && let NewValue::Set(incarnation) = value
        && let Some(node) = state.remote_named(host).map(|it| it.node.id)
        && let Some(fencing) = Arc::make_mut(&mut state.remotes).fencings.get_mut(&node)
    {
        fencing.is_pending &= fencing.incarnation != *incarnation;
    }
}

impl ClusterState {
    /// The fenced incarnation of a remote node that has not rejoined since its fencing.
    pub(crate) fn fenced_incarnation(&self, remote: &RemoteNode) -> Option<Text> {
        if let NodeState::Fenced(incarnation) = self.node_state(remote.node.id) {
            return Some(incarnation.to_string().into());
        }
        let fencing = self.remotes.fencings.get(&remote.node.id)?;
        (fencing.epoch == remote.epoch).then(|| fencing.incarnation.clone())
    }

    /// The fenced incarnation of each host whose fencing Masakari has not accepted. Empty without a notifier.
    pub fn unreported_fencings(&self) -> BTreeMap<NodeName, Text> {
        if notifiers(&self.cib.config).next().is_none() {
            return BTreeMap::new();
        }
        let unreported = |host: &RemoteNode| {
            let pending = self.remotes.fencings.get(&host.node.id).filter(|it| it.is_pending);
            let fenced =
                self.fenced_incarnation(host).or_else(|| Some(pending?.incarnation.clone()))?;
            let notified =
                self.private.get(&host.node.name).and_then(|all| all.get(NOTIFIED_ATTRIBUTE));
            (notified != Some(&fenced)).then(|| (host.node.name.clone(), fenced))
        };
        self.remotes().filter(|it| it.kind == Kind::Host).filter_map(unreported).collect()
    }
}
