//! Hosts that were switched off for a reboot, and that nobody has switched on again.

use rota_fencing::{AttemptId, Request, RequestDelay};
use rota_ids::{NodeName, WallTime};
use rota_replica::LogStore;

use crate::book;
use crate::event::{Effect, Now};
use crate::fencing::Seen;
use crate::limits::ON_AGAIN_WITHIN_S;
use crate::story::Story;

use crate::node::Node;

impl<S: LogStore> Node<S> {
    /// Whether this node's goodbye has to wait. (Of two one left, and a card that it had told ten seconds before
    /// switched the other one off for good.)
    pub(in crate::node) fn waits_for_a_card(&mut self, now: Now) -> bool {
        let (state, neighbours) = (&self.state, &self.neighbours);
        let is_heard = |target: &NodeName| {
            state.node_named(target).is_some_and(|member| neighbours.talks(member.id))
        };
        let stays = self.owed.stays_for(now.moment, is_heard);
        if let Some((target, false)) = &stays {
            self.todo.push(Effect::Tale(Story::StaysFor { target: target.clone() }));
        }
        stays.is_some()
    }

    /// Switches on what was switched off for a reboot and was left so.
    pub(in crate::node) fn switch_on_what_is_owed(&mut self, now: Now) {
        let first = AttemptId(u64::from(self.config.life.start.0) << 32);
        let (state, neighbours, zone) = (&self.state, &self.neighbours, &self.zone);
        let look = |target: &NodeName| Seen {
            is_heard: state.node_named(target).is_some_and(|member| neighbours.talks(member.id)),
            is_to_be_off: state.is_to_be_off(target, book::plans_fence(&state.cib, now.wall, zone)),
            is_unclean: state.node_named(target).is_some_and(|m| state.unclean.contains_key(&m.id)),
            is_noted: state.owes_on.contains(target)
                || state.switched_on.contains_key(target)
                || state.left_off.contains(target),
        };
        let is_led = self.replica.leader().is_some();
        self.owed.alone(now.moment, is_led, look, first, &mut self.todo);
        if self.controller.is_none() {
            return;
        }
        let owed = self.state.owed_on().map(|target| (target.clone(), false));
        // Not weeks later under another DC: somebody may have it open by then.
        let is_new =
            |at: WallTime| (0..=ON_AGAIN_WITHIN_S).contains(&now.wall.0.saturating_sub(at.0));
        let done = self.state.switched_on.iter().filter(|(_, at)| is_new(**at));
        let done = done.map(|(target, _)| (target.clone(), true));
        let owed: Vec<(NodeName, bool)> = owed.chain(done).collect();
        for (target, was_done) in owed {
            let is_heard =
                self.state.node_named(&target).is_some_and(|m| self.neighbours.talks(m.id));
            let is_at_it = self.fencer.jobs().any(|job| *job.target == target);
            if is_heard || is_at_it || !self.owed.is_due(&target, was_done, now.moment) {
                continue;
            }
            let request = Request {
                target,
                incarnation: None,
                wish: rota_fencing::Wish::On,
                delay: RequestDelay::Skip,
                anew: false,
                requested_by: self.config.name.0.clone(),
                why: "it was switched off for a reboot and is not on again".into(),
            };
            self.fence_with(now, request);
        }
    }
}
