//! When a reboot of the target replaces its fencing.

use rota_fencing::{Event, Proof, Request, Verdict};
use rota_ids::Incarnation;
use rota_replica::LogStore;

use crate::event::Now;
use crate::node::Node;

impl<S: LogStore> Node<S> {
    /// The incarnation that proves that the boot which a request names has ended.
    ///
    /// Boot IDs have no order, and this node's last heartbeat from the target may be older than the
    /// request. Heartbeats therefore count only against the latest boot in the log.
    fn later_boot(&self, request: &Request) -> Option<Incarnation> {
        let node = self.state.node_named(&request.target)?.id;
        let is_own = node == self.config.me;
        let seen = if is_own { self.config.life } else { self.neighbours.audible_life_of(node)? };
        let Some(meant) = request.incarnation else { return Some(seen) };
        let is_logged = self.life_of(&request.target).is_some_and(|it| it.boot == meant.boot);
        let is_later = !self.state.has_ended(node, seen.boot)
            && (is_logged || self.state.has_ended(node, meant.boot));
        (seen.boot.ends(meant.boot) && (is_own || is_later)).then_some(seen)
    }

    /// The verdict on a target that has rebooted, and so needs no fencing.
    pub(super) fn reboot_verdict(&self, request: &Request) -> Option<Verdict> {
        let proof = Proof::NewBoot { seen: self.later_boot(request)? };
        let (target, incarnation) = (request.target.clone(), request.incarnation);
        request.wish.needs_off().then_some(Verdict::new(target, incarnation, proof))
    }

    /// Ends the jobs whose targets have rebooted, without waiting for them to rejoin.
    pub(super) fn end_jobs_of_rebooted_nodes(&mut self, now: Now) {
        let back = self.fencing.fencer.jobs().filter_map(|job| {
            let (target, meant) = (job.target.clone(), self.life_of(job.target)?);
            let seen = self.neighbours.audible_life_of(self.state.node_named(&target)?.id)?;
            // The fencer completes every request for another boot.
            let is_proven = |request: &&Request| {
                request.incarnation.is_none_or(|it| it.boot == seen.boot)
                    || self.later_boot(request).is_some()
            };
            (seen.boot.ends(meant.boot) && job.requests.iter().all(is_proven))
                .then_some((target, seen))
        });
        for (target, incarnation) in back.collect::<Vec<_>>() {
            self.fencer_step(now, Event::Reborn { target, incarnation });
        }
    }
}
