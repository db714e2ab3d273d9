//! *Data*: replicas have the primary's writes while they follow it, and an up-to-date replica is promoted before an
//! outdated one.

use std::collections::{BTreeMap, BTreeSet};

use rota_engine::AgentOutcome;
use rota_execution::transition::ResourceOp;
use rota_types::Text;

use crate::agent_models::AgentModel;
use crate::clock::{SECOND, Time};
use crate::resources::{ResourceKind, ResourceSpec};
use crate::world::World;

/// How long a better score may take to reach the scheduler.
const SCORE_PROPAGATION_TIMEOUT: Time = 10 * SECOND;

/// The contents of the simulated databases.
#[derive(Debug, Default)]
pub(crate) struct ReplicationChecker {
    /// How much data each instance has on its disk.
    write_counts: BTreeMap<(usize, Text), u64>,
    /// Instances that have missed writes.
    stale_replicas: BTreeSet<(usize, Text)>,
    /// Instances that are excused from following the primary.
    failed_to_replicate: BTreeSet<(usize, Text)>,
    /// Instances whose last start failed. After a cleanup they are found running, and get no start or notification.
    failed_to_start: BTreeSet<(usize, Text)>,
    /// Since when the instance on the first host has been a better candidate than that on the second.
    better_candidate_since: BTreeMap<(Text, usize, usize), Time>,
}

impl ReplicationChecker {
    /// Whether an instance knows that it has missed writes.
    pub(crate) fn is_behind(&self, host_index: usize, primitive: &Text) -> bool {
        self.stale_replicas.contains(&(host_index, primitive.clone()))
    }
}

/// Whether one instance of it writes and the others copy.
fn is_replicated(spec: &ResourceSpec) -> bool {
    spec.kind == ResourceKind::Promotable(1) && spec.character != AgentModel::Galera
}

impl World {
    fn databases(&self) -> Vec<Text> {
        let specs = self.setup.pieces.iter().flat_map(|specs| &specs.pieces);
        specs.filter(|spec| is_replicated(spec)).map(|spec| spec.id.into()).collect()
    }

    /// Lets each primary write, and its replicas copy.
    pub(super) fn advance_databases(&mut self) {
        for primitive in self.databases() {
            if let &[promoted] = self.promoted_hosts(&primitive).as_slice()
                && self.now >= self.hosts[promoted].paused_until
            {
                self.replicate_from(promoted, &primitive);
            }
            self.rank_promotion_candidates(&primitive);
        }
    }

    fn replicate_from(&mut self, promoted: usize, primitive: &Text) {
        let copies =
            |host: &usize| *host == promoted || self.is_replicating(*host, promoted, primitive);
        let (with, without): (Vec<usize>, Vec<usize>) =
            (0..self.hosts.len()).partition(|host| copies(host));
        let data = &mut self.expect.replication;
        let count =
            data.write_counts.get(&(promoted, primitive.clone())).copied().unwrap_or_default() + 1;
        for host in with {
            data.write_counts.insert((host, primitive.clone()), count);
            data.stale_replicas.remove(&(host, primitive.clone()));
        }
        data.stale_replicas.extend(without.into_iter().map(|host| (host, primitive.clone())));
    }

    /// Whether an instance replicates from the primary. Some agents do so only after the promotion's notification.
    fn is_replicating(&self, host: usize, promoted: usize, primitive: &Text) -> bool {
        let services = &self.hosts[host].run.services;
        let spec = self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(primitive));
        let needs_notification = spec.is_some_and(|spec| spec.character == AgentModel::Redis);
        let was_notified = || {
            let source = services.follows.get(primitive);
            source.is_some_and(|source| source.as_str() == self.hosts[promoted].name.as_str())
        };
        services.active.contains(primitive)
            && self.net.reaches(host, promoted)
            && self.net.reaches(promoted, host)
            && (!needs_notification || was_notified())
    }

    /// Records the instances that cannot be expected to follow, for example because their notification failed.
    pub(super) fn record_replication_failures(
        &mut self,
        host_index: usize,
        op: &ResourceOp,
        outcome: &AgentOutcome,
    ) {
        // Without fencing, one of two primaries may be demoted, and no promotion notification follows.
        let has_rival =
            || self.promoted_hosts(&op.resource).iter().any(|other| *other != host_index);
        if op.operation == "demote" && !self.setup.fences && has_rival() {
            // The same applies to its replicas.
            let is_lost = |host: &usize| {
                *host == host_index || self.is_replicating(*host, host_index, &op.resource)
            };
            let lost: Vec<usize> = (0..self.hosts.len()).filter(is_lost).collect();
            let lost = lost.into_iter().map(|host| (host, op.resource.clone()));
            self.expect.replication.failed_to_replicate.extend(lost);
        }
        // Without fencing, an instance may keep running without its daemon, and is not notified.
        if op.operation == "promote" && !self.setup.fences {
            let away = self.active_hosts(&op.resource).into_iter();
            let away = away.filter(|host| self.hosts[*host].daemon.is_none());
            let away: Vec<_> = away.map(|host| (host, op.resource.clone())).collect();
            self.expect.replication.failed_to_replicate.extend(away);
        }
        let failed = match op.key.operation.as_str() {
            "start" => &mut self.expect.replication.failed_to_start,
            "post_notify_promote" | "post_notify_start" => {
                &mut self.expect.replication.failed_to_replicate
            }
            _ => return,
        };
        let key = (host_index, op.resource.clone());
        if outcome.rc == 0 {
            failed.remove(&key)
        } else {
            failed.insert(key)
        };
    }

    /// Compares each instance's promotion score on the DC with its data.
    fn rank_promotion_candidates(&mut self, primitive: &Text) {
        let &[(dc, _)] = self.leaders().as_slice() else { return };
        let Some(cib) = self.hosts[dc].daemon.as_ref().map(|daemon| &daemon.node.state().cib)
        else {
            return;
        };
        let attribute = |host: usize, name: &str| {
            let states = &cib.status.nodes;
            let state = states.iter().find(|s| s.uname == self.hosts[host].name.as_str())?;
            let mut pairs = state.attributes.iter().flat_map(|set| &set.pairs);
            let pair = pairs.find(|pair| pair.name.as_deref() == Some(name))?;
            pair.value.as_deref()?.parse::<i64>().ok()
        };
        let score = |host| attribute(host, &format!("master-{primitive}")).unwrap_or_default();
        let unclean = self.unclean_nodes(dc);
        let failed = format!("fail-count-{primitive}#");
        let may_be_promoted = |host: &usize| {
            let state =
                cib.status.nodes.iter().find(|s| s.uname == self.hosts[*host].name.as_str());
            let mut pairs =
                state.into_iter().flat_map(|s| &s.attributes).flat_map(|set| &set.pairs);
            self.is_online_in_view(dc, *host)
                && !unclean.contains(&self.hosts[*host].name)
                && !self.has_unrecovered_failure(*host, primitive)
                && !pairs.any(|pair| pair.name.as_deref().is_some_and(|n| n.starts_with(&failed)))
        };
        let active = self.active_hosts(primitive);
        let good: Vec<usize> = active.iter().copied().filter(may_be_promoted).collect();
        let data = &self.expect.replication;
        let written =
            |host| data.write_counts.get(&(host, primitive.clone())).copied().unwrap_or_default();
        let mut better = BTreeMap::new();
        for (one, other) in good.iter().flat_map(|a| active.iter().map(move |b| (*a, *b))) {
            if written(one) > written(other) && score(one) > score(other) {
                let key = (primitive.clone(), one, other);
                let since = data.better_candidate_since.get(&key).copied().unwrap_or(self.now);
                better.insert(key, since);
            }
        }
        self.expect.replication.better_candidate_since.retain(|(of, _, _), _| of != primitive);
        self.expect.replication.better_candidate_since.extend(better);
    }

    /// An outdated instance is not promoted while a more recent one has a better score. Colocated resources are exempt,
    /// because other scores count too.
    pub(super) fn check_newest_promoted(&mut self, host_index: usize, op: &ResourceOp) {
        let Some(specs) = self.setup.pieces.as_ref().filter(|_| op.operation == "promote") else {
            return;
        };
        let spec = specs.index_of(&op.resource);
        let is_tied = specs.ties.iter().any(|dependency| {
            dependency.colocation.is_some()
                && (Some(dependency.first) == spec || Some(dependency.then) == spec)
        });
        let mut better = self.expect.replication.better_candidate_since.iter();
        let found = better.find(|((primitive, one, worse), since)| {
            // It may have stopped since the last check.
            self.active_hosts(primitive).contains(one)
                && *primitive == op.resource
                && *worse == host_index
                && self.now > **since + SCORE_PROPAGATION_TIMEOUT
        });
        if let Some(((primitive, better, _), _)) = found.filter(|_| !is_tied) {
            let description = format!(
                "{primitive} is promoted on n{}, and n{} holds more and has the better score",
                host_index + 1,
                better + 1
            );
            self.record_violation(description);
        }
    }

    /// A replica that does not follow the primary in a quiet cluster, and so misses writes.
    pub(super) fn find_detached_replica(&self) -> Option<String> {
        self.databases().into_iter().find_map(|primitive| {
            let &[promoted] = self.promoted_hosts(&primitive).as_slice() else { return None };
            let ReplicationChecker { failed_to_replicate, failed_to_start, .. } =
                &self.expect.replication;
            let host = self.active_hosts(&primitive).into_iter().find(|host| {
                *host != promoted
                    && !self.is_replicating(*host, promoted, &primitive)
                    && !failed_to_replicate.contains(&(*host, primitive.clone()))
                    && !failed_to_start.contains(&(*host, primitive.clone()))
                    // A blocked instance is not notified, and is found running after a cleanup.
                    && !self.expect.blocked.contains(&(*host, primitive.clone()))
                    // Neither is one whose host was spared from fencing after a failed stop.
                    && !self.expect.failed_to_stop.contains(&(*host, primitive.clone()))
            })?;
            let (replica, promoted) = (host + 1, promoted + 1);
            Some(format!("{primitive} on n{replica} was not told to follow the one on n{promoted}"))
        })
    }
}
