//! This member's network checks of all remote nodes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use rota_cib::remote::MANAGEMENT_NETWORK;
use rota_types::{NodeId, Text};

use super::settings::RemoteSettings;
use crate::protocol::remote::UnansweredChecks;
use crate::protocol::stream::CheckTarget;
use crate::state::{ClusterState, RemoteNode};

/// After how many unanswered checks a connected node is taken to be unable to answer. The loss of a node that has
/// failed is committed within this many seconds after its timeout.
const BLOCKED_ROUNDS: u32 = 5;

#[derive(Default)]
pub struct NetworkChecks {
    targets: Arc<Vec<CheckTarget>>,
    results: Vec<UnansweredChecks>,
    /// Whether a round of network checks has begun and has no result yet.
    is_running: bool,
    /// Whether the list of check targets must be rebuilt.
    is_outdated: bool,
    /// The configuration versions used by the running checks and by the latest results, in that order.
    config_versions: [Option<(u64, u64)>; 2],
}

impl NetworkChecks {
    /// Marks the check targets for rebuilding, after the nodes, their addresses or the configuration changed.
    pub const fn mark_outdated(&mut self) {
        self.is_outdated = true;
    }

    /// Begins a round of network checks and returns its targets, or `None` if a round is still running.
    pub fn begin_round(
        &mut self,
        state: &ClusterState,
        configured: &RemoteSettings,
    ) -> Option<Arc<Vec<CheckTarget>>> {
        if std::mem::replace(&mut self.is_running, true) {
            return None;
        }
        if std::mem::take(&mut self.is_outdated) {
            let key = |it: &CheckTarget| (it.node, it.address);
            let before: BTreeMap<_, _> = self.targets.iter().map(key).zip(&self.results).collect();
            let targets = targets(state, configured);
            let result =
                |it| before.get(&key(it)).map_or_else(UnansweredChecks::default, |it| **it);
            self.results = targets.iter().map(result).collect();
            self.targets = Arc::new(targets);
        }
        self.config_versions[0] = configured.version;
        Some(Arc::clone(&self.targets))
    }

    /// Records whether each target answered in the latest round of network checks.
    pub fn record_results(&mut self, answered: &[bool]) {
        (self.is_running, self.config_versions[1]) = (false, self.config_versions[0]);
        for (result, &is_answered) in self.results.iter_mut().zip(answered) {
            result.rounds = if is_answered { 0 } else { result.rounds.saturating_add(1) };
            result.was_answered |= is_answered;
        }
    }

    /// Stops trusting the management checks that a node has outlasted in its session, as behind a new firewall rule.
    pub fn distrust_blocked(&mut self, state: &ClusterState, settings: &RemoteSettings) {
        for (target, result) in self.targets.iter().zip(&mut self.results) {
            if result.rounds > BLOCKED_ROUNDS
                && target.network == MANAGEMENT_NETWORK
                && state.is_online(target.node)
                && let Some(remote) = state.remote(target.node)
            {
                result.was_answered &=
                    result.rounds - BLOCKED_ROUNDS <= settings.timeout_of(remote);
            }
        }
    }

    /// The checks that do not work although their node is online. On a further network, one member's check suffices.
    pub fn blocked(&self, state: &ClusterState) -> impl Iterator<Item = &CheckTarget> {
        let checks = self.targets.iter().zip(&self.results);
        let failing = checks.filter(|(_, it)| !it.was_answered && it.rounds >= BLOCKED_ROUNDS);
        failing.map(|(target, _)| target).filter(|target| {
            let is_checked = |it: &RemoteNode| it.networks.contains_key(&target.network);
            state.is_online(target.node)
                && (target.network == MANAGEMENT_NETWORK
                    || !state.remote(target.node).is_some_and(is_checked))
        })
    }

    /// The configuration version that the latest check results are based on.
    pub fn version(&self) -> (u64, u64) {
        self.config_versions[1].unwrap_or_default()
    }

    /// The failing checks of the nodes that may run resources.
    pub fn unanswered(
        &self,
        state: &ClusterState,
    ) -> BTreeMap<NodeId, BTreeMap<Text, UnansweredChecks>> {
        let mut failing: BTreeMap<NodeId, BTreeMap<Text, UnansweredChecks>> = BTreeMap::new();
        for (target, result) in self.targets.iter().zip(&self.results) {
            if result.rounds > 0 && state.node_state(target.node).live().is_some() {
                failing.entry(target.node).or_default().insert(target.network.clone(), *result);
            }
        }
        failing
    }

    /// Whether this member's latest check of a network had no answer.
    pub fn is_failing(&self, node: NodeId, network: &str) -> bool {
        let first = self.targets.partition_point(|target| target.node < node);
        let own = self.targets[first..].iter().take_while(|target| target.node == node);
        own.zip(&self.results[first..])
            .any(|(target, result)| target.network == network && result.rounds > 0)
    }

    /// Caps a node's failed check counts at one, because failures before its new session say nothing about it.
    pub fn reset_failures(&mut self, node: NodeId) {
        let first = self.targets.partition_point(|target| target.node < node);
        let own = self.targets[first..].iter().take_while(|target| target.node == node);
        own.zip(&mut self.results[first..]).for_each(|(_, it)| it.rounds = it.rounds.min(1));
    }
}

/// Lists the addresses to check, ordered by node ID. A remote node is checked once it has had a session.
fn targets(state: &ClusterState, configured: &RemoteSettings) -> Vec<CheckTarget> {
    let mut targets = Vec::new();
    for remote in state.remotes().filter(|remote| remote.epoch > 0) {
        let definition = configured.definition_of(remote);
        let port = definition.map_or(rota_cib::remote::DEFAULT_PORT, |it| it.port);
        let management = definition.and_then(|it| it.address).or(remote.address);
        let further = definition.into_iter().flat_map(|it| it.networks.iter().cloned());
        let networks = management.map(|address| (MANAGEMENT_NETWORK.into(), address)).into_iter();
        targets.extend(networks.chain(further).map(|(network, address)| CheckTarget {
            node: remote.node.id,
            network,
            address: SocketAddr::new(address, port),
        }));
    }
    targets
}
