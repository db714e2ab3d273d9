//! Maintains this node's row and the reachability matrix.

use std::collections::BTreeMap;

use rota_types::{Incarnation, Moment, NodeId};

use super::Membership;
use crate::detector::Peer;
use crate::events::{Effect, Report};
use crate::reachability::{Reachability, ReachabilityRow};

impl Membership {
    /// The peers on probation.
    pub(super) fn peers_on_probation(&self, now: Moment) -> Vec<(NodeId, Incarnation)> {
        let on_probation = |(&id, peer): (&NodeId, &Peer)| {
            Some((id, peer.incarnation_on_probation(now, &self.options)?))
        };
        self.peers.iter().filter_map(on_probation).collect()
    }

    /// Rebuilds this node's row and the matrix.
    pub(super) fn refresh_reachability(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        let reachable_entry = |(&id, peer): (&NodeId, &Peer)| {
            peer.matrix_row().map(|(incarnation, _)| (id, incarnation))
        };
        let ours: Vec<(NodeId, Incarnation)> =
            self.peers.iter().filter_map(reachable_entry).collect();
        let on_probation = self.peers_on_probation(now);
        if *ours != *self.reachable_peers || *on_probation != *self.probation_peers {
            self.reachable_peers = ours.into();
            self.probation_peers = on_probation.into();
            self.reachability_version += 1;
        }
        let row = |incarnation,
                   reachable: &[(NodeId, Incarnation)],
                   on_probation: &[(NodeId, Incarnation)]| {
            let (reachable, on_probation) =
                (reachable.iter().copied(), on_probation.iter().copied());
            ReachabilityRow {
                incarnation,
                reachable_peers: reachable.collect(),
                on_probation: on_probation.collect(),
            }
        };
        let own = row(self.incarnation, &self.reachable_peers, &self.probation_peers);
        let mut rows = BTreeMap::from([(self.local_id, own)]);
        for (&id, peer) in &self.peers {
            // Include peers on probation: other nodes may accept them, and current members must stay.
            let known = peer.matrix_row().or_else(|| peer.probation_row(now, &self.options));
            if let Some((incarnation, (reachable, on_probation))) = known {
                rows.insert(id, row(incarnation, reachable, on_probation));
            }
        }
        self.matrix.set(now, Reachability { rows });
        self.report_reachability(now, effects);
    }

    /// Reports the reachability matrix once it is stable. At startup it first waits for unseen peers, which would
    /// otherwise count as lost.
    pub(super) fn report_reachability(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        let is_starting = self.startup_deadline.is_some_and(|until| now < until);
        if is_starting && self.peers.values().any(Peer::is_never_seen) {
            return self.matrix.restart_settle_timer(now);
        }
        let late = || self.peers.values().any(|peer| peer.is_late(now, &self.options));
        let late_or_new =
            || self.peers.values().any(|peer| peer.is_late_or_new(now, &self.options));
        if let Some(reachability) =
            self.matrix.report_if_settled(now, (late, late_or_new), &self.options)
        {
            effects.push(Effect::Report(Report::HearingChanged(reachability)));
        }
    }
}
