//! Accounts for local causes of silence: scheduling pauses, stalls and network isolation.

use rota_ids::{Moment, NodeId};

use super::Membership;
use crate::detector::Peer;
use crate::events::{Effect, Report};

impl Membership {
    /// Extends the peers' timeouts by any time for which this thread was not scheduled.
    pub(super) fn account_for_own_pause(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        let Some(pace) = &mut self.pace else { return };
        let pause = now.since(pace.wake_at.max(pace.last_step));
        pace.last_step = now;
        if pause <= self.options.pause() {
            return;
        }
        for peer in self.peers.values_mut() {
            peer.forgive(now, pause);
        }
        todo.push(Effect::Report(Report::Overslept { by: pause }));
    }

    /// Records the progress of the local main loop.
    pub(super) fn go_on(&mut self, now: Moment, rounds: u64) {
        if rounds <= self.progress {
            return;
        }
        if self.stalls(now) {
            self.peers.values_mut().for_each(|peer| peer.count_progress_anew(now));
        }
        self.progress = rounds;
        self.progressed_at = Some(now);
    }

    /// Whether the local main loop is stalled. Peers may be waiting for the same thing, such as shared storage.
    pub(super) fn stalls(&self, now: Moment) -> bool {
        let limit = self.options.timing().stall / 2;
        self.progressed_at.is_some_and(|at| now.since(at) >= limit)
    }

    /// Reports changes in the lost peers that still send, and in the reachable peers that are silent.
    pub(super) fn tell_who_talks(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        let talks =
            |(&id, peer): (&NodeId, &Peer)| Some((id, peer.still_talks(now, &self.options)?));
        let talking = self.peers.iter().filter_map(talks).collect();
        if talking != self.talking {
            self.talking = talking;
            todo.push(Effect::Report(Report::StillTalking(self.talking.clone())));
        }
        let quiet = self.peers.iter().filter(|(_, peer)| peer.is_quiet(now, &self.options));
        let quiet = quiet.map(|(id, _)| *id).collect();
        if quiet != self.quiet {
            self.quiet = quiet;
            todo.push(Effect::Report(Report::Quiet(self.quiet.clone())));
        }
    }

    /// Since when all of several expected peers have been silent. Local isolation is more likely than all failing at
    /// once.
    pub(super) fn deaf_since(&self, now: Moment) -> Option<Moment> {
        let expected = || self.peers.values().filter_map(Peer::expected_since);
        let last = expected().max().filter(|_| expected().nth(1).is_some())?;
        (now.since(last) >= self.options.late()).then_some(last)
    }

    /// When isolation ends, extends the other peers' timeouts by its duration. Otherwise they would be lost as soon as
    /// the first peer is back, and a healthy host would be fenced.
    pub(super) fn account_for_own_deafness(&mut self, now: Moment, heard: NodeId) {
        let Some(since) = self.deaf_since(now) else { return };
        for (_, peer) in self.peers.iter_mut().filter(|(id, _)| **id != heard) {
            peer.forgive(now, now.since(since));
        }
    }
}
