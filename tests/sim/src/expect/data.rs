//! *Data*: replicas have the primary's writes while they follow it, and an up-to-date replica is promoted before an
//! outdated one.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::Text;
use rota_node::AgentOutcome;
use rota_transition::ResourceOp;

use crate::clock::{SECOND, Time};
use crate::pieces::{Kind, Piece};
use crate::script::Character;
use crate::world::World;

/// How long a better score may take to reach the scheduler.
const KNOWN_WITHIN: Time = 10 * SECOND;

/// The contents of the simulated databases.
#[derive(Debug, Default)]
pub(crate) struct Data {
    /// How much data each instance has on its disk.
    written: BTreeMap<(usize, Text), u64>,
    /// Instances that have missed writes.
    behind: BTreeSet<(usize, Text)>,
    /// Instances that are excused from following the primary.
    failed_to_follow: BTreeSet<(usize, Text)>,
    /// Instances whose last start failed. After a cleanup they are found running, and get no start or notification.
    failed_to_start: BTreeSet<(usize, Text)>,
    /// Since when the instance on the first host has been a better candidate than that on the second.
    better: BTreeMap<(Text, usize, usize), Time>,
}

impl Data {
    /// Whether an instance knows that it has missed writes.
    pub(crate) fn is_behind(&self, place: usize, leaf: &Text) -> bool {
        self.behind.contains(&(place, leaf.clone()))
    }
}

/// Whether one instance of it writes and the others copy.
fn is_replicated(piece: &Piece) -> bool {
    piece.kind == Kind::Promotable(1) && piece.character != Character::Galera
}

impl World {
    fn databases(&self) -> Vec<Text> {
        let pieces = self.setup.pieces.iter().flat_map(|pieces| &pieces.pieces);
        pieces.filter(|piece| is_replicated(piece)).map(|piece| piece.id.into()).collect()
    }

    /// Lets each primary write, and its replicas copy.
    pub(super) fn databases_go_on(&mut self) {
        for leaf in self.databases() {
            if let &[promoted] = self.promoted(&leaf).as_slice()
                && self.now >= self.hosts[promoted].paused_until
            {
                self.copy_from(promoted, &leaf);
            }
            self.note_who_is_better(&leaf);
        }
    }

    fn copy_from(&mut self, promoted: usize, leaf: &Text) {
        let copies = |host: &usize| *host == promoted || self.follows(*host, promoted, leaf);
        let (with, without): (Vec<usize>, Vec<usize>) =
            (0..self.hosts.len()).partition(|host| copies(host));
        let data = &mut self.expect.data;
        let count = data.written.get(&(promoted, leaf.clone())).copied().unwrap_or_default() + 1;
        for host in with {
            data.written.insert((host, leaf.clone()), count);
            data.behind.remove(&(host, leaf.clone()));
        }
        data.behind.extend(without.into_iter().map(|host| (host, leaf.clone())));
    }

    /// Whether an instance replicates from the primary. Some agents do so only after the promotion's notification.
    fn follows(&self, host: usize, promoted: usize, leaf: &Text) -> bool {
        let services = &self.hosts[host].run.services;
        let piece = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(leaf));
        let must_be_told = piece.is_some_and(|piece| piece.character == Character::Redis);
        let was_told = || {
            let whom = services.follows.get(leaf);
            whom.is_some_and(|whom| whom.as_str() == self.hosts[promoted].name.as_str())
        };
        services.active.contains(leaf)
            && self.net.reaches(host, promoted)
            && self.net.reaches(promoted, host)
            && (!must_be_told || was_told())
    }

    /// Records the instances that cannot be expected to follow, for example because their notification failed.
    pub(super) fn note_who_failed_to_follow(
        &mut self,
        place: usize,
        op: &ResourceOp,
        outcome: &AgentOutcome,
    ) {
        // Without fencing, one of two primaries may be demoted, and no promotion notification follows.
        let has_rival = || self.promoted(&op.resource).iter().any(|other| *other != place);
        if op.operation == "demote" && !self.setup.fences && has_rival() {
            // The same applies to its replicas.
            let is_lost = |host: &usize| *host == place || self.follows(*host, place, &op.resource);
            let lost: Vec<usize> = (0..self.hosts.len()).filter(is_lost).collect();
            let lost = lost.into_iter().map(|host| (host, op.resource.clone()));
            self.expect.data.failed_to_follow.extend(lost);
        }
        // Without fencing, an instance may keep running without its daemon, and is not notified.
        if op.operation == "promote" && !self.setup.fences {
            let away = self.active(&op.resource).into_iter();
            let away = away.filter(|host| self.hosts[*host].daemon.is_none());
            let away: Vec<_> = away.map(|host| (host, op.resource.clone())).collect();
            self.expect.data.failed_to_follow.extend(away);
        }
        let failed = match op.key.operation.as_str() {
            "start" => &mut self.expect.data.failed_to_start,
            "post_notify_promote" | "post_notify_start" => &mut self.expect.data.failed_to_follow,
            _ => return,
        };
        let key = (place, op.resource.clone());
        if outcome.rc == 0 {
            failed.remove(&key)
        } else {
            failed.insert(key)
        };
    }

    /// Compares each instance's promotion score on the DC with its data.
    fn note_who_is_better(&mut self, leaf: &Text) {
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
        let score = |host| attribute(host, &format!("master-{leaf}")).unwrap_or_default();
        let unclean = self.unclean(dc);
        let failed = format!("fail-count-{leaf}#");
        let may_be_promoted = |host: &usize| {
            let state =
                cib.status.nodes.iter().find(|s| s.uname == self.hosts[*host].name.as_str());
            let mut pairs =
                state.into_iter().flat_map(|s| &s.attributes).flat_map(|set| &set.pairs);
            self.is_seen_by(dc, *host)
                && !unclean.contains(&self.hosts[*host].name)
                && !self.was_harmed(*host, leaf)
                && !pairs.any(|pair| pair.name.as_deref().is_some_and(|n| n.starts_with(&failed)))
        };
        let active = self.active(leaf);
        let good: Vec<usize> = active.iter().copied().filter(may_be_promoted).collect();
        let data = &self.expect.data;
        let written = |host| data.written.get(&(host, leaf.clone())).copied().unwrap_or_default();
        let mut better = BTreeMap::new();
        for (one, other) in good.iter().flat_map(|a| active.iter().map(move |b| (*a, *b))) {
            if written(one) > written(other) && score(one) > score(other) {
                let key = (leaf.clone(), one, other);
                let since = data.better.get(&key).copied().unwrap_or(self.now);
                better.insert(key, since);
            }
        }
        self.expect.data.better.retain(|(of, _, _), _| of != leaf);
        self.expect.data.better.extend(better);
    }

    /// An outdated instance is not promoted while a more recent one has a better score. Colocated resources are exempt,
    /// because other scores count too.
    pub(super) fn expect_newest(&mut self, place: usize, op: &ResourceOp) {
        let Some(pieces) = self.setup.pieces.as_ref().filter(|_| op.operation == "promote") else {
            return;
        };
        let piece = pieces.place_of(&op.resource);
        let is_tied = pieces.ties.iter().any(|tie| {
            tie.colocation.is_some() && (Some(tie.first) == piece || Some(tie.then) == piece)
        });
        let mut better = self.expect.data.better.iter();
        let found = better.find(|((leaf, one, worse), since)| {
            // It may have stopped since the last check.
            self.active(leaf).contains(one)
                && *leaf == op.resource
                && *worse == place
                && self.now > **since + KNOWN_WITHIN
        });
        if let Some(((leaf, better, _), _)) = found.filter(|_| !is_tied) {
            let what = format!(
                "{leaf} is promoted on n{}, and n{} holds more and has the better score",
                place + 1,
                better + 1
            );
            self.violated(what);
        }
    }

    /// A replica that does not follow the primary in a quiet cluster, and so misses writes.
    pub(super) fn forgotten_replica(&self) -> Option<String> {
        self.databases().into_iter().find_map(|leaf| {
            let &[promoted] = self.promoted(&leaf).as_slice() else { return None };
            let Data { failed_to_follow, failed_to_start, .. } = &self.expect.data;
            let host = self.active(&leaf).into_iter().find(|host| {
                *host != promoted
                    && !self.follows(*host, promoted, &leaf)
                    && !failed_to_follow.contains(&(*host, leaf.clone()))
                    && !failed_to_start.contains(&(*host, leaf.clone()))
                    // A blocked instance is not notified, and is found running after a cleanup.
                    && !self.expect.left_alone.contains(&(*host, leaf.clone()))
                    // Neither is one whose host was spared from fencing after a failed stop.
                    && !self.expect.failed_to_stop.contains(&(*host, leaf.clone()))
            })?;
            let (replica, promoted) = (host + 1, promoted + 1);
            Some(format!("{leaf} on n{replica} was not told to follow the one on n{promoted}"))
        })
    }
}
