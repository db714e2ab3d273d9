//! Maintains this node's row and the reachability matrix.

use std::collections::BTreeMap;

use rota_ids::{Incarnation, Moment, NodeId};

use super::Membership;
use crate::detector::Peer;
use crate::events::{Effect, Report};
use crate::hearing::{Hearing, Row};

impl Membership {
    /// The peers on probation.
    pub(super) fn wary_of(&self, now: Moment) -> Vec<(NodeId, Incarnation)> {
        let wary = |(&id, peer): (&NodeId, &Peer)| Some((id, peer.wary(now, &self.options)?));
        self.peers.iter().filter_map(wary).collect()
    }

    /// Rebuilds this node's row and the matrix.
    pub(super) fn refresh_hearing(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        let heard = |(&id, peer): (&NodeId, &Peer)| peer.row().map(|(life, _)| (id, life));
        let ours: Vec<(NodeId, Incarnation)> = self.peers.iter().filter_map(heard).collect();
        let wary = self.wary_of(now);
        if *ours != *self.hears || *wary != *self.wary {
            self.hears = ours.into();
            self.wary = wary.into();
            self.hears_version += 1;
        }
        let row = |incarnation, hears: &[(NodeId, Incarnation)], wary: &[(NodeId, Incarnation)]| {
            let (hears, wary) = (hears.iter().copied(), wary.iter().copied());
            Row { incarnation, hears: hears.collect(), wary: wary.collect() }
        };
        let own = row(self.incarnation, &self.hears, &self.wary);
        let mut rows = BTreeMap::from([(self.me, own)]);
        for (&id, peer) in &self.peers {
            // Include peers on probation: other nodes may accept them, and current members must stay.
            let known = peer.row().or_else(|| peer.wary_row(now, &self.options));
            if let Some((incarnation, (hears, wary))) = known {
                rows.insert(id, row(incarnation, hears, wary));
            }
        }
        self.matrix.set(now, Hearing { rows });
        self.review_hearing(now, todo);
    }

    /// Reports the matrix once it has settled. At start-up it first waits for unseen peers, which would otherwise count
    /// as lost.
    pub(super) fn review_hearing(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        let opening = self.opening_until.is_some_and(|until| now < until);
        if opening && self.peers.values().any(Peer::is_unheard) {
            return self.matrix.wait_anew(now);
        }
        let late = || self.peers.values().any(|peer| peer.is_late(now, &self.options));
        let doubtful = || self.peers.values().any(|peer| peer.is_doubtful(now, &self.options));
        let nodes = self.peers.len() + 1;
        if let Some(hearing) = self.matrix.review(now, nodes, (late, doubtful), &self.options) {
            todo.push(Effect::Report(Report::HearingChanged(hearing)));
        }
    }
}
