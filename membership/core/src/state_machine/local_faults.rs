//! Accounts for local causes of silence: scheduling pauses, stalls and network isolation.

use rota_types::{Moment, NodeId};

use super::Membership;
use crate::detector::Peer;
use crate::events::{Effect, Report};

impl Membership {
    /// Extends the peers' timeouts by any time for which this thread was not scheduled.
    pub(super) fn compensate_local_pause(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        let Some(timer) = &mut self.timer else { return };
        let pause = now.since(timer.wake_at.max(timer.last_step_at));
        timer.last_step_at = now;
        if pause <= self.options.local_pause_threshold() {
            return;
        }
        for peer in self.peers.values_mut() {
            peer.extend_timeouts(now, pause);
        }
        effects.push(Effect::Report(Report::WokeLate { by: pause }));
    }

    /// Records the progress of the local main loop.
    pub(super) fn record_progress(&mut self, now: Moment, iterations: u64) {
        if iterations <= self.main_loop_iterations {
            return;
        }
        if self.is_locally_stalled(now) {
            self.peers.values_mut().for_each(|peer| peer.reset_stall_timer(now));
        }
        self.main_loop_iterations = iterations;
        self.progressed_at = Some(now);
    }

    /// Whether the local main loop is stalled. Peers may be waiting for the same thing, such as shared storage.
    pub(super) fn is_locally_stalled(&self, now: Moment) -> bool {
        let limit = self.options.timing().stall / 2;
        self.progressed_at.is_some_and(|at| now.since(at) >= limit)
    }

    /// Reports changes in the lost peers that still send, and in the reachable peers that are silent.
    pub(super) fn report_peer_activity(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        let still_sending =
            |(&id, peer): (&NodeId, &Peer)| Some((id, peer.lost_but_sending(now, &self.options)?));
        let sending = self.peers.iter().filter_map(still_sending).collect();
        if sending != self.lost_but_sending {
            self.lost_but_sending = sending;
            effects.push(Effect::Report(Report::FencedPeerAlive(self.lost_but_sending.clone())));
        }
        let suspect = |(id, peer): (&NodeId, &mut Peer)| {
            peer.check_suspicion(now, &self.options).then_some(*id)
        };
        let quiet = self.peers.iter_mut().filter_map(suspect).collect();
        if quiet != self.silent_peers {
            self.silent_peers = quiet;
            effects.push(Effect::Report(Report::Quiet(self.silent_peers.clone())));
        }
    }

    /// When this node last received a heartbeat, if it expects several peers and all are silent. Local isolation is
    /// then more likely than a failure of them all.
    pub(super) fn isolated_since(&self, now: Moment) -> Option<Moment> {
        let expected = || self.peers.values().filter_map(Peer::awaiting_heartbeat_since);
        let last = expected().max().filter(|_| expected().nth(1).is_some())?;
        (now.since(last) >= self.options.late_threshold()).then_some(last)
    }

    /// When isolation ends, extends the other peers' timeouts by its duration. Otherwise they would be lost as soon as
    /// the first peer is back, and a healthy host would be fenced.
    pub(super) fn compensate_isolation(&mut self, now: Moment, sender: NodeId) {
        let Some(since) = self.isolated_since(now) else { return };
        for (_, peer) in self.peers.iter_mut().filter(|(id, _)| **id != sender) {
            peer.extend_timeouts(now, now.since(since));
        }
    }
}
